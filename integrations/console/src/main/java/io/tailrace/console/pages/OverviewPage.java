package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.code;
import static j2html.TagCreator.details;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.h3;
import static j2html.TagCreator.li;
import static j2html.TagCreator.ol;
import static j2html.TagCreator.p;
import static j2html.TagCreator.section;
import static j2html.TagCreator.span;
import static j2html.TagCreator.summary;
import static j2html.TagCreator.text;
import static j2html.TagCreator.ul;

import io.tailrace.console.data.Backend;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.operations.status.Concern;
import io.tailrace.operations.status.Concern.Line;
import io.tailrace.operations.status.Concern.Target;
import io.tailrace.operations.status.FlowReport;
import io.tailrace.operations.status.FlowReport.Stage;
import io.tailrace.operations.status.InboundConcerns;
import io.tailrace.operations.status.StatusVerdict;
import j2html.tags.DomContent;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The home page. Its first screen has the verdict with its remedy, the counts by state, and the chart of the last hour.
 * Thread-safe.
 */
public final class OverviewPage {

    private final Backend backend;
    private final RowPages rows;

    public OverviewPage(Backend backend, RowPages rows) {
        this.rows = rows;
        this.backend = backend;
    }

    public void register(Routes routes) {
        routes.page("", this::page);
    }

    private Page page(Visit visit) {
        TailraceConfig config = backend.config();
        CachedReadings readings = new CachedReadings(config, backend, rows, visit);
        StatusVerdict verdict =
                StatusVerdict.of(config, readings, backend.clock().instant());
        Optional<HistoryView> history =
                readings.lastHour().value().map(hour -> new HistoryView(hour, visit.zone(), ""));
        DomContent chart = section(
                        div(h2("Last hour"), Ui.link("See the whole day", "history", Map.of("since", "24h")))
                                .withClass("card-head"),
                        history.map(HistoryView::overviewChart).orElseGet(() -> Ui.empty("Not known yet.")))
                .withClasses("card", "last-hour");
        DomContent others = section(h2("Also needs attention"), each(verdict.others(), this::other))
                .withClasses("card", "concerns")
                .withCondHidden(verdict.others().isEmpty());
        DomContent incidents = section(
                        h2("Latest incidents"),
                        history.map(HistoryView::latestIncidents)
                                .orElseGet(() -> p("Not known yet.").withClass("muted")))
                .withClasses("card", "latest");
        return Page.live(
                "Overview",
                List.of("status"),
                headline(verdict.headline()),
                StateCounts.render(config, readings),
                div(div(chart, flow(verdict, config.sources().size())), div(others, incidents))
                        .withClass("home"));
    }

    private DomContent headline(Concern concern) {
        return section(div(h2(line(concern.title())), explanation(concern)), nextStep(concern, "button primary"))
                .withId("verdict")
                .withClasses("notice", tone(concern).cssClass());
    }

    /**
     * A concern stays the same when its count changes, but a digit of a name tells two concerns apart. Stopped
     * keys have a concern for each remedy.
     */
    private DomContent other(Concern concern) {
        String subject = concern.title().subject().replaceAll("(?<![\\w.-])[\\d,]+", "");
        String remedy = concern.kind() == Concern.Kind.KEYS_STOPPED ? concern.remedy() : "";
        return Ui.item(List.of(concern.kind(), subject, remedy), details())
                .with(summary(h3(line(concern.title()))), explanation(concern), nextStep(concern, "button"))
                .withClasses("concern", tone(concern).cssClass());
    }

    private DomContent explanation(Concern concern) {
        return each(
                ul().with(concern.details().stream().map(detail -> Ui.item(detail.subject(), li(line(detail))))),
                p(concern.remedy()));
    }

    /** A button for the page on which the remedy is applied, if there is one, and the command that helps. */
    private DomContent nextStep(Concern concern, String style) {
        Optional<DomContent> page = concern.kind() == Concern.Kind.COMMANDS_LATE
                ? Optional.of(a("See the commands")
                        .withHref(Ui.address("commands", Map.of("state", "due")))
                        .withClass(style))
                : concern.title()
                        .target()
                        .map(target ->
                                a(caption(target)).withHref(address(target)).withClass(style));
        return div().withClass("next-step")
                .with(page.stream())
                .condWith(!concern.command().isEmpty(), code(concern.command()).withClass("shell"))
                .condWith(
                        !concern.alternative().isEmpty(),
                        span("or"),
                        code(concern.alternative()).withClass("shell"));
    }

