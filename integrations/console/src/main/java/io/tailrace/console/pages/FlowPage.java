package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.li;
import static j2html.TagCreator.ol;
import static j2html.TagCreator.p;
import static j2html.TagCreator.text;
import static j2html.TagCreator.ul;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.command.PauseAdmin;
import io.tailrace.operations.command.PendingCommands;
import io.tailrace.operations.command.PendingCommands.NameCounts;
import io.tailrace.operations.command.PendingCommands.Scan;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterCatalog.Group;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.status.FlowReport;
import io.tailrace.operations.status.FlowReport.Stage;
import io.tailrace.operations.status.FlowReport.State;
import io.tailrace.operations.status.StatusCollector;
import io.tailrace.operations.status.StatusCollector.SlotState;
import io.tailrace.operations.trace.RowProgress;
import io.tailrace.operations.trace.WaitingKey;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/** The home page: the state of each part, what needs an operator, and charts. Thread-safe. */
public final class FlowPage {

    /** Older progress says nothing about the present state or rate. */
    private static final Duration MAX_SAMPLE_AGE = Snapshot.Pace.KAFKA.max().multipliedBy(3);

    /** For each source and kind of finding. */
    private static final int MAX_FINDINGS = 5;

    private static final int MAX_CAUSES = 3;

    private final Backend backend;
    private final RowPages rows;
    private final TailraceConfig config;
    private final Chart rate = new Chart("Rate of capture", FlowPage::perSecond, MAX_SAMPLE_AGE);
    private final Chart lag = new Chart("Lag in Kafka", FlowPage::seconds, MAX_SAMPLE_AGE);
    private final Chart lateness = new Chart(
            "Lateness of commands",
            FlowPage::seconds,
            Snapshot.Pace.TABLE_SCAN.max().plusMinutes(1));
    private final AtomicReference<Optional<KafkaProgress>> previous = new AtomicReference<>(Optional.empty());

    /** @param rates by stage name; empty without a recent earlier sample */
    private record Sample(KafkaProgress progress, Map<String, Double> rates) {}

    public FlowPage(Backend backend, RowPages rows) {
        this.rows = rows;
        this.backend = backend;
        this.config = backend.config();
    }

    public void register(Routes routes) {
        routes.page("", this::page);
    }

    private Page page(Visit visit) {
        Instant now = backend.clock().instant();
        Snapshot<Sample> kafka = backend.fromKafka(List.of("flow"), this::sample);
        // Starts the read, which then runs while the page waits for the databases.
        peek(kafka);
        Map<String, Optional<SlotState>> slots = new HashMap<>();
        for (TailraceConfig one : config.eachSource()) {
            Snapshot<Optional<SlotState>> slot = backend.fromDatabase(
                    one.source(), List.of("slot"), () -> StatusCollector.slot(one, backend.database(one.source())));
            current(visit, slot).ifPresent(found -> slots.put(one.source().name(), found));
        }
        Optional<Sample> sample = current(visit, kafka).filter(last -> isRecent(last.progress(), now));
        FlowReport report = FlowReport.of(backend.config(), slots, sample.map(Sample::progress));
        Map<String, Double> rates = sample.map(Sample::rates).orElse(Map.of());

        List<DomContent> findings = new ArrayList<>();
        report.culprits().stream().skip(1).map(FlowPage::culprit).forEach(findings::add);
        addKeys(visit, findings);
        backend.config().channels().forEach(channel -> addDeadLetters(visit, channel, findings));
        SourceChoice.all(backend).forEach(source -> addPauses(visit, source, findings));
        List<DomContent> notes = new ArrayList<>();
        addLateCommands(visit, findings, notes);
        return Page.live(
                "Flow",
                List.of("status"),
                headline(report, !findings.isEmpty()),
                flow(report.stages(), rates),
                div().condWith(!findings.isEmpty(), h2("Needs an operator").withId("findings"))
                        .with(findings),
                h2("History"),
                div(rate.render(now), lag.render(now), lateness.render(now)).withClass("cards"),
                div().with(notes),
                p("Rates and backlogs count Kafka offsets, which include transaction markers"
                                + (config.sources().size() > 1 ? " and the rows of all sources" : "")
                                + ". History is recorded while this page is open.")
                        .withClass("muted"));
    }

    /** Unlike a count, a state from before a failed read would mislead. */
    private static <T> Optional<T> current(Visit visit, Snapshot<T> snapshot) {
        return visit.read(snapshot).filter(value -> peek(snapshot).error().isEmpty());
    }

    private static <T> Snapshot.State<T> peek(Snapshot<T> snapshot) {
        return snapshot.get(Deadline.after(Duration.ZERO));
    }

