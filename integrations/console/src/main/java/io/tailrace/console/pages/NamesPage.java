package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.input;
import static j2html.TagCreator.label;
import static j2html.TagCreator.option;
import static j2html.TagCreator.select;
import static j2html.TagCreator.span;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.BreakerScope;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.operations.OperatorLog;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.work.KnownChannels;
import io.tailrace.operations.work.LimitView;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.operations.work.PauseAdmin.Pause;
import io.tailrace.operations.work.PauseRequests;
import io.tailrace.operations.work.PauseRequests.Outcome;
import j2html.tags.DomContent;
import j2html.tags.specialized.ATag;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The console page that lists command and event names paused by an operator, a circuit breaker or a missing handler,
 * with actions to pause and resume them. It also lists the limits.
 */
public final class NamesPage {

    /** A circuit breaker can pause a name for thousands of tenants. */
    private static final int MAX_MARKS = 3;

    private final Backend backend;

    public NamesPage(Backend backend) {
        this.backend = backend;
    }

    public void register(Routes routes) {
        routes.page(
                "names",
                visit -> Page.live(
                        "Pauses and limits",
                        SourceChoice.all(backend).getFirst().command("commands", "paused"),
                        each(SourceChoice.all(backend), source -> section(visit, source))));
        routes.action("name-pause", this::pause);
        routes.action("name-resume", this::resume);
    }

    record PausedName(String channel, Pause pause) {

        /** A name without a handler is the row's text, whatever it contains. */
        BreakerScope scope() {
            return pause.kind() != PauseKind.MISSING
                    ? BreakerScope.parse(pause.name())
                    : new BreakerScope(pause.name(), null);
        }

        /** Rows that still have no handler would pause their name again at once. */
        boolean canResume() {
            return pause.kind() != PauseKind.MISSING || pause.rows() == 0;
        }

        Tone tone() {
            return pause.kind() == PauseKind.PAUSED ? Tone.WARN : Tone.BAD;
        }

        DomContent badge() {
            return Ui.badge(tone(), word());
        }

        /** For a place that does not name the pause's tenant otherwise. */
        DomContent badgeWithTenant() {
            String tenant = scope().tenant();
            return tenant == null ? badge() : Ui.badge(tone(), word() + " for " + SafeText.of(tenant));
        }

        private String word() {
            return pause.kind() == PauseKind.MISSING
                    ? "no handler"
                    : pause.kind().text();
        }

        String meaning() {
            return switch (pause.kind()) {
                case PAUSED -> "An operator must resume it.";
                case BROKEN -> "A dependency is unavailable. The pause ends when one of its rows succeeds.";
                case MISSING -> "No executor has an enabled handler for it. Deploy or enable one.";
            };
        }
    }

    static Snapshot<List<PausedName>> pauses(Backend backend, SourceConfig source) {
        return backend.fromDatabase(
                source,
                List.of("pauses"),
                () -> PauseAdmin.byChannel(
                                source,
                                PauseAdmin.pausedChannels(source, backend.database(source)),
                                backend.database(source),
                                OptionalInt.of(Ui.MAX_COUNT + 1))
                        .entrySet()
                        .stream()
                        .flatMap(channel ->
                                channel.getValue().stream().map(pause -> new PausedName(channel.getKey(), pause)))
                        .toList());
    }

    /** A badge for each pause that holds commands of this name, and of the tenant if one is given. */
    static DomContent marks(List<PausedName> pauses, String commandName, Optional<String> tenant) {
        List<PausedName> holding = pauses.stream()
                .filter(paused -> paused.channel().equals(Topics.COMMANDS))
                .filter(paused -> new NamePattern(paused.scope().name()).matches(commandName))
                .filter(paused -> tenant.isEmpty()
                        || paused.scope().tenant() == null
                        || TypedText.spellings(tenant.get())
                                .contains(paused.scope().tenant()))
                .sorted(Comparator.comparing(paused -> paused.scope().tenant() != null))
                .toList();
        return each(
                each(holding.stream()
                        .limit(MAX_MARKS)
                        .map(paused -> mark(paused.badgeWithTenant()).withTitle(paused.meaning()))),
                Ui.when(
                        holding.size() > MAX_MARKS,
                        mark(text("and " + Ui.number(holding.size() - MAX_MARKS) + " more"))));
    }

    private static ATag mark(DomContent content) {
        return a(content).withHref("./names").withClass("pause-mark");
    }

    /** The database adds the subscriptions that the console has not learnt from Kafka. */
    private Set<String> channels(Visit visit, SourceConfig source) {
        Set<String> channels = new LinkedHashSet<>(KafkaProgress.executorChannels(backend.config()));
        visit.read(backend.fromDatabase(
                        source,
                        List.of("channels"),
                        () -> new KnownChannels(backend.config().of(source), backend.database(source)).list()))
                .ifPresent(channels::addAll);
        return channels;
    }

