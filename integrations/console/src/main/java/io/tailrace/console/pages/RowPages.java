package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.code;
import static j2html.TagCreator.div;
import static j2html.TagCreator.dl;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.h3;
import static j2html.TagCreator.li;
import static j2html.TagCreator.ol;
import static j2html.TagCreator.p;
import static j2html.TagCreator.pre;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.trace.RowProgress;
import io.tailrace.operations.trace.RowProgress.State;
import io.tailrace.operations.trace.RowTrace;
import io.tailrace.operations.trace.RowTracer;
import io.tailrace.operations.trace.WaitingKey;
import j2html.tags.DomContent;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The console pages for the delivery history of one event or command, and for the ordering keys with waiting rows. */
public final class RowPages {

    private final Backend backend;
    private RowTracer tracer;
    private TailraceConfig traced;

    private RowPages(Backend backend) {
        this.backend = backend;
        this.traced = backend.config();
        this.tracer = new RowTracer(traced, backend.deadLetters(), backend::database);
    }

    /** A tracer follows the router's changelog, so it is replaced only when the configuration has changed. */
    private synchronized RowTracer tracer() {
        if (!traced.equals(backend.config())) {
            traced = backend.config();
            tracer = new RowTracer(traced, backend.deadLetters(), backend::database);
        }
        return tracer;
    }

    public static RowPages register(Routes routes, Backend backend) {
        RowPages pages = new RowPages(backend);
        routes.page("row", pages::row);
        routes.page("keys", pages::keys);
        return pages;
    }

    Snapshot<WaitingKey.Listing> tableKeys(SourceConfig source, Optional<String> key) {
        return backend.fromDatabase(source, List.of("keys", key), () -> tracer().tableKeys(source, key));
    }

    Snapshot<WaitingKey.Listing> eventKeys(Optional<String> key) {
        return backend.fromTopic(tracer().eventKeysTopic(), List.of("keys", key), () -> tracer().eventKeys(key));
    }

    private Page row(Visit visit) {
        String id = visit.request().required("id").strip();
        List<String> command = new ArrayList<>(id.startsWith("-") ? List.of("trace", "--", id) : List.of("trace", id));
        if (backend.showPayloads()) {
            command.add(1, "--payload");
        }
        var snapshot = backend.fromKafka(List.of("row", id), () -> tracer().trace(id, backend.showPayloads()));
        DomContent missing = p("No row with this id was found. Check the id; finished rows are purged.");
        return Page.live(
                "Row",
                command,
                p(code(id)),
                visit.show(
                        snapshot,
                        trace -> div(
                                gaps(trace.gaps()),
                                trace.rows().isEmpty()
                                        ? missing
                                        : each(trace.rows(), row -> details(visit, trace.id(), row)))));
    }

    private DomContent details(Visit visit, String id, RowTrace.Row row) {
        Stream<DomContent> headers = row.headers().entrySet().stream()
                .map(header -> Ui.fact(
                        header.getKey(),
                        header.getKey().equals(HeaderName.CE_CAUSATIONID.key())
                                ? Ui.rowLink(header.getValue())
                                : code(header.getValue())));
        return div(
                h2(row.name()),
                dl(Ui.fact("Source", text(row.source())), Ui.fact("Key", keyLink(row.key()))),
                div(each(row.deliveries(), delivery -> card(visit, id, row.source(), delivery)))
                        .withClass("cards"),
                h2("Payload"),
                row.payload()
                        .map(RowPages::exact)
                        .orElse(
                                p(
                                        "Payload, application headers and whole errors are hidden. Set console.show-payloads to show them.")),
                h2("Headers"),
                dl(each(headers)).withClass("card"));
    }