    private static boolean isRecent(KafkaProgress progress, Instant now) {
        return progress.at().plus(MAX_SAMPLE_AGE).isAfter(now);
    }

    private Sample sample() {
        TailraceConfig sampled = backend.config();
        KafkaProgress progress = backend.watch().progress(sampled);
        Map<String, Double> rates = new LinkedHashMap<>();
        previous.getAndSet(Optional.of(progress))
                .filter(earlier -> isRecent(earlier, progress.at()))
                .filter(earlier ->
                        earlier.groups().keySet().equals(progress.groups().keySet()))
                .ifPresent(earlier -> {
                    Iterator<Stage> before = stages(sampled, earlier).iterator();
                    Duration elapsed = Duration.between(earlier.at(), progress.at());
                    stages(sampled, progress)
                            .forEach(stage -> rates.put(stage.name(), stage.rateSince(before.next(), elapsed)));
                    // The first stage is an engine.
                    rate.add(progress.at(), rates.values().iterator().next());
                });
        lag.add(
                progress.at(),
                progress.groups().values().stream()
                        .mapToDouble(group -> (double) group.oldest().toSeconds())
                        .max()
                        .orElse(0));
        return new Sample(progress, rates);
    }

    private static List<Stage> stages(TailraceConfig config, KafkaProgress progress) {
        return FlowReport.of(config, Map.of(), Optional.of(progress)).stages();
    }

    private static DomContent headline(FlowReport report, boolean hasFindings) {
        if (!report.culprits().isEmpty()) {
            return culprit(report.culprits().get(0));
        }
        if (report.stages().stream().anyMatch(stage -> stage.state() == State.UNKNOWN)) {
            return Ui.notice(Tone.MUTED, text("The state of some parts is not known."));
        }
        return hasFindings
                ? Ui.notice(
                        Tone.WARN,
                        text("No part is stopped or behind, but "),
                        a("some rows need an operator").withHref("#findings"),
                        text("."))
                : Ui.notice(Tone.GOOD, text("No part is stopped or behind."));
    }

    private static DomContent culprit(Stage stage) {
        return Ui.notice(tone(stage.state()), text(stage.cause()));
    }

    /** The stages are one engine for each source, the router, and the executors. */
    private DomContent flow(List<Stage> stages, Map<String, Double> rates) {
        int router = config.sources().size();
        return ol(
                        column("Capture from PostgreSQL", stages.subList(0, router), rates),
                        column("Route and schedule", stages.subList(router, router + 1), rates),
                        column("Run handlers", stages.subList(router + 1, stages.size()), rates))
                .withClass("flow");
    }

    private static DomContent column(String task, List<Stage> stages, Map<String, Double> rates) {
        return li(div(task).withClass("muted"), each(stages, stage -> card(stage, rates)));
    }

    private static DomContent card(Stage stage, Map<String, Double> rates) {
        Tone tone = tone(stage.state());
        // An idle engine's age is that of its last heartbeat.
        String bound = stage.backlog().isEmpty() ? "at most " : "";
        return div(
                        h2(
                                text(stage.name() + " "),
                                Ui.badge(tone, stage.state().text())),
                        dl(
                                        fact("Oldest", stage.oldest().map(age -> bound + Ui.duration(age))),
                                        fact(
                                                "Rate",
                                                Optional.ofNullable(rates.get(stage.name()))
                                                        .map(FlowPage::perSecond)))
                                .condWith(
                                        stage.backlog().isPresent(),
                                        fact("Backlog", stage.backlog().map(Ui::count))))
                .withClasses("card", tone.cssClass());
    }

    private static DomContent fact(String name, Optional<String> value) {
        return Ui.fact(name, text(value.orElse("not known")));
    }

    /** The router's offsets do not show these rows, because it has already read them. */
    private void addKeys(Visit visit, List<DomContent> findings) {
        List<Snapshot<WaitingKey.Listing>> parts = new ArrayList<>(List.of(rows.eventKeys(Optional.empty())));
        config.sources().forEach(source -> parts.add(rows.tableKeys(source, Optional.empty())));
        Map<RowProgress.State, Long> counts = parts.stream()
                .flatMap(part -> visit.read(part).stream())
                .flatMap(part -> part.keys().stream())
                .collect(Collectors.groupingBy(key -> key.head().progress().state(), Collectors.counting()));
        for (RowProgress.State state : List.of(RowProgress.State.STOPPED, RowProgress.State.UNDELIVERABLE)) {
            long count = counts.getOrDefault(state, 0L);
            if (count > 0) {
                String keys = "At least " + Ui.number(Math.min(count, Ui.MAX_COUNT))
                        + (count == 1 ? " key is " : " keys are ");
                String reason = state == RowProgress.State.STOPPED
                        ? "stopped at a dead letter"
                        : "waiting for a destination topic";
                findings.add(Ui.notice(Tone.BAD, Ui.link(keys + reason, "keys", Map.of())));
            }
        }
    }

