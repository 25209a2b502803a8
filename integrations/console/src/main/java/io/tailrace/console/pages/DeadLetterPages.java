package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.code;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.label;
import static j2html.TagCreator.option;
import static j2html.TagCreator.select;
import static j2html.TagCreator.small;
import static j2html.TagCreator.span;
import static j2html.TagCreator.strong;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.TimeFields;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import j2html.tags.DomContent;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** The dead letters of all channels, grouped by cause and one by one. */
public final class DeadLetterPages {

    private final Backend backend;
    private final RowPages rows;

    private DeadLetterPages(Backend backend, RowPages rows) {
        this.rows = rows;
        this.backend = backend;
    }

    public static void register(Routes routes, Backend backend, RowPages rows) {
        DeadLetterPages pages = new DeadLetterPages(backend, rows);
        routes.page("dead-letters", pages::groups);
        routes.page("letters", pages::letters);
        LetterAction.register(routes, backend);
    }

    private Page groups(Visit visit) {
        TimeFields times = new TimeFields(visit.request(), backend.clock().instant());
        DomContent filters = filters(backend, visit.request(), times);
        if (times.window().isEmpty()) {
            return Page.still("Dead letters", List.of(), filters);
        }
        LetterSelection selection = LetterSelection.search(backend, visit, times);
        LetterQuery query = selection.query();
        List<Group> groups = selection.groups();
        SkipOffer skip = new SkipOffer(rows, backend.config().sources(), visit, selection);

        return Page.live(
                        "Dead letters",
                        List.of(),
                        filters,
                        overview(visit, selection, skip, Ui.link("Show as a list", "letters", query.parameters())),
                        groupTable(
                                visit,
                                selection,
                                groups,
                                group -> LetterButtons.of(
                                        visit,
                                        query.narrowedTo(group),
                                        LetterButtons.canReplay(group.latest()),
                                        () -> skip.covers(group))))
                .withCommands(selection.commands(times, "dlq", "groups"));
    }

    private Page letters(Visit visit) {
        TimeFields times = new TimeFields(visit.request(), backend.clock().instant());
        DomContent filters = filters(backend, visit.request(), times);
        if (times.window().isEmpty()) {
            return Page.still("List of dead letters", List.of(), filters);
        }
        LetterSelection selection = LetterSelection.search(backend, visit, times);
        LetterQuery query = selection.query();
        LetterTable table = new LetterTable(backend.config(), selection);
        SkipOffer skip = new SkipOffer(rows, backend.config().sources(), visit, selection);
        return Page.live(
                        "List of dead letters",
                        List.of(),
                        filters,
                        overview(visit, selection, skip, Ui.link("Group by cause", "dead-letters", query.parameters())),
                        Paging.show(
                                visit.request(),
                                selection.letters(),
                                shown -> table.page(
                                        visit,
                                        shown,
                                        letter -> LetterButtons.of(
                                                visit,
                                                LetterQuery.of(List.of(letter)),
                                                LetterButtons.canReplay(letter),
                                                () -> skip.covers(letter)))))
                .withCommands(selection.commands(times, "dlq", "list"));
    }

    static DomContent groupTable(
            Visit visit, LetterSelection selection, List<Group> groups, Function<Group, DomContent> actions) {
        return Paging.show(
                visit.request(),
                groups,
                shown -> Ui.table(
                        List.of("Rows", "Name", "Cause", "Tenants", "Last failure", "Actions"),
                        shown,
                        group -> List.of(
                                group.latest().channel(),
                                group.latest().name(),
                                group.latest().reason(),
                                group.latest().errorId()),
                        group -> {
                            LetterQuery members = selection.query().narrowedTo(group);
                            return List.of(
                                    Ui.link(
                                            Ui.number(group.count()) + (group.count() == 1 ? " row" : " rows"),
                                            "letters",
                                            members.parameters()),
                                    LetterTable.name(group.latest(), ""),
                                    LetterTable.cause(group.latest()),
                                    tenants(members, group),
                                    failures(group),
                                    actions.apply(group));
                        },
                        selection.emptyMessage()));
    }

