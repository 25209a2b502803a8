package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.rename.PatternEnder;
import io.tailrace.operations.subscription.SubscriptionCleaner;
import io.tailrace.operations.subscription.SubscriptionRerun;
import io.tailrace.operations.subscription.SubscriptionRerun.Outcome;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code subscriptions} verbs, which pause, resume, rerun, rename and remove event subscriptions. */
@Command(
        name = "subscriptions",
        description = "Pause, resume, rerun, rename and forget subscriptions, and seek in received topics.",
        subcommands = {
            SubscriptionsVerbs.ForgetVerb.class,
            PauseVerbs.ListPausedEvents.class,
            PauseVerbs.PauseEvents.class,
            RenameVerb.class,
            SubscriptionsVerbs.RerunVerb.class,
            PauseVerbs.ResumeEvents.class,
            SeekVerb.class
        })
@SuppressWarnings("NullAway.Init") // by picocli
public final class SubscriptionsVerbs extends Verb.Group {

    @Command(
            name = "forget",
            description = {
                "Delete the waiting events, dead letters and pauses of a subscription that is no longer configured.",
                "These events are never handled. Restart all executors and routers without the subscription first.",
                "With --pattern, end only that pattern and give up its unhandled events, once its handler is gone for good."
            },
            footer = {
                "  tailrace subscriptions forget billing --dry-run",
                "  tailrace subscriptions forget billing --why 'replaced by invoicing'",
                "  tailrace subscriptions forget billing --pattern sales.order-placed --why 'handler removed'"
            })
    static final class ForgetVerb extends Verb.WithOutput {

        @Mixin
        private final ConfigOption config = new ConfigOption();

        @Parameters(
                paramLabel = "<subscription>",
                converter = NameConverter.class,
                description = "The name of the subscription.")
        private String name;

        @Option(
                names = "--pattern",
                paramLabel = "<pattern>",
                converter = NameConverter.class,
                description = "End only this event pattern. The subscription goes on.")
        private @Nullable String pattern;

        @Option(names = "--dry-run", description = "Count what would be deleted; nothing is written.")
        private boolean dryRun;

        @Mixin
        private final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        @Override
        public Integer call() {
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.KAFKA, ServerProbe.POSTGRES);
            refuseCopy(loadedConfig);
            return pattern == null ? forget(loadedConfig) : end(loadedConfig, pattern);
        }

