package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.code;
import static j2html.TagCreator.details;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.h3;
import static j2html.TagCreator.li;
import static j2html.TagCreator.ol;
import static j2html.TagCreator.p;
import static j2html.TagCreator.pre;
import static j2html.TagCreator.span;
import static j2html.TagCreator.summary;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.Plural;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.DurationText;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.Remedy;
import io.tailrace.operations.search.Story;
import io.tailrace.operations.trace.PayloadText;
import io.tailrace.operations.trace.RowProgress;
import io.tailrace.operations.trace.RowTrace;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.work.CancelRequests;
import io.tailrace.operations.work.Runs;
import j2html.tags.DomContent;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Shows one event or command: its steps in each channel with the actions that apply, its payload and its headers. */
final class RowDetails {

    private final Backend backend;

    RowDetails(Backend backend) {
        this.backend = backend;
    }

    DomContent show(Visit visit, Story story, String id, RowTrace.Row row) {
        Stream<DomContent> headers = row.headers().entrySet().stream()
                .map(header -> Ui.fact(header.getKey(), header(header.getKey(), header.getValue())));
        return Ui.item(List.of(row.source(), row.name()), div())
                .with(
                        h2(Ui.name(row.name())),
                        dl(
                                        Ui.fact("Id", code(id)),
                                        Ui.fact("Source", text(row.source())),
                                        Ui.fact("Key", keyLink(row.key())))
                                .with(Stream.ofNullable(row.headers().get(HeaderName.CE_TENANTID.key()))
                                        .map(tenant -> Ui.fact("Tenant", Ui.tenantLink(tenant))))
                                .withClass("facts"),
                        div(each(row.deliveries(), delivery -> card(visit, story, id, row, delivery)))
                                .withClass("cards"),
                        h2("Payload"),
                        row.payload()
                                .map(RowDetails::payload)
                                .orElse(
                                        p("Payload, application headers and full errors are hidden. Set console.show-payloads to show them.")
                                                .withClass("muted")),
                        h2("Headers"),
                        dl(each(headers)).withClass("card"));
    }

    private DomContent card(Visit visit, Story story, String id, RowTrace.Row row, RowTrace.Delivery delivery) {
        RowProgress progress = delivery.progress();
        String tone = tone(progress.state()).cssClass();
        String title = switch (delivery.channel()) {
            case Topics.EVENTS -> "Event";
            case Topics.COMMANDS -> "Command";
            default -> "Subscription " + delivery.channel();
        };
        DomContent steps = each(IntStream.range(0, delivery.steps().size()).mapToObj(i -> step(delivery.steps(), i)));
        return Ui.item(delivery.channel(), div())
                .with(h3(title), ol(steps, li(state(progress)).withClass(tone)).withClass("timeline"))
                .condWith(!progress.error().isEmpty(), exact(progress.error()))
                .with(delivery.queue().stream().map(key -> queue(id, key)))
                .condWith(
                        story.mainTroubles().stream()
                                .noneMatch(each -> each.line().delivery().equals(delivery)),
                        actions(visit, id, row, delivery))
                .withClasses("card", tone);
    }

    private static DomContent queue(String id, WaitingKey key) {
        return dl().condWith(
                        !key.head().id().equals(id),
                        Ui.fact(
                                "Waits for",
                                div(
                                        Ui.rowLink(key.head().id()),
                                        state(key.head().progress()))))
                .with(Ui.fact("Key waits since", Ui.time(key.head().since())), Ui.fact("Behind the head", behind(key)));
    }

    DomContent actions(Visit visit, String id, RowTrace.Row row, RowTrace.Delivery delivery) {
        RowState state = delivery.progress().state();
        var actions = div().withClass("actions");
        delivery.letterId().filter(_ -> !visit.readOnly()).ifPresent(letter -> {
            LetterQuery query = new LetterQuery(Map.of("channel", delivery.channel(), "id", letter));
            boolean isHead =
                    delivery.queue().filter(key -> key.head().id().equals(id)).isPresent();
            boolean canReplay = delivery.remedy().filter(Remedy::isDiscard).isEmpty();
            actions.with(LetterButtons.of(visit, query, canReplay, () -> isHead));
        });
        if (!delivery.channel().equals(Topics.EVENTS)
                && state.isPending()
                && !visit.readOnly()
                && !delivery.progress().detail().endsWith(CancelRequests.NOTE)) {
            actions.with(backend.config().eachSource().stream()
                    .filter(config -> config.ceSource().equals(row.source()))
                    .map(config -> changeLink(id, row.key(), config.source().name(), delivery.channel(), state)));
        }
        return actions.condWith(
                        state == RowState.PAUSED,
                        a("See the pauses").withHref("./names").withClass("button"))
                .condWith(
                        state == RowState.LIMITED,
                        a("See the limits").withHref("./names").withClass("button"));
    }

