package io.tailrace.cli;

import io.tailrace.cli.Output.Row;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.operations.subscription.RemovedSubscription;
import java.util.UUID;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code subscriptions forget}: deletes the state of a subscription that was removed. */
@Command(
        name = "forget",
        description = {
            "Delete what is left of a subscription that is no longer configured: waiting events, dead letters and pauses.",
            "These events are never handled. Restart all executors and routers without the subscription first."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Examples:",
            "  tailrace subscriptions forget billing --dry-run",
            "  tailrace subscriptions forget billing --why 'replaced by invoicing'"
        })
final class SubscriptionsForgetVerb implements Callable<Integer> {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final Output output = new Output();

    @Parameters(paramLabel = "<subscription>", description = "The name that the subscription had.")
    @SuppressWarnings("NullAway.Init") // by picocli
    private String name;

    @Option(names = "--dry-run", description = "Count what would be deleted; nothing is written.")
    private boolean dryRun;

    @Option(
            names = "--by",
            paramLabel = "<name>",
            description = "Who does it, to be kept (default: the user of this process).")
    private String by = System.getProperty("user.name", "");

    @Option(names = "--why", paramLabel = "<text>", description = "Why, to be kept.")
    private String why = "";

    @Override
    public Integer call() {
        RemovedSubscription.Found found = new RemovedSubscription(
                        config.readReaching(Server.KAFKA, Server.POSTGRES), name)
                .forget(new Replay.Order(UUID.randomUUID().toString(), by, dryRun).because(why));
        output.one(new Row()
                .with("subscription", name)
                .with("deliveries", found.deliveries())
                .with("pauses", found.pauses())
                .with("deadLetters", found.deadLetters())
                .with("topicsLeft", found.topics())
                .with("outcome", dryRun ? "would-forget" : "forgotten"));
        output.err()
                .println(
                        dryRun
                                ? "nothing was written"
                                : "routers delete its waiting events and log 'Subscription forgotten' for each partition");
        return Exit.DONE;
    }
}
