package io.tailrace.cli;

import io.tailrace.cli.Output.Row;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.operations.deadletter.Selection;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Dead letters that are named one by one or selected by time, and who does something to them. */
final class NamedLetters {

    @Parameters(
            paramLabel = "<row id>",
            arity = "0..*",
            description = "Row ids; letter ids where several rows share an id. Optional with --since or --until.")
    private List<String> rowIds = List.of();

    @Mixin
    private final WindowOptions times = new WindowOptions();

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    @Option(names = "--dry-run", description = "Say what would be done; nothing at all is written.")
    private boolean dryRun;

    @Option(
            names = "--by",
            paramLabel = "<name>",
            description = "Who does it, to be kept (default: the user of this process).")
    private String by = System.getProperty("user.name", "");

    @Option(names = "--why", paramLabel = "<text>", description = "Why, to be kept.")
    private String why = "";

    /** Refuses a command line that selects nothing, before any server is contacted. */
    void check() {
        if (times.window(spec).equals(TimeWindow.ALWAYS) && rowIds.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "say which dead letters: '<row id>', --since or --until");
        }
    }

    /** What is done to those of one {@code x} that are selected. */
    interface Act {
        Replay.Report to(String x, Selection selected, Replay.Order order);
    }

    /**
     * Does it, and lists what came of it, also of what was done before something failed.
     *
     * @param limitedTo sources
     * @param nothing what is said when there was no such letter
     */
    int each(TailraceConfig config, Set<String> limitedTo, Output output, String nothing, Act act) {
        Selection selected = Selection.ofRows(new LinkedHashSet<>(rowIds))
                .ofSources(limitedTo)
                .failedIn(times.window(spec));
        Replay.Order order = new Replay.Order(UUID.randomUUID().toString(), by, dryRun).because(why);
        Set<String> missing = new LinkedHashSet<>(rowIds);
        List<Row> rows = new ArrayList<>();
        int exit = Exit.DONE;
        try {
            for (String x : DeadLetterSelection.everyX(config)) {
                Replay.Report report = act.to(x, selected, order);
                report.rows().forEach(row -> {
                    missing.remove(row.letter().rowId());
                    missing.remove(row.letter().letterId());
                    rows.add(ReplayOutput.row(row));
                });
                exit = Math.max(exit, ReplayOutput.tell(output, x, report));
            }
        } catch (RuntimeException failed) {
            ReplayOutput.listDone(output, rows);
            throw failed;
        }
        output.list(rows, nothing);
        for (String rowId : missing) {
            output.err().println("no dead letter of row " + rowId + " was looked at");
            exit = Exit.FAILED;
        }
        return exit;
    }
}
