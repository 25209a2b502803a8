package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.details;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.summary;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.TimeFields;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.SafeText;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.history.History;
import io.tailrace.operations.history.HistoryReader;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The console page for what happened in the last hour, day or week. */
public final class HistoryPage {

    private static final String HOUR = "1h";
    private static final List<Map.Entry<String, String>> RANGES =
            List.of(Map.entry("Hour", HOUR), Map.entry("Day", "24h"), Map.entry("Week", "7d"));

    /** Keeps a thread busy for at most 2 % of the time, unless a read takes several seconds. */
    private static final Snapshot.Pace PACE = new Snapshot.Pace(Duration.ofSeconds(5), 50, Duration.ofMinutes(2));

    private final Backend backend;

    private HistoryPage(Backend backend) {
        this.backend = backend;
    }

    public static void register(Routes routes, Backend backend) {
        routes.page("history", new HistoryPage(backend)::show);
    }

    static Snapshot<History> lastHour(Backend backend) {
        return backend.fromKafka(List.of("history"), () -> reader(backend).last(Duration.ofHours(1)));
    }

    private static HistoryReader reader(Backend backend) {
        return new HistoryReader(backend.config(), backend.clock());
    }

    private Page show(Visit visit) {
        Request request = visit.request();
        TimeFields times = new TimeFields(request, backend.clock().instant());
        Optional<String> name = request.trimmed("name");
        List<String> window = times.options().isEmpty() ? since(HOUR) : times.options();
        List<String> command = new ArrayList<>(List.of("history"));
        command.addAll(window);
        name.ifPresent(selected -> command.add("--name=" + selected));
        return Page.live(
                name.map(selected -> "History of " + SafeText.of(selected)).orElse("History"),
                command,
                choice(request, times, window),
                each(times.window().stream()
                        .map(_ -> visit.show(
                                snapshot(request, window, name),
                                history -> new HistoryView(history, visit.zone(), name.orElse("")).page(request)))));
    }

    private Snapshot<History> snapshot(Request request, List<String> window, Optional<String> name) {
        if (window.equals(since(HOUR)) && name.isEmpty()) {
            return lastHour(backend);
        }
        return backend.fromKafka(List.of("history", window, name), PACE, () -> {
            // An age counts back from each read.
            Instant now = backend.clock().instant();
            TimeWindow current = window.equals(since(HOUR))
                    ? new TimeWindow(now.minus(Duration.ofHours(1)), Instant.MAX)
                    : new TimeFields(request, now).requireWindow();
            return reader(backend).read(current, name);
        });
    }

    private static DomContent choice(Request request, TimeFields times, List<String> window) {
        String name = request.parameter("name").orElse("");
        boolean isPreset = name.isEmpty() && RANGES.stream().anyMatch(range -> window.equals(since(range.getValue())));
        return div(
                        div().withClass("ranges")
                                .with(RANGES.stream()
                                        .map(range -> a(range.getKey())
                                                .withHref(Ui.address(
                                                        "history", Map.of("since", range.getValue(), "name", name)))
                                                .condAttr(
                                                        window.equals(since(range.getValue())),
                                                        "aria-current",
                                                        "true"))),
                        details(
                                        summary("Other times, or one name"),
                                        Ui.filters("history", times.fields(), Ui.field(request, "Name", "name")))
                                .condAttr(!isPreset, "open", ""))
                .withClass("history-choice");
    }

    private static List<String> since(String age) {
        return List.of("--since", age);
    }
}
