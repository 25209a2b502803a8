package io.tailrace.cli.verbs;

import io.tailrace.cli.config.Server;
import io.tailrace.cli.config.SomeSourcesOption;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Output.Row;
import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetters;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.operations.deadletter.Replay.Ending;
import io.tailrace.operations.deadletter.Replay.Outcome;
import io.tailrace.operations.deadletter.Selection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code dlq}: what is parked, why, and the way back. */
@Command(
        name = "dlq",
        description = "Dead letters: what is parked, why, and the way back.",
        subcommands = {
            DlqListVerb.class,
            DlqShowVerb.class,
            DlqVerbs.ReplayVerb.class,
            DlqVerbs.SkipVerb.class,
            DlqVerbs.DiscardVerb.class
        })
public final class DlqVerbs extends Verb.Group {

    @Command(
            name = "replay",
            description = {
                "Bring dead letters back, rows of a key in order, each with a full new budget.",
                "May be interrupted and run again: no row is replayed twice. Mend the cause first."
            },
            footer = {
                "  tailrace dlq replay --reason no-route --dry-run",
                "  tailrace dlq replay --channel commands --name billing.charge-card",
                "  tailrace dlq replay --channel billing --reason retries-exhausted",
                "  tailrace dlq replay --all",
                "",
                "\"replayed\" says that the row is on its way again. How it ends is seen at its destination, in `tailrace commands show`,",
                "or here again if it fails anew. \"cleared\" says that nothing is left to run: the command is gone, completed or cancelled, and",
                "only its letter was taken away. \"newer\" is how many newer rows of the key were delivered meanwhile; with a plus, at least so many."
            })
    static final class ReplayVerb extends ChangeVerb {

        @Mixin
        private final DeadLetterSelection selection = new DeadLetterSelection();

        @Option(names = "--all", description = "Every dead letter: must be said when nothing else is.")
        private boolean all;

        @Option(
                names = "--strict",
                description =
                        "Leave a row where it is if newer rows of its key were delivered, or commands of it done, meanwhile.")
        private boolean strict;

        @Mixin
        private final OperatorOptions operator = new OperatorOptions();

        @Override
        public Integer call() {
            Selection asked = selection.selection();
            if (selection.isEverything() && !all && !dryRun) {
                throw new UsageError(
                        "say which dead letters (--id, --reason, --name, --key, --since, --until, --limit), or --all");
            }
            TailraceConfig read = selection.mayBeOfCommands()
                    ? config.readReaching(Server.KAFKA, Server.POSTGRES)
                    : config.readReaching(Server.KAFKA);
            List<String> of = selection.of(read);
            Selection selected = asked.ofSources(config.limitedTo(read));
            DeadLetters deadLetters = new DeadLetters(read);
            Replay.Order order = new Replay.Order(UUID.randomUUID().toString(), operator.by, dryRun, strict);
            return onChannels(of, "no dead letters to replay", channel -> deadLetters.replay(channel, selected, order));
        }
    }

    @Command(
            name = "skip",
            description = {
                "Let keys go on that stop at a dead letter (on-dead-letter: halt-key): the newer rows are delivered or run, in order.",
                "The dead letter stays. It can be replayed later, and then comes behind what has gone on; or be discarded."
            },
            footer = {
                "  tailrace dlq skip 0190b7a0-0000-7000-8000-000000000001 --dry-run",
                "  tailrace dlq skip 0190b7a0-0000-7000-8000-000000000001 --why 'booked by hand'",
                "",
                "`tailrace dlq list` shows in the column \"halts\" how many rows wait behind a dead letter at which a key stops.",
                "\"skipped\" says of a command that its table lets the key go on; of an event of a subscription that its table does and the",
                "router was told; of any other event that the router was told. If the row is no more the head of its key by then, the",
                "router does nothing, and its log says so. The operations topic keeps who did it and why."
            })
    static final class SkipVerb extends NamedLetters {

        @Override
        public Integer call() {
            check();
            // Of events only the router is told; the database of any other is reached when it is needed.
            TailraceConfig read = config.readReaching(Server.KAFKA);
            return each(read, "no keys to let go on", new DeadLetters(read)::skip);
        }
    }

    @Command(
            name = "discard",
            description = {
                "Take dead letters away for good, such as those of rows that were inserted anew.",
                "A key that stops at one (on-dead-letter: halt-key) goes on, unless it stops at another one before it. The row of a command that",
                "is dead is cancelled first: nothing can requeue it any more. The operations topic keeps who did it and why."
            },
            footer = {
                "  tailrace dlq discard 0190b7a0-0000-7000-8000-000000000001 --dry-run",
                "  tailrace dlq discard 0190b7a0-0000-7000-8000-000000000001 --why 'inserted anew'"
            })
    static final class DiscardVerb extends NamedLetters {

