package io.tailrace.cli.verbs.inspect;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.operations.OperatorLog;
import io.tailrace.operations.OperatorLog.Entry;
import io.tailrace.operations.TimeWindow;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code log} verb, which lists the actions of operators. */
@Command(
        name = "log",
        description = {
            "List the audit log of operators' actions, newest first.",
            "Covers the console and the command line.",
            "Omits `db` verbs, direct SQL, and actions taken while Kafka was unreachable."
        },
        footer = "  tailrace log --since 1d --text discard")
public final class LogVerb extends Verb.WithOutput {

    private static final Table<Entry> TABLE = new Table<Entry>()
            .whole("when", Entry::at)
            .name("by", Entry::who)
            .whole("action", Entry::action)
            .name("result", Entry::result)
            .note("target", Entry::target)
            .note("why", Entry::why);

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final TimeWindowOptions windowOptions = new TimeWindowOptions();

    @Option(
            names = "--text",
            paramLabel = "<text>",
            converter = NameConverter.class,
            description = "Only entries with this text. Ignores case.")
    private String text = "";

    @Option(
            names = "--limit",
            paramLabel = "<n>",
            description = "Maximum number of entries (default: 100). The newest " + OperatorLog.MAX_ENTRIES
                    + " are searched.")
    private int limit = 100;

    @Mixin
    final WatchOption watch = new WatchOption();

    @Override
    public Integer call() {
        if (limit < 1) {
            throw new UsageError("--limit must be 1 or more");
        }
        TimeWindow window = windowOptions.window();
        List<Entry> entries = new OperatorLog(config.readAndProbe(ServerProbe.KAFKA))
                .latest().stream().filter(entry -> entry.matches(window, text)).toList();
        output.printList(entries.stream().limit(limit).toList(), LogVerb::json, TABLE, "no actions");
        if (entries.size() > limit) {
            output.printSummary("Only the newest " + limit + " are listed; --limit lists more.");
        }
        return ExitCodes.OK;
    }

    private static OutputRow json(Entry entry) {
        return new OutputRow()
                .with("at", entry.at())
                .with("by", entry.who())
                .with("action", entry.action())
                .with("target", entry.target())
                .with("result", entry.result())
                .with("why", entry.why());
    }
}