    private static DomContent failures(Group group) {
        Duration span = Duration.between(group.first(), group.last());
        return div(Ui.time(group.last()))
                .condWith(
                        span.toMinutes() > 0,
                        div("began " + Ui.duration(span) + " earlier").withClass("sub"));
    }

    /** Each leads to its part of the group, which can then be replayed alone. */
    private static DomContent tenants(LetterQuery members, Group group) {
        int others = group.tenants().size() - group.largestTenants().size();
        return each(
                each(
                        group.largestTenants(),
                        part -> div(
                                Ui.keyLink(
                                        part.tenant(),
                                        members.with("tenant", part.tenant()).address("dead-letters")),
                                Ui.when(
                                        part.count() < group.count(),
                                        span(" " + Ui.number(part.count())).withClass("sub")))),
                Ui.when(others > 0, div("and " + Ui.number(others) + " more").withClass("sub")));
    }

    /** Shows why an action is refused, with the list's filter in which the operator can correct it. */
    static Page refusal(Backend backend, Visit visit, String title, String objection) {
        Request list = visit.request().at("letters", visit.request().parameters());
        return Page.still(
                title,
                List.of(),
                Ui.notice(Ui.Tone.WARN, text(objection)),
                filters(backend, list, new TimeFields(list, backend.clock().instant())));
    }

    private static DomContent filters(Backend backend, Request request, TimeFields times) {
        LetterQuery query = LetterQuery.of(request);
        List<String> channels = backend.config().channels();
        Map<String, String> fromLink = new HashMap<>(query.parameters());
        fromLink.keySet().retainAll(Set.of("id", "reason", "error", LetterTicks.PARAMETER));
        return each(
                Ui.filters(
                        request,
                        each(
                                Ui.field(request, "Contains", "text"),
                                Ui.field(request, "Tenant", "tenant"),
                                Ui.hidden(fromLink)),
                        List.of("channel", "name", "key", "since", "until"),
                        label(
                                span("Channel"),
                                select(option("all").withValue(""))
                                        .withName("channel")
                                        .with(channels.stream()
                                                .map(channel -> option(channel)
                                                        .withCondSelected(query.get("channel")
                                                                .equals(Optional.of(channel)))))),
                        Ui.field(request, "Name (* for any text)", "name"),
                        Ui.field(request, "Key", "key"),
                        times.fields()),
                div().withClass("chips")
                        .with(new TreeMap<>(fromLink)
                                .entrySet().stream()
                                        .map(only -> span(
                                                text("Only " + only.getKey() + " "),
                                                code(only.getValue()),
                                                a("×").withHref(query.with(only.getKey(), "")
                                                                .address(request.path()))
                                                        .attr("aria-label", "any " + only.getKey())))));
    }

    /** Offers to replay the whole selection. Skipping and discarding cannot be undone, and take one channel. */
    private static DomContent overview(Visit visit, LetterSelection selection, SkipOffer skip, DomContent otherView) {
        LetterQuery query = selection.query();
        List<Group> groups = selection.groups();
        int count = groups.stream().mapToInt(Group::count).sum();
        boolean canReplay = groups.stream().anyMatch(group -> LetterButtons.canReplay(group.latest()));
        DomContent others = query.get("channel")
                .map(channel -> LetterButtons.skipAndDiscard(visit, query, " all…", () -> skip.coversSomeOf(channel)))
                .orElseGet(() -> Ui.when(
                        !visit.readOnly(),
                        small("To skip or discard all, filter by a channel.").withClass("muted")));
        return div().condWith(
                        count > 0,
                        div(
                                        strong(selection.describeCount(count)),
                                        visit.ageIfOld(),
                                        otherView,
                                        div(Ui.when(canReplay, LetterButtons.replay(visit, query, " all…")), others)
                                                .withClass("actions"))
                                .withClass("summary"));
    }
}
