package io.tailrace.cli;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.subscription.Rerun;
import io.tailrace.operations.subscription.Rerun.Outcome;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code subscriptions rerun}: handles a window of past events again. */
@Command(
        name = "rerun",
        description = {
            "Let one subscription handle the events again that were committed in a window, each key in order.",
            "May be interrupted and repeated: an event is handled again only once in a round."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Examples:",
            "  tailrace subscriptions rerun billing --since 2030-01-01 --until 2030-01-02 --dry-run",
            "  tailrace subscriptions rerun billing --since 36h"
        })
final class SubscriptionsRerunVerb implements Callable<Integer> {

    @Mixin
    private final OneSourceOption config = new OneSourceOption();

    @Mixin
    private final Output output = new Output();

    @Mixin
    private final WindowOptions times = new WindowOptions();

    @Parameters(paramLabel = "<subscription>", description = "The subscription, as the configuration names it.")
    @SuppressWarnings("NullAway.Init") // by picocli
    private String name;

    @Option(
            names = "--round",
            paramLabel = "<n>",
            description = "Raise it to include events that were rerun before (default: 1).")
    private int round = 1;

    @Option(names = "--dry-run", description = "Count the events; nothing is written.")
    private boolean dryRun;

    @Spec
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    @Override
    public Integer call() {
        TimeWindow window = times.window(spec);
        if (window.since().equals(Instant.MIN)) {
            throw new ParameterException(spec.commandLine(), "say where the window begins with --since");
        }
        if (round < 1) {
            throw new ParameterException(spec.commandLine(), "--round must be 1 or more");
        }
        TailraceConfig read = config.readReaching(Server.KAFKA, Server.POSTGRES);
        Map<Outcome, Long> counts = new Rerun(read, name).run(window, round, dryRun);
        output.one(new Output.Row()
                .with("subscription", name)
                .with("since", window.since().toString())
                .with("round", round)
                .with("dryRun", dryRun)
                .with("rerun", counts.getOrDefault(Outcome.RERUN, 0L))
                .with("underWay", counts.getOrDefault(Outcome.UNDER_WAY, 0L))
                .with("alreadyRerun", counts.getOrDefault(Outcome.ALREADY_RERUN, 0L))
                .with("notCompleted", counts.getOrDefault(Outcome.NOT_COMPLETED, 0L))
                .with("notInInbox", counts.getOrDefault(Outcome.NOT_IN_INBOX, 0L))
                .with("notRetained", counts.getOrDefault(Outcome.NOT_RETAINED, 0L)));
        warnIfOlder(window, "topics.raw-retention", read.topics().rawRetention());
        warnIfOlder(window, "the inbox's retention", read.retention().inbox());
        if (counts.containsKey(Outcome.NOT_RETAINED)) {
            output.err()
                    .println(
                            "notRetained: the raw topic lacks these events or their payloads; they are not handled again");
        }
        if (counts.containsKey(Outcome.ALREADY_RERUN)) {
            output.err().println("alreadyRerun: to handle these events once more, raise --round");
        }
        output.err()
                .println(
                        dryRun
                                ? "nothing was written"
                                : "repeat with --dry-run to see how many events are still under way");
        return Exit.DONE;
    }

    private void warnIfOlder(TimeWindow window, String what, Duration kept) {
        Instant oldest = Clock.systemUTC().instant().minus(kept);
        if (!kept.isZero() && window.since().isBefore(oldest)) {
            output.err()
                    .println("%s reaches back to %s: earlier events may be gone, and missing from the counts"
                            .formatted(what, oldest));
        }
    }
}
