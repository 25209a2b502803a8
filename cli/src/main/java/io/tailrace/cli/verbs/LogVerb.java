package io.tailrace.cli.verbs;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.operations.OperatorLog;
import io.tailrace.operations.TimeWindow;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code log} verb, which lists the actions of operators. */
@Command(
        name = "log",
        description = {
            "List who did what in the console or on the command line, newest first.",
            "Omits `db` verbs, direct SQL, and actions taken while Kafka was unreachable."
        },
        footer = "  tailrace log --since 1d --text discard")
public final class LogVerb extends Verb.WithOutput {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final TimeWindowOptions windowOptions = new TimeWindowOptions();

    @Option(names = "--text", paramLabel = "<text>", description = "Only entries with this text, in any case.")
    private String text = "";

    @Option(
            names = "--limit",
            paramLabel = "<n>",
            description = "Maximum number of entries (default: 100). The newest " + OperatorLog.MAX_ENTRIES
                    + " are searched.")
    private int limit = 100;

    @Override
    public Integer call() {
        if (limit < 1) {
            throw new UsageError("--limit must be 1 or more");
        }
        TimeWindow window = windowOptions.window();
        List<OutputRow> rows = new OperatorLog(config.readAndProbe(ServerProbe.KAFKA))
                .latest().stream()
                        .filter(entry -> entry.matches(window, text))
                        .limit(limit)
                        .map(entry -> new OutputRow()
                                .with("at", entry.at().toString())
                                .with("by", entry.who())
                                .with("action", entry.action())
                                .with("target", entry.target())
                                .with("result", entry.result())
                                .with("why", entry.why()))
                        .toList();
        output.printList(rows, "no actions");
        return ExitCodes.OK;
    }
}
