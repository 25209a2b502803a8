package io.tailrace.console.pages;

import static j2html.TagCreator.code;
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
import io.tailrace.console.web.BadRequestException;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.operations.RowState;
import io.tailrace.operations.work.PendingCommands;
import io.tailrace.operations.work.PendingCommands.NameCounts;
import io.tailrace.operations.work.PendingCommands.Pending;
import io.tailrace.operations.work.PendingCommands.Scan;
import j2html.tags.DomContent;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** The console page with the pending commands of one name. */
public final class CommandPages {

    private static final Duration SCAN_LIMIT = Duration.ofSeconds(3);

    private final Backend backend;

    public CommandPages(Backend backend) {
        this.backend = backend;
    }

    public void register(Routes routes) {
        routes.page(
                "commands",
                visit -> visit.request().parameter("name").isPresent()
                        ? list(visit)
                        : new CommandNamesPage(backend).show(visit));
        new CommandChangePage(backend).register(routes);
        new CancelSelectionPage(backend).register(routes);
    }

    static Snapshot<Scan<NameCounts>> counts(Backend backend, SourceConfig source) {
        return counts(backend, source, Optional.empty());
    }

    static Snapshot<Scan<NameCounts>> counts(Backend backend, SourceConfig source, Optional<String> tenant) {
        return backend.fromCommandTable(
                source,
                List.of("command names", tenant),
                () -> table(backend, source).countByName(tenant));
    }

    static Snapshot<Scan<NameCounts>> countsWithFinished(
            Backend backend, SourceConfig source, Optional<String> tenant) {
        return backend.fromCommandTable(
                source,
                List.of("all commands", tenant),
                () -> table(backend, source).countWithFinished(tenant));
    }

    private static PendingCommands table(Backend backend, SourceConfig source) {
        return new PendingCommands(source, backend.database(source), SCAN_LIMIT);
    }

    static DomContent nameLink(SourceChoice source, String name) {
        return Ui.link(name, "commands", source.with(Map.of("name", name)));
    }

    static DomContent partialNotice(SourceChoice source, Scan<?> scan) {
        return scan.isComplete()
                ? text("")
                : Ui.notice(
                        Tone.MUTED,
                        text(
                                "Some commands are left out: the table is too large for a short scan, or has too many names. For full counts, run "),
                        code(Ui.commandLine(source.command("commands", "count"))));
    }

    /**
     * Reads the first commands that match a list's filter.
     *
     * @param isSearch whether the key and the tenant also match without their outer blanks
     */
    static Snapshot<Scan<Pending>> pending(Backend backend, Request request, int limit, boolean isSearch) {
        SourceConfig source = SourceChoice.of(backend, request).config();
        String name = request.required("name");
        Optional<String> key = request.parameter("key");
        Optional<String> tenant = request.parameter("tenant");
        Optional<RowState> state = request.parameter("state").map(CommandPages::pendingState);
        return backend.fromCommandTable(
                source,
                List.of("commands", name, key, tenant, state, limit, isSearch),
                () -> isSearch
                        ? table(backend, source).search(name, key, tenant, state, limit)
                        : table(backend, source).list(name, key, tenant, state, limit));
    }

    static List<String> listCommand(Request request, SourceChoice source) {
        List<String> command = source.command("commands", "list", "--status", "pending");
        for (String name : List.of("name", "key", "tenant")) {
            request.parameter(name).ifPresent(value -> command.add("--" + name + "=" + value));
        }
        return command;
    }