    private void addDeadLetters(Visit visit, String channel, List<DomContent> findings) {
        visit.read(backend.letters(channel)).filter(all -> !all.isEmpty()).ifPresent(all -> {
            int count = all.size();
            List<Group> groups =
                    all.groups(DeadLetterFilter.ALL).stream().limit(MAX_CAUSES).toList();
            String label = Ui.count(count) + (count == 1 ? " dead letter in " : " dead letters in ") + channel;
            findings.add(Ui.notice(
                    Tone.BAD,
                    Ui.link(label, "dead-letters", Map.of("channel", channel)),
                    ul(each(groups, FlowPage::cause))));
        });
    }

    private static DomContent cause(Group group) {
        DeadLetter letter = group.latest();
        String error = letter.errorSummary().isEmpty() ? letter.reason() : letter.errorSummary();
        return li(
                text(Ui.count(group.count()) + " × "),
                Ui.link(
                        SafeText.of(letter.name()),
                        "dead-letters",
                        new LetterQuery(Map.of()).narrowedTo(group).parameters()),
                text(": " + SafeText.of(error)));
    }

    private void addPauses(Visit visit, SourceChoice source, List<DomContent> findings) {
        List<DomContent> all = new ArrayList<>();
        for (NamesPage.PausedName paused :
                visit.read(NamesPage.pauses(backend, source.config())).orElse(List.of())) {
            PauseAdmin.Pause pause = paused.pause();
            String detail = " (%s%s) is %s, with %s waiting. %s"
                    .formatted(
                            paused.channel(),
                            source.suffix(),
                            pause.kind().text(),
                            Ui.count(pause.rows()),
                            paused.meaning());
            all.add(Ui.notice(paused.tone(), Ui.link(pause.name(), "names", Map.of()), text(detail)));
        }
        addFirst(all, "names", findings);
    }

    private void addLateCommands(Visit visit, List<DomContent> findings, List<DomContent> notes) {
        List<Instant> readTimes = new ArrayList<>();
        long worstSeconds = 0;
        for (SourceChoice source : SourceChoice.all(backend)) {
            Snapshot<Scan<NameCounts>> counts = CommandPages.counts(backend, source.config());
            Optional<Scan<NameCounts>> scan = visit.read(counts);
            scan.flatMap(any -> peek(counts).readAt()).ifPresent(readTimes::add);
            List<DomContent> late = new ArrayList<>();
            for (NameCounts name : scan.map(Scan::items).orElse(List.of())) {
                worstSeconds = Math.max(worstSeconds, name.lateness().toSeconds());
                if (name.lateness().compareTo(FlowReport.MAX_AGE) > 0) {
                    String detail = "%s is %s late, with %s due."
                            .formatted(
                                    source.suffix(),
                                    Ui.duration(name.lateness()),
                                    Ui.count(name.count(PendingCommands.State.DUE)));
                    late.add(Ui.notice(Tone.WARN, CommandPages.nameLink(source, name.name()), text(detail)));
                }
            }
            addFirst(late, "commands", findings);
            scan.filter(found -> !found.isComplete())
                    .ifPresent(found -> notes.add(CommandPages.partialNotice(source, found)));
        }
        if (!readTimes.isEmpty()) {
            lateness.add(Collections.max(readTimes), (double) worstSeconds);
        }
    }

    private static void addFirst(List<DomContent> all, String path, List<DomContent> findings) {
        all.stream().limit(MAX_FINDINGS).forEach(findings::add);
        if (all.size() > MAX_FINDINGS) {
            findings.add(p(Ui.link("and " + (all.size() - MAX_FINDINGS) + " more", path, Map.of())));
        }
    }

    private static Tone tone(State state) {
        return switch (state) {
            case RUNNING -> Tone.GOOD;
            case UNUSED, UNKNOWN -> Tone.MUTED;
            case AT_RISK, BEHIND -> Tone.WARN;
            case STOPPED -> Tone.BAD;
        };
    }

    private static String perSecond(double value) {
        return value > 0 && value < 1 ? "under 1/s" : Ui.number(Math.round(value)) + "/s";
    }

    private static String seconds(double value) {
        return Ui.duration(Duration.ofSeconds((long) value));
    }
}