    private DomContent section(Visit visit, SourceChoice source) {
        // A refused pause comes back with what was typed.
        Request typed = visit.request().parameter("source").stream()
                        .allMatch(source.config().name()::equals)
                ? visit.request()
                : visit.request().at("names", Map.of());
        DomContent channels = select().withName("channel")
                .with(channels(visit, source.config()).stream()
                        .map(channel -> option(channel)
                                .withCondSelected(typed.parameter("channel").equals(Optional.of(channel)))));
        DomContent pause = visit.action(
                "name-pause",
                "Pause",
                source.with(Map.of()),
                label(span("Channel"), channels),
                label(
                        span("Name (* for any text)"),
                        input().withName("name")
                                .withValue(typed.parameter("name").orElse(""))
                                .attr("autocapitalize", "off")
                                .isRequired()),
                Ui.field(typed, "Only for the tenant", "tenant"),
                Ui.field(typed, "Why", "why"));
        return div(
                source.heading(),
                visit.show(
                        pauses(backend, source.config()),
                        all -> Ui.table(
                                List.of("Name", "Channel", "State", "Waiting", "Since", "By", "Why", "Actions"),
                                all,
                                paused -> List.of(
                                        paused.channel(),
                                        paused.pause().name(),
                                        paused.pause().kind()),
                                paused -> cells(visit, source, paused),
                                "No name is paused, broken or without a handler. The rows of a paused name wait, and keep their attempts.")),
                visit.readOnly() ? text("") : div(h2("Pause a name"), pause).withClasses("card", "decision"),
                limits(visit, source.config()));
    }

    private DomContent limits(Visit visit, SourceConfig source) {
        Snapshot<LimitView> view = backend.fromDatabase(
                source,
                List.of("limits"),
                () -> backend.database(source)
                        .call("listing limits", connection -> LimitView.read(connection, source.tables())));
        Optional<List<LimitView.Limit>> all = visit.read(view).map(LimitView::all);
        List<String> columns = List.of("Limit", "Channel", "Names", "Allows", "State");
        String none = all.isEmpty()
                ? "Not known yet."
                : "No limit was found. Executors declare them from the section limits of their configuration, and this console's role must be allowed to read them.";
        return div(
                h2("Limits"),
                Ui.table(
                        columns,
                        all.orElse(List.of()),
                        limit -> List.of(limit.channel(), limit.name()),
                        NamesPage::limitCells,
                        none));
    }

    private static List<DomContent> limitCells(LimitView.Limit limit) {
        return List.of(
                text(limit.name()),
                text(limit.channel()),
                text(String.join(", ", limit.patterns())),
                text(limit.description()),
                limit.isBinding() ? Ui.badge(Tone.WARN, "rows wait") : Ui.badge(Tone.MUTED, "not reached"));
    }

    private static List<DomContent> cells(Visit visit, SourceChoice source, PausedName paused) {
        Pause pause = paused.pause();
        return List.of(
                name(source, paused),
                text(paused.channel()),
                each(paused.badge(), div(paused.meaning()).withClass("sub")),
                text(Ui.count(pause.rows())),
                Ui.time(Instant.parse(pause.since())),
                text(pause.by().orElse("")),
                text(pause.note().orElse("")),
                Ui.when(
                        paused.canResume(),
                        visit.action(
                                "name-resume",
                                "Resume",
                                source.with(Map.of("channel", paused.channel(), "name", pause.name())))));
    }

    /** The list of pending commands takes only an exact name. */
    private static DomContent name(SourceChoice source, PausedName paused) {
        BreakerScope scope = paused.scope();
        String tenant = Objects.requireNonNullElse(scope.tenant(), "");
        DomContent link = scope.name().contains("*")
                ? Ui.link(scope.name(), "rows", Map.of("name", scope.name(), "tenant", tenant, "status", "pending"))
                : Ui.link(scope.name(), "commands", source.with(Map.of("name", scope.name(), "tenant", tenant)));
        return each(
                paused.channel().equals(Topics.COMMANDS) ? link : Ui.name(scope.name()),
                Ui.when(
                        !tenant.isEmpty(),
                        div(text("tenant "), Ui.tenantLink(tenant)).withClass("sub")));
    }

    private Routes.ActionResult pause(Request request) {
        PauseRequests requests = requests(request);
        String typed = typedName(request);
        PauseRequests.Checked checked;
        try {
            checked = requests.check(List.of(typed));
        } catch (IllegalArgumentException refusal) {
            return Routes.ActionResult.refused(
                    refusal, request, "names", Set.of("source", "channel", "name", "tenant", "why"));
        }
        String name = checked.names().getFirst();
        Outcome outcome =
                requests.pause(name, request.user(), request.parameter("why").orElse(""));
        List<String> notes = new ArrayList<>(checked.warnings());
        requests.doubt(name).ifPresent(notes::add);
        requests.runningVersions(name).ifPresent(notes::add);
        return report(request, outcome, true, notes);
    }

    private Routes.ActionResult resume(Request request) {
        return report(request, requests(request).resume(typedName(request)), false, List.of());
    }

    private PauseRequests requests(Request request) {
        return new PauseRequests(
                backend.config().of(SourceChoice.of(backend, request).config()), request.required("channel"));
    }

    private static String typedName(Request request) {
        return new BreakerScope(
                        request.required("name"), request.parameter("tenant").orElse(null))
                .text();
    }

    private Routes.ActionResult report(Request request, Outcome outcome, boolean isPause, List<String> notes) {
        boolean isCommands = outcome.channel().equals(Topics.COMMANDS);
        String target = (isCommands ? "" : outcome.channel() + " ")
                + outcome.name()
                + SourceChoice.of(backend, request).suffix();
        String more = notes.isEmpty() ? "" : " " + String.join(" ", notes);
        if (!outcome.isChanged()) {
            return new Routes.ActionResult(
                    "./names", target + (isPause ? " was already paused." : " was not paused.") + more, false);
        }
        String action = (isCommands ? "commands" : "subscriptions") + (isPause ? " pause" : " resume");
        String result = isPause ? "paused" : "resumed";
        new OperatorLog(backend.config())
                .record(
                        request.user(),
                        action,
                        target,
                        result,
                        request.parameter("why").orElse(""));
        return new Routes.ActionResult("./names", target + " is " + result + "." + more, true);
    }
}
