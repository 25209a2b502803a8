package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.details;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.li;
import static j2html.TagCreator.p;
import static j2html.TagCreator.summary;
import static j2html.TagCreator.text;
import static j2html.TagCreator.ul;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.TimeFields;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.SafeText;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.search.RowSearch;
import io.tailrace.operations.search.Story;
import j2html.tags.DomContent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The console page that answers a search: what is stuck, the whole story, and the details of a row found by its id. */
final class StoryPage {

    /** A search can read a whole day's rows, so an open page repeats a slow one seldom. */
    static final Snapshot.Pace PACE = new Snapshot.Pace(Duration.ofSeconds(5), 15, Duration.ofMinutes(5));

    private final Backend backend;
    private final Supplier<RowSearch> search;
    private final RowDetails rowDetails;

    StoryPage(Backend backend, Supplier<RowSearch> search) {
        this.backend = backend;
        this.search = search;
        this.rowDetails = new RowDetails(backend);
    }

    Page show(Visit visit, String wanted) {
        Request request = visit.request();
        if (TypedText.trim(wanted).isEmpty()) {
            return Page.still(
                    "Story",
                    List.of(),
                    Ui.empty(
                            "Nothing was searched for. Type an ordering key, a row id, a correlation id, a trace id or a tenant into the box above."));
        }
        TimeFields times = new TimeFields(request, backend.clock().instant());
        DomContent timeForm = Ui.filters("find", Ui.hidden(Map.of("q", wanted)), times.fields());
        String title = "Story of " + SafeText.of(TypedText.trim(wanted));
        if (times.window().isEmpty()) {
            return Page.still(title, List.of(), timeForm);
        }
        List<String> command = new ArrayList<>(
                backend.showPayloads() && OperatorDatabase.parseUuid(wanted).isPresent()
                        ? List.of("trace", "--payload")
                        : List.of("trace"));
        command.addAll(times.options());
        command.addAll(wanted.startsWith("-") ? List.of("--", wanted) : List.of(wanted));
        Snapshot<Story> snapshot = backend.fromKafka(
                List.of("story", wanted, times.options()),
                PACE,
                () -> search.get().find(wanted, currentWindow(backend, request, times), backend.showPayloads()));
        snapshot.restUnless(!request.isRefresh());
        return Page.live(title, command, visit.show(snapshot, story -> content(visit, story, timeForm)));
    }

    /** An age such as {@code 2h} moves on between the reads of one snapshot. */
    static TimeWindow currentWindow(Backend backend, Request request, TimeFields first) {
        boolean hasAge = first.options().stream().anyMatch(TimeText::isAge);
        return (hasAge ? new TimeFields(request, backend.clock().instant()) : first).requireWindow();
    }

    private DomContent content(Visit visit, Story story, DomContent timeForm) {
        Story.Coverage coverage = story.coverage();
        boolean isDefault = coverage.window().isPresent()
                && visit.request().parameter("since").isEmpty();
        return div(
                div(RowDetails.gaps(coverage.gaps())),
                div(RowDetails.gaps(coverage.cuts()))
                        .with(coverage.olderUntil().stream().map(end -> olderRows(visit, story, end))),
                story.asTenant().equals(Story.AsTenant.NOTHING)
                        ? new StoryView(visit, story, rowDetails).render()
                        : tenantOffer(visit, story),
                div().condWith(
                                !story.similarKeys().isEmpty(),
                                each(
                                        h2("Keys that contain this text"),
                                        ul(each(
                                                story.similarKeys(),
                                                key -> Ui.item(key, li(sameSearch(visit, key))))))),
                p(
                                text(coverage.describe(visit.zone()) + " "),
                                Ui.when(
                                        isDefault && !coverage.hasOlder(),
                                        Ui.link("Look back a week", "find", Map.of("q", story.text(), "since", "7d"))))
                        .withClasses("coverage", "note"),
                div(Ui.when(
                        coverage.window().isPresent(),
                        details(summary("Search another time"), timeForm)
                                .withClass("other-time")
                                .condAttr(
                                        !isDefault
                                                || visit.request()
                                                        .parameter("until")
                                                        .isPresent(),
                                        "open",
                                        ""))),
                div().with(story.row().stream()
                        .flatMap(trace ->
                                trace.rows().stream().map(row -> rowDetails.show(visit, story, trace.id(), row)))));
    }

    private static DomContent olderRows(Visit visit, Story story, Instant end) {
        Request request = visit.request();
        Map<String, String> search = Map.of(
                "q", request.parameter("q").orElse(story.text()),
                "since", request.parameter("since").orElse(""),
                "until", end.toString());
        return p(a("Show the older rows").withHref(Ui.address("find", search)).withClass("button"));
    }

    /** A tenant has too many rows for one story, so the lists take over. */
    private static DomContent tenantOffer(Visit visit, Story story) {
        Story.AsTenant tenant = story.asTenant();
        Request request = visit.request();
        String rows = Ui.address(
                "rows",
                Map.of(
                        "tenant",
                        story.text(),
                        "since",
                        request.parameter("since").orElse(""),
                        "until",
                        request.parameter("until").orElse("")));
        return div(
                        h2(Ui.name(story.text()), text(" is a tenant")),
                        div().withClass("actions")
                                .condWith(
                                        tenant.hasRows(),
                                        a("See its rows").withHref(rows).withClass("button"))
                                .condWith(
                                        tenant.hasDeadLetters(),
                                        a("See its dead letters")
                                                .withHref(Ui.address("dead-letters", Map.of("tenant", story.text())))
                                                .withClass("button")))
                .withClass("card");
    }

    private static DomContent sameSearch(Visit visit, String key) {
        Map<String, String> parameters = new HashMap<>(visit.request().parameters());
        parameters.put("q", key);
        return a(Ui.key(key)).withHref(Ui.address("find", parameters));
    }
}
