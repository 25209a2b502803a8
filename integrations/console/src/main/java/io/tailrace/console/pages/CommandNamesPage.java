package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.div;
import static j2html.TagCreator.each;
import static j2html.TagCreator.p;
import static j2html.TagCreator.span;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.pages.NamesPage.PausedName;
import io.tailrace.console.web.Page;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.RowState;
import io.tailrace.operations.status.FlowReport;
import io.tailrace.operations.work.CommandInfo.Status;
import io.tailrace.operations.work.PendingCommands.NameCounts;
import io.tailrace.operations.work.PendingCommands.Scan;
import j2html.tags.DomContent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The console page that counts the commands of each name by state, and marks the paused names. */
record CommandNamesPage(Backend backend) {

    private static final List<String> COLUMNS = Stream.of(
                    Stream.of("Name"),
                    RowState.PENDING.stream()
                            .map(state -> state.name().charAt(0) + state.text().substring(1)),
                    Stream.of("Lateness", "Dead letters", "Completed"))
            .flatMap(Function.identity())
            .toList();

    Page show(Visit visit) {
        List<SourceChoice> sources = SourceChoice.all(backend);
        Request request = visit.request();
        Optional<RowState> state = request.parameter("state").map(CommandPages::pendingState);
        List<String> command = sources.getFirst().command("commands", "names");
        request.parameter("tenant").ifPresent(tenant -> command.add("--tenant=" + tenant));
        return Page.live(
                "Commands",
                command,
                Ui.filters("commands", Ui.field(request, "Tenant", "tenant"), CommandPages.stateChoice(state)),
                each(sources, source -> div(source.heading(), table(visit, source, state))),
                p("A blocked command waits behind an earlier one of its key. Lateness is the wait of the oldest due command."
                                + "  Dead letters and completed commands count until upkeep deletes them.")
                        .withClass("note"));
    }

    /** @param state limits the table to the names that have such commands */
    private DomContent table(Visit visit, SourceChoice source, Optional<RowState> state) {
        SourceConfig config = source.config();
        Optional<String> tenant = visit.request().parameter("tenant");
        // One thread reads the database, so the short read goes first.
        List<PausedName> pauses = visit.read(NamesPage.pauses(backend, config)).orElse(List.of());
        // Two reads would count a command that finishes between them twice. But in a large table, a scan of only the
        // pending commands gets further.
        Counts finished = Counts.of(visit.read(CommandPages.countsWithFinished(backend, config, tenant)));
        Counts pending = finished.scan().filter(scan -> !scan.isComplete()).isPresent()
                ? Counts.of(visit.read(CommandPages.counts(backend, config, tenant)))
                : finished;
        Set<String> names = new TreeSet<>(pending.byName().keySet());
        state.ifPresentOrElse(
                only -> pending.byName().values().stream()
                        .filter(name -> name.counts().count(only) == 0)
                        .forEach(name -> names.remove(name.name())),
                () -> names.addAll(finished.byName().keySet()));
        String none = state.map(only -> "No %s command was found.".formatted(only.text()))
                .orElse("No command was found. Each name appears here with its commands by state.");
        Function<String, List<DomContent>> cells = name -> {
            List<DomContent> row = new ArrayList<>();
            Map<String, String> filter = Map.of("name", name, "tenant", tenant.orElse(""));
            row.add(each(Ui.link(name, "commands", source.with(filter)), NamesPage.marks(pauses, name, tenant)));
            row.addAll(pendingCells(source.with(filter), name, pending));
            row.addAll(finishedCells(filter, name, finished));
            return row;
        };
        boolean isKnown = pending.scan().isPresent() && finished.scan().isPresent();
        Stream<Scan<?>> scans = Stream.concat(pending.scan().stream(), finished.scan().stream());
        return div(
                        div().with(scans.filter(scan -> !scan.isComplete())
                                .limit(1)
                                .map(scan -> CommandPages.partialNotice(source, scan))),
                        visit.ageIfOld(),
                        Ui.table(COLUMNS, names, name -> name, cells, isKnown ? none : "Not known yet."))
                .withClass("numbers");
    }

    private static List<DomContent> pendingCells(Map<String, String> filter, String name, Counts pending) {
        List<DomContent> cells = new ArrayList<>();
        for (RowState state : RowState.PENDING) {
            String address = address("commands", filter, Map.of("state", state.text()));
            cells.add(pending.cell(name, counts -> counts.counts().count(state), address));
        }
        cells.add(Optional.ofNullable(pending.byName().get(name))
                .filter(counts -> counts.counts().ready() > 0)
                .map(counts -> lateness(counts.lateness()))
                .orElse(text("")));
        return cells;
    }

    private static DomContent lateness(Duration wait) {
        return wait.compareTo(FlowReport.MAX_AGE) > 0
                ? Ui.badge(Tone.WARN, Ui.duration(wait))
                : text(Ui.duration(wait));
    }

    private static List<DomContent> finishedCells(Map<String, String> filter, String name, Counts finished) {
        String dead = address("dead-letters", filter, Map.of("channel", Topics.COMMANDS));
        String completed = address("rows", filter, Map.of("kind", "commands", "status", "completed"));
        return List.of(
                finished.cell(name, counts -> counts.counts().count(Status.DEAD), dead),
                finished.cell(name, counts -> counts.counts().count(Status.COMPLETED), completed));
    }

    private static String address(String path, Map<String, String> filter, Map<String, String> further) {
        Map<String, String> parameters = new HashMap<>(filter);
        parameters.putAll(further);
        return Ui.address(path, parameters);
    }

    /** @param scan empty until the table has been read */
    private record Counts(Optional<Scan<NameCounts>> scan, Map<String, NameCounts> byName) {

        static Counts of(Optional<Scan<NameCounts>> scan) {
            return new Counts(
                    scan,
                    scan.stream()
                            .flatMap(found -> found.items().stream())
                            .collect(Collectors.toMap(NameCounts::name, item -> item)));
        }

        /** An incomplete scan gives a lower bound, and never a zero. */
        DomContent cell(String name, Function<NameCounts, Long> column, String address) {
            boolean isExact = scan.filter(Scan::isComplete).isPresent();
            long count = Optional.ofNullable(byName.get(name)).map(column).orElse(0L);
            if (count == 0) {
                return isExact ? span("0").withClass("zero") : span("?").withClass("muted");
            }
            return a(Ui.number(count) + (isExact ? "" : "+")).withHref(address);
        }
    }
}