        private int end(TailraceConfig loadedConfig, String ended) {
            PatternEnder.Result result;
            try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
                result = new PatternEnder(loadedConfig, name, ended).end(operator.toRequest(dryRun));
                log.complete("forgotten");
            }
            output.printRow(new OutputRow()
                    .with("subscription", name)
                    .with("patterns", result.patterns())
                    .with("deliveries", result.givenUp())
                    .with("outcome", dryRun ? "would-forget" : "forgotten"));
            err().println("the pattern's unread events are given up too, and are not counted here");
            err().println(dryRun ? "nothing was written" : "an executor that starts with the pattern opens it again");
            return ExitCodes.OK;
        }

        private int forget(TailraceConfig loadedConfig) {
            SubscriptionCleaner.RemainingState found;
            try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
                found = new SubscriptionCleaner(loadedConfig, name).forget(operator.toRequest(dryRun));
                log.complete("forgotten");
            }
            output.printRowWithNames(
                    new OutputRow()
                            .with("subscription", name)
                            .with("deliveries", found.deliveries())
                            .with("pauses", found.pauses())
                            .with("deadLetters", found.deadLetters())
                            .with("topicsLeft", found.topics())
                            .with("outcome", dryRun ? "would-forget" : "forgotten"),
                    "Unhandled events",
                    found.names());
            err().println("its unread events are given up too, and are not counted here; tailrace status shows those");
            err().println(
                            dryRun
                                    ? "nothing was written"
                                    : "routers delete its waiting events and log that for each partition");
            return ExitCodes.OK;
        }
    }

    @Command(
            name = "rerun",
            description = {
                "Make a subscription handle the events of a time window again, in order within each key.",
                "Safe to interrupt and repeat: each event is rerun once per round. Returns when the events are sent."
            },
            footer = {
                "  tailrace subscriptions rerun billing --since 2030-01-01 --until 2030-01-02 --dry-run",
                "  tailrace subscriptions rerun billing --since 36h",
                "",
                "--since and --until refer to the commit time. The result counts events:",
                "  rerun          sent again",
                "  under way      still pending in this round",
                "  already rerun  finished in this round",
                "  not completed  waiting, dead or discarded",
                "  not in inbox   never handled, or expired from the inbox",
                "  not retained   missing from the raw topic"
            })
    static final class RerunVerb extends Verb.OnOneSource {

        @Mixin
        private final TimeWindowOptions windowOptions = new TimeWindowOptions();

        @Parameters(
                paramLabel = "<subscription>",
                converter = NameConverter.class,
                description = "The name of a subscription.")
        private String name;

        @Option(
                names = "--round",
                paramLabel = "<n>",
                description =
                        "The number of this rerun. Increase it to include events that were already rerun (default: 1).")
        private int round = 1;

        @Mixin
        final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        @Option(names = "--dry-run", description = "Count the events; nothing is written.")
        private boolean dryRun;

        @Override
        public Integer call() {
            TimeWindow window = windowOptions.window();
            if (window.since().equals(Instant.MIN)) {
                throw new UsageError("specify the start of the window with --since");
            }
            if (round < 1) {
                throw new UsageError("--round must be 1 or more");
            }
            TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA, ServerProbe.POSTGRES);
            refuseCopy(loadedConfig);
            Map<Outcome, Long> counts;
            try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
                counts = new SubscriptionRerun(loadedConfig, name).run(window, round, dryRun);
                log.complete(counts.getOrDefault(Outcome.RERUN, 0L) + " rerun");
            }
            output.printRow(new ResultPrinter.OutputRow()
                    .with("subscription", name)
                    .with("since", window.since())
                    .with("round", round)
                    .with("dryRun", dryRun)
                    .with("rerun", counts.getOrDefault(Outcome.RERUN, 0L))
                    .with("underWay", counts.getOrDefault(Outcome.UNDER_WAY, 0L))
                    .with("alreadyRerun", counts.getOrDefault(Outcome.ALREADY_RERUN, 0L))
                    .with("notCompleted", counts.getOrDefault(Outcome.NOT_COMPLETED, 0L))
                    .with("notInInbox", counts.getOrDefault(Outcome.NOT_IN_INBOX, 0L))
                    .with("notRetained", counts.getOrDefault(Outcome.NOT_RETAINED, 0L)));
            warnIfBeyondRetention(
                    window, "topics.raw-retention", loadedConfig.topics().rawRetention());
            warnIfBeyondRetention(
                    window, "the inbox's retention", loadedConfig.retention().inbox());
            warnIfBeforeHorizon(loadedConfig, window.since());
            if (counts.containsKey(Outcome.NOT_RETAINED)) {
                err().println(
                                "not retained: the raw topic lacks these events or their payloads, or their corrections were scrubbed; they are not handled again");
            }
            if (counts.containsKey(Outcome.ALREADY_RERUN)) {
                err().println("already rerun: to handle these events once more, raise --round");
            }
            err().println(
                            dryRun
                                    ? "nothing was written"
                                    : "repeat with --dry-run to see how many events are still under way");
            return ExitCodes.OK;
        }

        private void warnIfBeyondRetention(TimeWindow window, String setting, Duration retention) {
            Instant oldest = Clock.systemUTC().instant().minus(retention);
            if (!retention.isZero() && window.since().isBefore(oldest)) {
                err().println("%s reaches back to %s: earlier events may be gone, and missing from the counts"
                        .formatted(setting, oldest));
            }
        }
    }
}
