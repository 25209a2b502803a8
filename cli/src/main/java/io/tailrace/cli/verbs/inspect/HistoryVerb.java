package io.tailrace.cli.verbs.inspect;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.history.History;
import io.tailrace.operations.history.HistoryReader;
import java.time.Clock;
import java.time.ZoneId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code history} verb, which tells what happened in a span of time. */
@Command(
        name = "history",
        description = {
            "Show past row counts, failures and incidents.",
            "Covers the last 24 hours unless you choose a time, and at most 8 days. Exits with 1 if nothing was recorded."
        },
        footer = {"  tailrace history --since 8h", "  tailrace history --since 7d --name billing.charge"})
public final class HistoryVerb extends Verb.WithOutput {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final TimeWindowOptions windowOptions = new TimeWindowOptions();

    @Mixin
    final WatchOption watch = new WatchOption();

    @Option(
            names = "--name",
            paramLabel = "<name>",
            converter = NameConverter.class,
            description = "Only the rows with exactly this name.")
    private @Nullable String name;

    @Override
    public Integer call() {
        Clock clock = Clock.system(ZoneId.systemDefault());
        TimeWindow window = windowOptions.window();
        if (!window.since().isBefore(clock.instant())) {
            throw new UsageError("--since must be in the past");
        }
        History history = new HistoryReader(config.readAndProbe(ServerProbe.KAFKA), clock)
                .read(window, Optional.ofNullable(name));
        if (output.isJson()) {
            output.printJson(HistoryJson.of(history));
        } else if (!history.isEmpty()) {
            new HistoryPrinter(output, history, clock.getZone()).print();
        }
        // Not wrapped, because it may end in a command to copy.
        history.problem().ifPresent(err()::println);
        return history.isEmpty() ? ExitCodes.FAILED : ExitCodes.OK;
    }
}
