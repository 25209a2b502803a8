package io.tailrace.cli.verbs.setup;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.topics.Growth;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.Plural;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.topic.TopicDefaults;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code topics grow} verb, which raises the partition count of a stopped installation. */
@Command(
        name = "grow",
        description = {
            "Raise the partition count of Tailrace's own topics. Waiting, scheduled and dead rows keep their order.",
            "First stop the engines, let the routers catch up, and stop all other parts. Applications may go on inserting.",
            "Safe to interrupt and repeat. The parts refuse to start until this verb has finished."
        },
        footer = {
            "  tailrace topics grow --to 12 --dry-run    count the new partitions, and list what is in the way",
            "  tailrace topics grow --to 12",
            "",
            "The configuration must have all sources of the namespace. Destinations and the subscriptions' stream keep their partitions."
        })
final class GrowVerb extends Verb.WithOutput {

    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Option(
            names = "--to",
            required = true,
            paramLabel = "<count>",
            description = "The new count, which must be a multiple of the current count.")
    private int to;

    @Option(names = "--dry-run", description = "Change nothing. Safe to use while the parts run.")
    private boolean dryRun;

    @Mixin
    final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

    @Override
    public Integer call() throws SQLException {
        TailraceConfig stated = config.readAndProbe(ServerProbe.KAFKA, ServerProbe.POSTGRES);
        UsageError.ifInvalid(() -> stated.topics().withPartitions(to));
        refuseCopy(stated);
        Shared<SharedKafka> clients = SharedKafka.hold(stated.kafka());
        try (clients;
                Admin admin = KafkaClients.admin(stated.kafka());
                Growth growth =
                        new Growth(admin, TopicDefaults.fitted(stated), to, Clock.systemUTC(), new Progress())) {
            Growth.Size size = growth.size();
            if (size.from() == to) {
                print(size, "nothing, because the namespace has this count", next(stated));
            } else if (dryRun) {
                List<String> obstacles = growth.obstacles();
                if (!stated.topics().autoCreate()) {
                    err().println(
                                    ("warning: if a tool such as Terraform manages the topics, raise their partitions to %d"
                                                    + " there first. It may replace a topic that has more than it declares, with the loss"
                                                    + " of all records")
                                            .formatted(to));
                }
                print(
                        size,
                        "nothing, this is a dry run",
                        obstacles.isEmpty() ? "run it without --dry-run" : "see below");
                if (!obstacles.isEmpty()) {
                    throw new StartRefused(obstacles);
                }
            } else {
                try (LoggedAction log = new LoggedAction(spec, stated)) {
                    growth.run();
                    String done = "grown from %d to %d partitions".formatted(size.from(), to);
                    log.complete(done);
                    print(size, done, next(stated));
                }
            }
        }
        return ExitCodes.OK;
    }

    private String next(TailraceConfig stated) {
        return stated.stated().omitsTopics("partitions") || stated.topics().partitions() == to
                ? "start the parts"
                : "set topics.partitions to %d in each configuration that states it, and start the parts".formatted(to);
    }

    private void print(Growth.Size size, String done, String next) {
        output.printRow(new OutputRow()
                .with("from", size.from())
                .with("to", size.to())
                .with("topics", size.topics())
                .with("addedPartitions", size.addedPartitions())
                .with("done", done)
                .with("next", next));
    }

    /** Prints each step, and during a long one the records that it has written. */
    private final class Progress implements Growth.Listener {

        private Deadline nextReport = Deadline.after(REPORT_INTERVAL);
        private long written;

        @Override
        public void onStep(String message) {
            err().println(message);
            nextReport = Deadline.after(REPORT_INTERVAL);
            written = 0;
        }

        @Override
        public void onBatch(long records) {
            written += records;
            if (nextReport.isExpired()) {
                err().println("  " + Plural.of(written, "record") + " written");
                nextReport = Deadline.after(REPORT_INTERVAL);
            }
        }
    }
}
