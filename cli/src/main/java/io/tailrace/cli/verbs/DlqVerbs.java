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

/** The {@code dlq} verbs, which list, show, replay, skip and discard dead letters. */
@Command(
        name = "dlq",
        description = "List, show, replay, skip and discard dead letters.",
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
                "Deliver dead letters again, in order within each key, with their attempts reset.",
                "Fix the cause first. Safe to interrupt and repeat: no row is replayed twice. Malformed rows are refused."
            },
            footer = {
                "  tailrace dlq replay --reason no-route --dry-run",
                "  tailrace dlq replay --channel commands --name billing.charge-card",
                "  tailrace dlq replay --channel billing --reason retries-exhausted",
                "  tailrace dlq replay --all",
                "",
                "Outcomes:",
                "  replayed          Sent again. Check the destination, `tailrace commands show` or `tailrace dlq list`.",
                "  cleared           The command is deleted, completed or cancelled. Only its dead letter was removed.",
                "  already-requeued  The command is already pending.",
                "  newer-delivered   --strict kept the dead letter.",
                "",
                "\"newer\" counts the newer rows of the key that were delivered; a plus marks a lower bound.",
                "--since and --until refer to the last failure."
            })
    static final class ReplayVerb extends ChangeVerb {

        @Mixin
        private final DeadLetterSelection selection = new DeadLetterSelection();

        @Option(names = "--all", description = "Replay all dead letters. Required if no filter is given.")
        private boolean all;

        @Option(
                names = "--strict",
                description = "Keep a dead letter if newer rows of its key have been delivered or run.")
        private boolean strict;

        @Mixin
        private final OperatorOptions operator = new OperatorOptions();

        @Override
        public Integer call() {
            Selection asked = selection.selection();
            if (selection.isEverything() && !all && !dryRun) {
                throw new UsageError(
                        "select dead letters with --id, --reason, --name, --key, --since, --until or --limit, or use --all");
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
                "Let stopped keys (on-dead-letter: halt-key) continue past their dead letters. The newer rows follow in order.",
                "The dead letter is kept. It can be discarded, or replayed later, after the newer rows."
            },
            footer = {
                "  tailrace dlq skip 0190b7a0-0000-7000-8000-000000000001 --dry-run",
                "  tailrace dlq skip 0190b7a0-0000-7000-8000-000000000001 --why 'booked by hand'",
                "",
                "Outcomes:",
                "  skipped     The table was updated (commands), the router was notified (events), or both (subscriptions).",
                "              If the row is no longer the head of its key, the router logs and ignores the request.",
                "  not-halted  The row is not the head of a stopped key.",
                "  not-found   The row does not exist, or its source is not configured.",
                "",
                "The \"halts\" column of `tailrace dlq list` shows how many rows wait behind a dead letter.",
                "--since and --until refer to the last failure. --by and --why are recorded in the operations topic."
            })
    static final class SkipVerb extends NamedLetters {

        @Override
        public Integer call() {
            check();
            // Skipping an event needs only Kafka. Other channels connect to their database on demand.
            TailraceConfig read = config.readReaching(Server.KAFKA);
            return each(read, "no dead letters to skip", new DeadLetters(read)::skip);
        }
    }

    @Command(
            name = "discard",
            description = {
                "Delete dead letters permanently.",
                "A stopped key (on-dead-letter: halt-key) continues, unless an earlier dead letter stops it. A dead "
                        + "command is cancelled first and cannot be requeued. A pending command keeps its dead letter.",
                "--since and --until refer to the last failure. --by and --why are recorded in the operations topic."
            },
            footer = {
                "  tailrace dlq discard 0190b7a0-0000-7000-8000-000000000001 --dry-run",
                "  tailrace dlq discard 0190b7a0-0000-7000-8000-000000000001 --why 'inserted again'"
            })
    static final class DiscardVerb extends NamedLetters {

        @Override
        public Integer call() {
            check();
            TailraceConfig read = config.readReaching(Server.KAFKA, Server.POSTGRES);
            return each(read, "no dead letters to discard", new DeadLetters(read)::discard);
        }
    }

    /** Base class of verbs that select dead letters by id or by failure time. */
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
                throw new UsageError("select dead letters with '<row id>', --since or --until");
            }
        }

        /** An action on the selected dead letters of one channel. */
        interface Act {
            Replay.Report to(String x, Selection selected, Replay.Order order);
        }

        /**
         * Applies the action to all channels and prints the outcomes. An id that was not processed makes the verb fail.
         *
         * @param nothing printed if no dead letter matches
         * @return the exit code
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
                err().println("no dead letter of row " + rowId + " was processed");
                exit = Exit.FAILED;
            }
            return exit;
        }
    }

    /** Base class of verbs that change dead letters and print the outcome of each. */
    abstract static class ChangeVerb extends Verb.WithOutput {

        @Mixin
        final SomeSourcesOption config = new SomeSourcesOption();

        @Option(names = "--dry-run", description = "Print the expected outcomes without changing anything.")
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
                                ("Another operator took over the dead letters of %s: %d rows were processed here, and %d are left to that "
                                                + "operator. No row is processed twice.")
                                        .formatted(x, report.rows().size(), report.remaining()));
                return Exit.FAILED;
            }
            if (report.ending() == Ending.FAILED) {
                err().println(
                                ("%s: %s (listed below), then the operation failed: %s. The outcome of the other %d rows is unknown. Run "
                                                + "it again: no row is processed twice.")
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