    private static DomContent changeLink(
            String id, Optional<String> key, String source, String channel, RowState state) {
        if (channel.equals(Topics.COMMANDS)) {
            return a(CommandPages.changes(state))
                    .withHref(Ui.address("command", Map.of("id", id, "source", source)))
                    .withClass("button");
        }
        return a(state == RowState.RETRYING ? "Run now or cancel" : "Cancel…")
                .withHref(Ui.address(
                        "command",
                        Map.of(
                                "id",
                                id,
                                "source",
                                source,
                                "channel",
                                channel,
                                "state",
                                state.text(),
                                "key",
                                key.orElse(""))))
                .withClass("button");
    }

    private static DomContent step(List<RowTrace.Step> steps, int index) {
        RowTrace.Step step = steps.get(index);
        Duration pause = Duration.between(steps.get(Math.max(0, index - 1)).at(), step.at());
        return li(
                div(
                        text(step.text()),
                        Ui.when(
                                pause.toMillis() > 0,
                                span(" +" + DurationText.of(pause)).withClass("muted"))),
                div(Ui.time(step.at())).withClass("sub"));
    }

    private static DomContent header(String name, String value) {
        boolean isSearchable = Stream.of(HeaderName.CE_CAUSATIONID, HeaderName.CE_CORRELATIONID, HeaderName.TRACEPARENT)
                .anyMatch(each -> each.key().equals(name));
        return isSearchable
                ? a(code(Ui.name(value))).withHref(Ui.address("find", Map.of("q", value)))
                : code(Ui.name(value));
    }

    private static DomContent payload(String stored) {
        return PayloadText.indent(stored)
                .map(laidOut -> each(exact(laidOut), details(summary("As stored"), exact(stored))))
                .orElseGet(() -> exact(stored));
    }

    static DomContent state(RowProgress progress) {
        String label = progress.state().text();
        String prefix = progress.state() == RowState.RUNNING ? "Until " : "Due at ";
        return div(Ui.badge(tone(progress.state()), label))
                .condWith(!label.equalsIgnoreCase(progress.summary()), text(" " + progress.summary()))
                .with(progress.until().stream().map(time -> div(text(prefix), Ui.time(time))))
                .condWith(
                        !progress.runs().summary().isEmpty(),
                        div(runs(progress.state(), progress.runs())).withClass("sub"));
    }

    /** Such as "Run 5, after 4 failed attempts", or "3 runs, with 2 failed attempts". */
    static String runs(RowState state, Runs runs) {
        boolean isRunning = state == RowState.RUNNING && !runs.isSnoozing();
        String count = isRunning ? "Run " + Ui.number(runs.count() + 1) : Plural.of(runs.count(), "run");
        return runs.summary().isEmpty() ? count : count + (isRunning ? ", after " : ", with ") + runs.summary();
    }

    static Tone tone(RowState state) {
        return switch (state) {
            case DELIVERED, COMPLETED -> Tone.GOOD;
            case DEAD, STOPPED -> Tone.BAD;
            case RETRYING, UNDELIVERABLE, PAUSED, LIMITED, BLOCKED -> Tone.WARN;
            case UNKNOWN,
                    UNROUTED,
                    PASSED,
                    UNRECORDED,
                    UNSENT,
                    SKIPPED,
                    DUE,
                    RUNNING,
                    SCHEDULED,
                    EXPIRED,
                    DISCARDED,
                    CANCELLED -> Tone.MUTED;
        };
    }

    /** Browsers drop a line break that directly follows {@code <pre>}. */
    private static DomContent exact(String text) {
        return pre("\n" + text).attr("tabindex", 0);
    }

    static DomContent behind(WaitingKey key) {
        return text(Ui.number(key.behind()) + (key.hasMore() ? "+" : ""));
    }

    static DomContent keyLink(Optional<String> key) {
        return key.map(Ui::keyLink).orElse(text("(none)"));
    }

    static DomContent gaps(List<String> gaps) {
        return each(gaps, gap -> Ui.notice(Tone.WARN, text(gap)));
    }
}