        @Override
        public Integer call() {
            check();
            TailraceConfig read = config.readReaching(Server.KAFKA, Server.POSTGRES);
            return each(read, "no dead letters to discard", new DeadLetters(read)::discard);
        }
    }

    /** A verb for dead letters that are named one by one or selected by time. */
    abstract static class NamedLetters extends ChangeVerb {

        @Parameters(
                paramLabel = "<row id>",
                arity = "0..*",
                description = "Row ids; letter ids where several rows share an id. Optional with --since or --until.")
        private List<String> rowIds = List.of();

        @Mixin
        private final WindowOptions times = new WindowOptions();

        @Mixin
        private final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        /** Refuses a command line that selects nothing, before any server is contacted. */
        void check() {
            if (times.window().equals(TimeWindow.ALWAYS) && rowIds.isEmpty()) {
                throw new UsageError("say which dead letters: '<row id>', --since or --until");
            }
        }

        /** What is done to those of one {@code x} that are selected. */
        interface Act {
            Replay.Report to(String x, Selection selected, Replay.Order order);
        }

        /**
         * Does it, and lists what came of it, also of what was done before something failed.
         *
         * @param nothing what is said when there was no such letter
         */
        int each(TailraceConfig read, String nothing, Act act) {
            Selection selected = Selection.ofRows(new LinkedHashSet<>(rowIds))
                    .ofSources(config.limitedTo(read))
                    .failedIn(times.window());
            Replay.Order order = operator.order(dryRun);
            Set<String> missing = new LinkedHashSet<>(rowIds);
            int exit = onChannels(DeadLetterSelection.everyX(read), nothing, channel -> {
                Replay.Report report = act.to(channel, selected, order);
                report.rows().forEach(row -> {
                    missing.remove(row.letter().rowId());
                    missing.remove(row.letter().letterId());
                });
                return report;
            });
            for (String rowId : missing) {
                err().println("no dead letter of row " + rowId + " was looked at");
                exit = Exit.FAILED;
            }
            return exit;
        }
    }

    /** A verb that changes dead letters and lists the outcome of each. */
    abstract static class ChangeVerb extends Verb.WithOutput {

        @Mixin
        final SomeSourcesOption config = new SomeSourcesOption();

        @Option(names = "--dry-run", description = "Say what would be done; nothing at all is written.")
        boolean dryRun;

        /** Runs the action on each channel. If it throws, the outcomes of earlier channels are still listed. */
        final int onChannels(List<String> channels, String nothing, Function<String, Replay.Report> action) {
            List<Row> rows = new ArrayList<>();
            int exit = Exit.DONE;
            try {
                for (String channel : channels) {
                    Replay.Report report = action.apply(channel);
                    report.rows().forEach(row -> rows.add(row(row)));
                    exit = Math.max(exit, tell(channel, report));
                }
            } catch (RuntimeException failed) {
                if (!rows.isEmpty()) {
                    output.list(rows, "");
                }
                throw failed;
            }
            output.list(rows, nothing);
            return exit;
        }

        private int tell(String x, Replay.Report report) {
            if (report.ending() == Ending.FENCED) {
                err().println(
                                ("Another operator took over the dead letters of %s: %d rows were done here, the other %d are"
                                                + " theirs now. Nothing is done twice.")
                                        .formatted(x, report.rows().size(), report.remaining()));
                return Exit.FAILED;
            }
            if (report.ending() == Ending.FAILED) {
                err().println(
                                ("%s: %s, as below; then it failed: %s. Of the other %d nothing is known to be done. Run it again: no"
                                                + " row is done twice.")
                                        .formatted(x, counts(report), report.because(), report.remaining()));
                return Exit.FAILED;
            }
            if (!report.rows().isEmpty()) {
                err().println("%s: %s".formatted(x, counts(report))
                        + (report.order().dryRun() ? "; nothing was written" : ""));
            }
            return report.isDone() ? Exit.DONE : Exit.FAILED;
        }

        private static String counts(Replay.Report report) {
            return Arrays.stream(Outcome.values())
                    .filter(outcome -> report.count(outcome) > 0)
                    .map(outcome -> report.count(outcome) + " " + outcome.text())
                    .collect(Collectors.joining(", "));
        }

        static Row row(Replay.Row replayed) {
            return new Row()
                    .with("of", replayed.letter().x())
                    .with("id", replayed.letter().rowId())
                    .with("name", replayed.letter().name())
                    .with("key", replayed.letter().orderingKey())
                    .with("reason", replayed.letter().reason())
                    .with("newer", replayed.newer().map(Replay.Newer::text))
                    .with("outcome", replayed.text());
        }
    }
}
