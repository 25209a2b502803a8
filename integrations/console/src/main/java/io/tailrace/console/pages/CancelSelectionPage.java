package io.tailrace.console.pages;

import static j2html.TagCreator.button;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.form;
import static j2html.TagCreator.h2;
import static j2html.TagCreator.input;
import static j2html.TagCreator.p;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.BadRequestException;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.Plural;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.OperatorLog;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.work.Cancellation;
import io.tailrace.operations.work.PendingCommands;
import io.tailrace.operations.work.PendingCommands.Pending;
import io.tailrace.operations.work.PendingCommands.Scan;
import io.tailrace.operations.work.RowActions;
import io.tailrace.operations.work.RowActions.ActionResult;
import j2html.tags.DomContent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The console page that cancels several pending commands of one name: those that were ticked in its list, or all that
 * match the list's filter. The confirmation's form has their ids, so a command that arrives later is never cancelled.
 */
record CancelSelectionPage(Backend backend) {

    /** Their ids fit into one form, and their locks into one transaction. */
    private static final int MAX_COMMANDS = 1_000;

    private static final String PATH = "commands-cancel";

    /** Each checkbox has a name of its own, because a request keeps one value for each name. */
    private static final String TICKED = "id.";

    void register(Routes routes) {
        routes.page(PATH, this::confirm);
        routes.action(PATH, this::cancel);
    }

    static DomContent checkbox(UUID id) {
        return each(
                input().withType("checkbox")
                        .withName(TICKED + id)
                        .attr("form", PATH)
                        .attr("aria-label", "Select " + id),
                Ui.linkToActions(PATH));
    }

    /** The buttons of a list. The checkboxes stand outside this form, because the rows have forms of their own. */
    static DomContent buttons(Request request, SourceChoice source, List<Pending> listed) {
        Map<String, String> filter = source.with(CommandPages.listFilter(request));
        filter.computeIfPresent(
                "key", (_, typed) -> TypedText.stored(typed, listed.stream().flatMap(row -> row.key().stream())));
        filter.computeIfPresent(
                "tenant", (_, typed) -> TypedText.stored(typed, listed.stream().flatMap(row -> row.tenant().stream())));
        return form(
                        Ui.hidden(filter),
                        button("Cancel selected…"),
                        button("Cancel all…").withName("all").withValue("true"))
                .withId(PATH)
                .withAction("./" + PATH)
                .withClass("summary");
    }

    private Page confirm(Visit visit) {
        Request request = visit.request();
        SourceChoice source = SourceChoice.of(backend, request);
        String title = "Cancel commands: " + request.required("name") + source.suffix();
        DomContent back = p(Ui.link("Back to the list", "commands", source.with(CommandPages.listFilter(request))));
        Set<UUID> ticked = request.parameters().keySet().stream()
                .filter(name ->
                        name.startsWith(TICKED) && request.parameter("all").isEmpty())
                .map(name -> parseId(name.substring(TICKED.length())))
                .collect(Collectors.toSet());
        if (ticked.isEmpty() && request.parameter("all").isEmpty()) {
            return Page.still(title, List.of(), Ui.empty("No command is selected. Tick some in the list."), back);
        }
        List<String> command = source.command("commands", "cancel");
        ticked.stream().map(UUID::toString).sorted().forEach(command::add);
        // Ticks name their commands themselves. Without them, the key and the tenant count exactly.
        Snapshot<Scan<Pending>> matches = CommandPages.pending(backend, request, MAX_COMMANDS + 1, !ticked.isEmpty());
        return Page.still(
                title,
                ticked.isEmpty() ? CommandPages.listCommand(request, source) : command,
                visit.show(matches, scan -> content(visit, source, scan, ticked)),
                back);
    }