    private Page list(Visit visit) {
        Request request = visit.request();
        SourceChoice source = SourceChoice.of(backend, request);
        String name = request.required("name");
        Optional<String> key = request.parameter("key");
        Optional<String> tenant = request.parameter("tenant");
        Optional<RowState> state = request.parameter("state").map(CommandPages::pendingState);
        Snapshot<Scan<Pending>> rows = pending(backend, request, PendingCommands.MAX_ROWS, true);
        List<NamesPage.PausedName> pauses =
                visit.read(NamesPage.pauses(backend, source.config())).orElse(List.of());
        return Page.still(
                "Commands: " + name + source.suffix(),
                listCommand(request, source),
                p(
                                NamesPage.marks(pauses, name, tenant),
                                text("This list has the pending commands."),
                                Ui.link(
                                        "Show the finished ones too",
                                        "rows",
                                        Map.of(
                                                "kind",
                                                "commands",
                                                "name",
                                                name,
                                                "key",
                                                key.orElse(""),
                                                "tenant",
                                                tenant.orElse(""))))
                        .withClass("actions"),
                Ui.filters(
                        "commands",
                        Ui.hidden(source.with(Map.of("name", name))),
                        Ui.field(request, "Key", "key"),
                        Ui.field(request, "Tenant", "tenant"),
                        stateChoice(state)),
                visit.show(
                        rows,
                        scan -> div(
                                        partialNotice(source, scan),
                                        Ui.when(
                                                !visit.readOnly()
                                                        && !scan.items().isEmpty(),
                                                CancelSelectionPage.buttons(request, source, scan.items())),
                                        rows(visit, source, scan.items()))
                                .condWith(
                                        scan.items().size() == PendingCommands.MAX_ROWS,
                                        p("Only the " + PendingCommands.MAX_ROWS + " that are due first are shown."))));
    }

    private DomContent rows(Visit visit, SourceChoice source, List<Pending> rows) {
        Set<UUID> cancelled = CommandChangePage.cancelRequested(
                backend,
                visit,
                source,
                rows.stream()
                        .filter(row -> row.state() == RowState.RUNNING)
                        .map(Pending::id)
                        .toList());
        return Ui.table(
                List.of("Id", "Key", "Tenant", "State", "Due", "Failed attempts", "Actions"),
                rows,
                Pending::id,
                row -> rowCells(visit, source, row, cancelled.contains(row.id())),
                "No pending command matches.");
    }

    private static List<DomContent> rowCells(Visit visit, SourceChoice source, Pending row, boolean isCancelRequested) {
        Map<String, String> fields = source.with(listFilter(visit.request()));
        fields.put("id", row.id().toString());
        return List.of(
                each(
                        Ui.when(!visit.readOnly() && !isCancelRequested, CancelSelectionPage.checkbox(row.id())),
                        Ui.rowLink(row.id().toString())),
                row.key().map(Ui::keyLink).orElse(text("")),
                Ui.tenant(visit.request(), row.tenant()),
                CommandChangePage.state(row.state(), isCancelRequested),
                Ui.time(row.dueAt()),
                text(Ui.number(row.attempts())),
                div().withClass("actions")
                        .condWith(canRunNow(row.state()), visit.action("command-run-now", "Run now", fields))
                        .condWith(
                                !visit.readOnly() && !isCancelRequested,
                                Ui.link(
                                        row.state() == RowState.RUNNING ? "Cancel…" : "Reschedule or cancel",
                                        "command",
                                        fields)));
    }

    /** In any other state, the command does not wait for a time. */
    static boolean canRunNow(RowState state) {
        return state == RowState.SCHEDULED || state == RowState.RETRYING;
    }

    /** Names what the page of a pending command offers. */
    static String changes(RowState state) {
        if (state == RowState.RUNNING) {
            return "Cancel…";
        }
        return canRunNow(state) ? "Run now, reschedule or cancel" : "Reschedule or cancel";
    }

    /** Forms carry the list's filter, so that an action returns to the same list. */
    static Map<String, String> listFilter(Request request) {
        Map<String, String> filter = new HashMap<>(request.parameters());
        filter.keySet().retainAll(Set.of("name", "key", "tenant", "state"));
        return filter;
    }

    static DomContent stateChoice(Optional<RowState> chosen) {
        return label(
                span("State"),
                select(option("any").withValue(""))
                        .withName("state")
                        .with(RowState.PENDING.stream()
                                .map(choice ->
                                        option(choice.text()).withCondSelected(chosen.equals(Optional.of(choice))))));
    }

    static RowState pendingState(String text) {
        List<String> words = RowState.PENDING.stream().map(RowState::text).toList();
        if (!words.contains(text)) {
            throw new BadRequestException(
                    "A pending command's state must be one of: " + String.join(", ", words) + ".");
        }
        return RowState.PENDING.get(words.indexOf(text));
    }
}