    private DomContent card(Visit visit, String id, String source, RowTrace.Delivery delivery) {
        RowProgress progress = delivery.progress();
        String tone = tone(progress.state()).cssClass();
        String title = switch (delivery.channel()) {
            case Topics.EVENTS -> "Event";
            case Topics.COMMANDS -> "Command";
            default -> "Subscription " + delivery.channel();
        };
        DomContent steps = each(
                delivery.steps(),
                step -> li(div(step.text()), div(Ui.time(step.at())).withClass("muted")));
        return div(h3(title), ol(steps, li(state(progress)).withClass(tone)).withClass("timeline"))
                .condWith(!progress.error().isEmpty(), exact(progress.error()))
                .with(delivery.queue().stream().map(key -> queue(id, key)))
                .with(actions(visit, id, source, delivery))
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

    private DomContent actions(Visit visit, String id, String source, RowTrace.Delivery delivery) {
        State state = delivery.progress().state();
        var actions = div().withClass("actions");
        delivery.letterId().filter(any -> !visit.readOnly()).ifPresent(letter -> {
            LetterQuery query = new LetterQuery(Map.of("channel", delivery.channel(), "id", letter));
            boolean isHead =
                    delivery.queue().filter(key -> key.head().id().equals(id)).isPresent();
            for (String verb : isHead ? List.of("Replay", "Skip", "Discard") : List.of("Replay", "Discard")) {
                actions.with(a(verb + "…")
                        .withHref(query.address(verb.toLowerCase(Locale.ROOT)))
                        .withClass(verb.equals("Replay") ? "button primary" : "button"));
            }
        });
        if (delivery.channel().equals(Topics.COMMANDS) && state.isPending() && !visit.readOnly()) {
            actions.with(backend.config().eachSource().stream()
                    .filter(config -> config.ceSource().equals(source))
                    .map(config -> Ui.address(
                            "command",
                            Map.of("id", id, "source", config.source().name())))
                    .map(address ->
                            a("Run now, reschedule or cancel").withHref(address).withClass("button")));
        }
        return actions.condWith(state == State.PAUSED, Ui.link("Paused names", "names", Map.of()))
                .condWith(state == State.LIMITED, Ui.link("Limits", "names", Map.of()));
    }

    private Page keys(Visit visit) {
        Request request = visit.request();
        Optional<String> key = request.parameter("key");
        List<WaitingKey.Listing> parts = new ArrayList<>();
        for (SourceConfig source : backend.config().sources()) {
            visit.read(tableKeys(source, key)).ifPresent(parts::add);
        }
        visit.read(eventKeys(key)).ifPresent(parts::add);
        WaitingKey.Listing all = WaitingKey.Listing.merge(parts);
        String none =
                parts.size() > backend.config().sources().size() ? "No key waits." : "No waiting key is known yet.";
        List<String> columns = List.of("Key", "Channel", "Head", "Reason", "Since", "Rows behind");
        return Page.live(
                "Keys",
                key.map(name -> List.of("keys", "--key=" + name)).orElse(List.of("keys")),
                Ui.filters("keys", Ui.field(request, "Key", "key")),
                gaps(all.gaps()),
                Paging.show(request, all.keys(), page -> Ui.table(columns, page, RowPages::cells, none)));
    }

    private static List<DomContent> cells(WaitingKey key) {
        WaitingKey.Head head = key.head();
        return List.of(
                keyLink(key.key()),
                each(div(key.channel()), div(key.source()).withClass("muted")),
                each(div(head.name()), Ui.rowLink(head.id())),
                each(state(head.progress()), code(head.progress().error())),
                Ui.time(head.since()),
                behind(key));
    }

    private static DomContent state(RowProgress progress) {
        String label = progress.state().text();
        String prefix = progress.state() == State.RUNNING ? "Until " : "Due at ";
        return div(Ui.badge(tone(progress.state()), label))
                .condWith(!label.equalsIgnoreCase(progress.summary()), text(" " + progress.summary()))
                .with(progress.until().stream().map(time -> div(text(prefix), Ui.time(time))))
                .condWith(progress.attempts() > 0, div("Failed attempts: " + progress.attempts()));
    }

    private static Tone tone(State state) {
        return switch (state) {
            case DELIVERED, COMPLETED -> Tone.GOOD;
            case DEAD, STOPPED -> Tone.BAD;
            case RETRYING, UNDELIVERABLE, PAUSED, LIMITED, BLOCKED -> Tone.WARN;
            default -> Tone.MUTED;
        };
    }

    /** Browsers drop a line break that directly follows {@code <pre>}. */
    private static DomContent exact(String text) {
        return pre("\n" + text).attr("tabindex", 0);
    }

    private static DomContent behind(WaitingKey key) {
        return text(Ui.number(key.behind()) + (key.hasMore() ? "+" : ""));
    }

    private static DomContent keyLink(Optional<String> key) {
        return key.map(name -> Ui.link(name, "keys", Map.of("key", name))).orElse(text("(none)"));
    }

    private static DomContent gaps(List<String> gaps) {
        return each(gaps, gap -> Ui.notice(Tone.WARN, text(gap)));
    }
}