    /** @param ticked empty for all */
    private static DomContent content(Visit visit, SourceChoice source, Scan<Pending> scan, Set<UUID> ticked) {
        List<Pending> rows = scan.items().stream()
                .filter(row -> ticked.isEmpty() || ticked.contains(row.id()))
                .limit(MAX_COMMANDS)
                .toList();
        if (rows.isEmpty()) {
            Optional<String> objection = TypedText.objection(
                            Optional.empty(),
                            visit.request().parameter("key"),
                            visit.request().parameter("tenant"))
                    .filter(_ -> ticked.isEmpty());
            return div(
                    CommandPages.partialNotice(source, scan),
                    Ui.empty(objection.orElse("None of these commands is in the list any more.")));
        }
        Map<String, String> fields = source.with(CommandPages.listFilter(visit.request()));
        fields.put("ids", rows.stream().map(row -> row.id().toString()).collect(Collectors.joining(" ")));
        DomContent confirm = visit.action(
                PATH, "Cancel " + Plural.of(rows.size(), "command"), fields, Ui.field(visit.request(), "Why", "why"));
        List<Pending> shown = rows.subList(0, Math.min(rows.size(), PendingCommands.MAX_ROWS));
        return div(
                Ui.notice(Tone.BAD, text(effect(rows))),
                Ui.when(ticked.isEmpty(), CommandPages.partialNotice(source, scan)),
                each(notes(visit.request(), scan, ticked, rows.size()), note -> p(Ui.name(note))),
                div(h2(visit.readOnly() ? "This console is read-only" : "Confirm"), confirm)
                        .withClasses("card", "decision"),
                Ui.table(
                        List.of("Id", "Key", "Tenant", "State", "Due"),
                        shown,
                        Pending::id,
                        CancelSelectionPage::cells,
                        ""),
                Ui.when(shown.size() < rows.size(), p("And " + Ui.number(rows.size() - shown.size()) + " more.")));
    }

    private static String effect(List<Pending> rows) {
        long running =
                rows.stream().filter(row -> row.state() == RowState.RUNNING).count();
        return "These commands will be cancelled, which cannot be undone."
                + (running == 0
                        ? ""
                        : " %s of them %s running, and may still complete, but will not be retried."
                                .formatted(Ui.number(running), running == 1 ? "is" : "are"));
    }

    private static List<String> notes(Request request, Scan<Pending> scan, Set<UUID> ticked, int count) {
        List<String> notes = new ArrayList<>();
        Stream.of("key", "tenant", "state")
                .forEach(name -> request.parameter(name)
                        .ifPresent(value -> notes.add("Only those with the %s %s.".formatted(name, value))));
        if (count < ticked.size()) {
            notes.add("Only %s of the %s selected commands %s still in the list."
                    .formatted(count, ticked.size(), count == 1 ? "is" : "are"));
        } else if (ticked.isEmpty() && count < scan.items().size()) {
            notes.add(
                    "More commands match, and these are the %s that are due first. Repeat this for the others, and pause the name first if they must not run meanwhile."
                            .formatted(Ui.number(count)));
        }
        return notes;
    }

    private static List<DomContent> cells(Pending row) {
        return List.of(
                Ui.rowLink(row.id().toString()),
                row.key().map(Ui::keyLink).orElse(text("")),
                row.tenant().map(Ui::tenantLink).orElse(text("")),
                CommandChangePage.state(row.state(), false),
                Ui.time(row.dueAt()));
    }

    private Routes.ActionResult cancel(Request request) {
        SourceChoice source = SourceChoice.of(backend, request);
        List<String> texts = List.of(request.required("ids").split(" "));
        if (texts.size() > MAX_COMMANDS) {
            throw new BadRequestException("Cancel at most " + Ui.number(MAX_COMMANDS) + " commands at once.");
        }
        List<UUID> ids =
                texts.stream().map(CancelSelectionPage::parseId).distinct().toList();
        List<Cancellation> results = RowActions.run(source.config(), false, actions -> actions.cancelCommands(ids));
        String summary = results.stream()
                .collect(Collectors.groupingBy(CancelSelectionPage::outcome, TreeMap::new, Collectors.counting()))
                .entrySet()
                .stream()
                .map(each -> Ui.number(each.getValue()) + " " + each.getKey())
                .collect(Collectors.joining("; "));
        Map<String, String> filter = CommandPages.listFilter(request);
        // A list of entries shows only the start of a long target, so the filter comes first.
        String target =
                new TreeMap<>(filter).entrySet().stream().map(Object::toString).collect(Collectors.joining(" "))
                        + source.suffix() + ": " + String.join(" ", texts);
        new OperatorLog(backend.config())
                .record(
                        request.user(),
                        "commands cancel",
                        target,
                        summary,
                        request.parameter("why").orElse(""));
        return new Routes.ActionResult(
                Ui.address("commands", source.with(filter)),
                Plural.of(ids.size(), "command") + ": " + summary + ".",
                results.stream().allMatch(each -> each.result() == ActionResult.OK || each.isRemembered()));
    }

    private static String outcome(Cancellation cancellation) {
        return switch (cancellation.result()) {
            case OK -> "cancelled";
            case RUNNING ->
                cancellation.isRemembered() ? "running, and will not be retried" : "running, and not changed";
            default -> "no longer pending, and not changed";
        };
    }

    private static UUID parseId(String text) {
        return OperatorDatabase.parseUuid(text)
                .orElseThrow(() -> new BadRequestException("A command id must be a UUID."));
    }
}
