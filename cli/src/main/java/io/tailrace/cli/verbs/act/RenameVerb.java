package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.rename.PatternMover;
import io.tailrace.operations.rename.SubscriptionRenamer;
import java.time.Clock;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The verb {@code subscriptions rename}. */
@Command(
        name = "rename",
        description = {
            "Let a subscription continue under another name, with its waiting events, dead letters and pauses.",
            "With --pattern, move only that pattern and its unfinished events, for a handler that changes its subscription.",
            "Stop the executors of both names first, and start the new release afterwards. Safe to interrupt and repeat."
        },
        footer = {
            "  tailrace subscriptions rename billing invoicing --dry-run",
            "  tailrace subscriptions rename billing invoicing",
            "  tailrace subscriptions rename billing mail --pattern sales.order-placed"
        })
@SuppressWarnings("NullAway.Init") // by picocli
final class RenameVerb extends Verb.WithOutput {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Parameters(
            index = "0",
            paramLabel = "<old>",
            converter = NameConverter.class,
            description = "The name under which the subscription has run.")
    private String from;

    @Parameters(
            index = "1",
            paramLabel = "<new>",
            converter = NameConverter.class,
            description = "A name that no subscription has had. With --pattern, it may exist.")
    private String to;

    @Option(
            names = "--pattern",
            paramLabel = "<pattern>",
            converter = NameConverter.class,
            description = "Move only this event pattern. Both subscriptions go on.")
    private @Nullable String pattern;

    @Option(names = "--dry-run", description = "Check and count; nothing is written.")
    private boolean dryRun;

    @Mixin
    private final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

    @Override
    public Integer call() {
        return pattern == null ? rename() : move(pattern);
    }

    private int move(String moved) {
        TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA, ServerProbe.POSTGRES);
        refuseCopy(loadedConfig);
        PatternMover.Result result;
        String outcome;
        try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
            result =
                    new PatternMover(loadedConfig, from, to, moved, Clock.systemUTC()).move(operator.toRequest(dryRun));
            outcome = result.wasDone() ? "already-moved" : dryRun ? "would-move" : "moved";
            log.complete(outcome);
        }
        output.printRow(new OutputRow()
                .with("subscription", to)
                .with("formerName", from)
                .with("pattern", moved)
                .with("deliveries", result.unfinished())
                .with("outcome", outcome));
        err().println("the pattern's unread events go along too, and are not counted here");
        err().println(
                        dryRun || result.wasDone()
                                ? "nothing was written"
                                : "start the release that has the handler in " + to);
        return ExitCodes.OK;
    }

    private int rename() {
        TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.KAFKA, ServerProbe.POSTGRES);
        refuseCopy(loadedConfig);
        SubscriptionRenamer.Result result;
        String outcome;
        try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
            result = new SubscriptionRenamer(loadedConfig, from, to, Clock.systemUTC(), err()::println)
                    .rename(operator.toRequest(dryRun));
            outcome = result.wasDone() ? "already-renamed" : dryRun ? "would-rename" : "renamed";
            log.complete(outcome);
        }
        output.printRow(new OutputRow()
                .with("subscription", to)
                .with("formerName", from)
                .with("pending", result.pending())
                .with("dead", result.dead())
                .with("pauses", result.pauses())
                .with("topicsLeft", result.topicsLeft())
                .with("outcome", outcome));
        err().println(
                        dryRun || result.wasDone()
                                ? "nothing was written"
                                : "start the executors with the name %s, and never again with %s".formatted(to, from));
        return ExitCodes.OK;
    }
}