    private DomContent line(Line line) {
        return line.target()
                .map(target -> each(text(line.before()), link(line.subject(), target), text(line.after())))
                .orElseGet(() -> text(line.text()));
    }

    private DomContent link(String label, Target target) {
        DomContent content = switch (target) {
            case Target.Key(String key) -> Ui.key(key);
            case Target.WaitingKeys _,
                    Target.Pauses _,
                    Target.Commands _,
                    Target.Schedule _,
                    Target.DeadLetters _,
                    Target.Cause _ -> text(label);
        };
        return a(content).withHref(address(target));
    }

    private static String caption(Target target) {
        return switch (target) {
            case Target.Key _ -> "See the key's story";
            case Target.WaitingKeys _ -> "See the keys";
            case Target.Pauses _ -> "See the pauses";
            case Target.Commands _ -> "See the commands";
            case Target.Schedule _ -> "See the schedule";
            case Target.DeadLetters _, Target.Cause _ -> "See the dead letters";
        };
    }

    private String address(Target target) {
        return switch (target) {
            case Target.Key(String key) -> Ui.address("find", Map.of("q", key));
            case Target.WaitingKeys _ -> Ui.address("keys", Map.of());
            case Target.Pauses _ -> Ui.address("names", Map.of());
            case Target.Commands(SourceConfig source, String name) -> address("commands", source, name);
            case Target.Schedule(SourceConfig source, String name) -> address("schedule", source, name);
            case Target.DeadLetters(String channel) -> Ui.address("dead-letters", Map.of("channel", channel));
            case Target.Cause(var group) ->
                new LetterQuery(Map.of()).narrowedTo(group).address("dead-letters");
        };
    }

    private String address(String path, SourceConfig source, String name) {
        return Ui.address(
                path, new SourceChoice(source, backend.config().sources().size() > 1).with(Map.of("name", name)));
    }

    private static DomContent flow(StatusVerdict verdict, int sources) {
        List<Stage> stages = verdict.flow().stages();
        return section(
                        h2("Is it keeping up? " + verdict.keepingUp() + "."),
                        ol(
                                        column(stages.subList(0, sources)),
                                        column(stages.subList(sources, sources + 1)),
                                        column(stages.subList(sources + 1, stages.size())))
                                .withClass("flow"))
                .with(verdict.inbound().stream().map(OverviewPage::inbound))
                .condWith(
                        sources > 1,
                        p("Rates and backlogs count the rows of all sources.").withClass("note"))
                .withClass("card");
    }

    private static DomContent inbound(InboundTopic topic) {
        Tone tone = switch (topic.condition()) {
            case READING -> Tone.GOOD;
            case FORBIDDEN -> Tone.MUTED;
            case BEHIND, WAITING, NO_TOPIC, NOT_BEGUN -> Tone.WARN;
            case EXPIRED, RECREATED, COPIED -> Tone.BAD;
        };
        return p(
                        text("Inbound %s, topic %s ".formatted(topic.inbound(), topic.topic())),
                        Ui.badge(tone, topic.condition().state()),
                        text(" " + InboundConcerns.summary(topic)))
                .withClass("note");
    }

    private static DomContent column(List<Stage> stages) {
        return li(each(stages, OverviewPage::stage));
    }

    private static DomContent stage(Stage stage) {
        return div(
                h3(
                        text(stage.name() + " "),
                        Ui.badge(tone(stage.state()), stage.state().text())),
                p(stage.throughput().rateText()).withClass("rate"),
                p(stage.throughput().backlogText())
                        .withCondClass(!stage.throughput().isDelayed(), "muted"));
    }

    private static Tone tone(Concern concern) {
        return switch (concern.kind().level()) {
            case OK -> Tone.GOOD;
            case PARTIAL -> Tone.MUTED;
            case UNKNOWN -> concern.kind() == Concern.Kind.STILL_READING ? Tone.MUTED : Tone.WARN;
            case WARNING -> Tone.WARN;
            case CRITICAL -> Tone.BAD;
        };
    }

    private static Tone tone(FlowReport.State state) {
        return switch (state) {
            case RUNNING -> Tone.GOOD;
            case UNUSED, UNKNOWN -> Tone.MUTED;
            case AT_RISK, BEHIND -> Tone.WARN;
            case NOT_RUNNING -> Tone.BAD;
        };
    }
}
