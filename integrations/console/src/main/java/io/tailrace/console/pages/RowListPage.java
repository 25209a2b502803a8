package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.label;
import static j2html.TagCreator.option;
import static j2html.TagCreator.p;
import static j2html.TagCreator.select;
import static j2html.TagCreator.span;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.TimeFields;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.Plural;
import io.tailrace.operations.DurationText;
import io.tailrace.operations.search.ListedRow;
import io.tailrace.operations.search.RowList;
import io.tailrace.operations.search.RowSearch;
import j2html.tags.DomContent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The console page that lists events and commands, finished or not, by name, tenant, key and time. */
final class RowListPage {

    private static final int PAGE_SIZE = 50;
    private static final List<String> FILTERS = List.of("kind", "name", "tenant", "key", "status", "after");
    private static final List<String> COLUMNS = List.of("Written", "Name", "Kind", "Key", "Tenant", "State", "Took");

    private final Backend backend;
    private final Supplier<RowSearch> search;

    RowListPage(Backend backend, Supplier<RowSearch> search) {
        this.backend = backend;
        this.search = search;
    }

    Page show(Visit visit) {
        Request request = visit.request();
        TimeFields times = new TimeFields(request, backend.clock().instant());
        DomContent filters = Ui.filters(
                request,
                each(
                        Ui.field(request, "Name", "name"),
                        Ui.field(request, "Tenant", "tenant"),
                        Ui.field(request, "Key", "key")),
                List.of("kind", "status", "since", "until"),
                choice(request, "Kind", "kind", RowList.KINDS),
                choice(request, "Status", "status", RowList.STATUSES),
                times.fields());
        if (times.window().isEmpty()) {
            return Page.still("Rows", List.of(), filters);
        }
        RowList.Filter filter;
        try {
            filter = new RowList.Filter(
                    request.parameter("kind"),
                    request.trimmed("name"),
                    request.parameter("tenant"),
                    request.parameter("key"),
                    request.parameter("status"),
                    request.parameter("after"));
        } catch (IllegalArgumentException e) {
            return Page.still("Rows", List.of(), filters, Ui.notice(Tone.WARN, text(e.getMessage())));
        }
        List<String> command = new ArrayList<>(List.of("rows"));
        FILTERS.forEach(name -> request.parameter(name).ifPresent(value -> command.add("--" + name + "=" + value)));
        command.addAll(times.options());
        Snapshot<RowList> snapshot = backend.fromKafka(
                command,
                StoryPage.PACE,
                () -> search.get().list(filter, StoryPage.currentWindow(backend, request, times), PAGE_SIZE));
        // New rows would push away the one that is being read.
        return Page.still("Rows", command, filters, visit.show(snapshot, list -> content(visit, list)));
    }

    private static DomContent content(Visit visit, RowList list) {
        Request request = visit.request();
        return div(
                RowDetails.gaps(list.gaps()),
                Ui.table(
                        COLUMNS,
                        list.rows(),
                        row -> List.of(row.source(), row.kind(), row.id()),
                        row -> cells(request, row),
                        list.whenEmpty()),
                p().withClass("actions")
                        .condWith(request.parameter("after").isPresent(), pageLink(request, "Newest", ""))
                        .with(list.next().stream().map(cursor -> pageLink(request, "Older", cursor))),
                p(list.describe(visit.zone()) + " Open an event to see its delivery.")
                        .withClasses("coverage", "note"));
    }

    private static List<DomContent> cells(Request request, ListedRow row) {
        return List.of(
                Ui.time(row.writtenAt()),
                a(Ui.key(row.name().isBlank() ? row.id() : row.name()))
                        .withHref(Ui.address("row", Map.of("id", row.id()))),
                span(row.noun()).withClass("muted"),
                row.key().map(Ui::keyLink).orElse(text("")),
                Ui.tenant(request, row.tenant()),
                each(
                        row.state()
                                .map(state -> Ui.badge(RowDetails.tone(state), state.text()))
                                .orElse(text("")),
                        Ui.when(
                                row.attempts() > 0,
                                span(" " + Plural.of(row.attempts(), "failed attempt"))
                                        .withClass("sub"))),
                text(row.duration().map(DurationText::of).orElse("")));
    }

    private static DomContent choice(Request request, String caption, String name, List<String> choices) {
        String chosen = request.parameter(name).orElse("");
        return label(
                span(caption),
                select(option("any").withValue(""))
                        .withName(name)
                        .with(choices.stream()
                                .map(each -> option(each).withCondSelected(each.equalsIgnoreCase(chosen)))));
    }

    private static DomContent pageLink(Request request, String caption, String cursor) {
        Map<String, String> parameters = new HashMap<>(request.parameters());
        parameters.put("after", cursor);
        return a(caption).withHref(Ui.address("rows", parameters)).withClass("button");
    }
}
