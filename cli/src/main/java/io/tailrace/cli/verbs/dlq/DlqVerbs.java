package io.tailrace.cli.verbs.dlq;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.KeyAmbiguity;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.CorrectedReplay;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.replay.Replay.Completion;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code dlq} verbs, which list, show, replay, skip and discard dead letters. */
@Command(
        name = "dlq",
        description = "Inspect the dead letter queue, and replay, skip or discard rows.",
        subcommands = {
            DlqListVerb.class,
            DlqGroupsVerb.class,
            DlqShowVerb.class,
            DlqVerbs.ReplayVerb.class,
            DlqReplaysVerb.class,
            DlqVerbs.SkipVerb.class,
            DlqVerbs.DiscardVerb.class
        })
public final class DlqVerbs extends Verb.Group {

    @Command(
            name = "replay",
            description = {
                "Deliver dead letters again, in order within each key, with their attempts reset.",
                "Fix the cause first. Safe to interrupt and repeat: no row is replayed twice. Invalid rows are refused."
            },
            footer = {
                "  tailrace dlq replay 0190b7a0-0000-7000-8000-000000000001 --why 'address corrected'",
                "  tailrace dlq replay 0190b7a0-0000-7000-8000-000000000001 --payload-file corrected.json",
                "  tailrace dlq replay --since 02:00 --steps",
                "  tailrace dlq replay --reason no-route --dry-run",
                "  tailrace dlq replay --channel commands --name billing.charge-card",
                "  tailrace dlq replay --channel billing --reason retries-exhausted",
                "  tailrace dlq replay --tenant north",
                "  tailrace dlq replay --all",
                "",
                "Outcomes:",
                "  replayed          Sent again. Check the destination, `tailrace commands show <id>` or `tailrace dlq list`.",
                "  cleared           The command is deleted, completed or cancelled. Only its dead letter was removed.",
                "  already-requeued  The command is already pending.",
                "  newer-delivered   --strict kept the dead letter.",
                "",
                "\"newer\" counts the newer rows of the key that were delivered; a plus marks a lower bound.",
                "--since and --until refer to the last failure."
            })
    static final class ReplayVerb extends SelectingVerb {

        @Option(names = "--all", description = "Replay all dead letters. Required if no filter is given.")
        private boolean all;

        @Option(
                names = "--strict",
                description = "Do not replay a dead letter if newer rows of its key have been delivered or run.")
        private boolean strict;

        @Option(
                names = "--steps",
                description = "Replay in steps of 1, 10, 100 and then 500 rows. Wait for each step's results,"
                        + " and halt if a row fails again.")
        private boolean steps;

        @Option(
                names = "--payload-file",
                paramLabel = "<file>",
                description = "Replay one command, or one event in the subscriptions that --channel names, with this"
                        + " file as its payload. No other channel gets it.")
        private @Nullable Path payloadFile;

        @Override
        public Integer call() throws InterruptedException {
            DeadLetterFilter requested = selection.selection(rowIds);
            if (payloadFile != null) {
                return replayCorrected(requested, payloadFile);
            }
            if (rowIds.isEmpty() && selection.isUnfiltered() && !all && !dryRun) {
                throw new UsageError(
                        "select dead letters with '<row id>', --id, --reason, --name, --key, --tenant, --error, --text, --since, --until or --limit, or use --all");
            }
            TailraceConfig loadedConfig = selection.mayIncludeCommands()
                    ? config.readAndDiscover(ServerProbe.KAFKA, ServerProbe.POSTGRES)
                    : config.readAndDiscover(ServerProbe.KAFKA);
            DeadLetterFilter selected = requested.withSources(config.sourceFilter(loadedConfig));
            DeadLetterAdmin deadLetters = new DeadLetterAdmin(loadedConfig);
            DlqChannels channels = new DlqChannels(selection.channels(loadedConfig), deadLetters, err());
            refuseMistypedFilter(deadLetters, channels, selected);
            Replay.OperatorRequest request = newRequest();
            // An --id without a dead letter is no error, so that a script can repeat its replay.
            Set<String> missing = new LinkedHashSet<>(rowIds);
            // The steps know no failed channel, so they get only those that could be read.
            if (!missing.isEmpty() || steps) {
                channels.forEach(channel ->
                        deadLetters.listWithoutPayloads(channel, selected).forEach(letter -> remove(missing, letter)));
            }
            int exitCode = steps
                    ? DlqReplaysVerb.replayInSteps(loadedConfig, channels.remaining(), selected, request, output)
                    : applyToChannels(
                            loadedConfig,
                            channels,
                            "no dead letters to replay",
                            channel -> deadLetters.replay(channel, selected, request));
            return Math.max(Math.max(exitCode, channels.exitCode()), reportMissing(missing));
        }

        private Replay.OperatorRequest newRequest() {
            return new Replay.OperatorRequest(UUID.randomUUID().toString(), operator.by, dryRun, strict, operator.why);
        }

        private int replayCorrected(DeadLetterFilter requested, Path file) {
            if (requested.rowIds().size() != 1 || all || steps) {
                throw new UsageError("--payload-file corrects one row: give one id, and neither --all nor --steps");
            }
            Bytes payload = PayloadFile.read(file);
            TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA, ServerProbe.POSTGRES);
            DeadLetterAdmin deadLetters = new DeadLetterAdmin(loadedConfig);
            List<DeadLetter> letters = new DlqChannels(selection.channels(loadedConfig), deadLetters, err())
                    .findOneRow(
                            deadLetters,
                            requested.withSources(config.sourceFilter(loadedConfig)),
                            selection.namesChannels());
            Replay.OperatorRequest request = newRequest();
            Map<String, CorrectedReplay> replays = new LinkedHashMap<>();
            for (DeadLetter letter : letters) {
                replays.put(letter.channel(), new CorrectedReplay(loadedConfig, letter, request));
                if (letters.size() > 1) {
                    // A refusal in one channel must come before the change of another.
                    var trial = new Replay.OperatorRequest(request.id(), request.operator(), true);
                    new CorrectedReplay(loadedConfig, letter, trial).run(payload);
                }
            }
            return applyToChannels(
                    loadedConfig,
                    new DlqChannels(List.copyOf(replays.keySet()), deadLetters, err()),
                    "",
                    channel -> Objects.requireNonNull(replays.get(channel)).run(payload));
        }
    }

    @Command(
            name = "skip",
            description = {
                "Let stopped keys continue past their dead letters. The newer rows follow in order.",
                "The dead letter is kept. It can be discarded, or replayed later, after the newer rows."
            },
            footer = {
                "  tailrace dlq skip 0190b7a0-0000-7000-8000-000000000001 --dry-run",
                "  tailrace dlq skip 0190b7a0-0000-7000-8000-000000000001 --why 'booked by hand'",
                "",
                "Outcomes:",
                "  skipped      The table was updated (commands), the router was notified (events), or both (subscriptions).",
                "               If the row is no longer the head of its key, the router logs and ignores the request.",
                "  not-stopped  The row is not the head of a stopped key. JSON calls this not-halted.",
                "  not-found    The row does not exist, or its source is not configured.",
                "",
                "The column BEHIND of `tailrace dlq list` shows how many rows wait behind a dead letter.",
                "--since and --until refer to the last failure. --by and --why are recorded in the operations topic."
            })
    static final class SkipVerb extends SelectingVerb {

        @Override
        public Integer call() {
            requireSelection();
            // Skipping an event needs only Kafka. Other channels connect to their database on demand.
            TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA);
            return applyToSelected(loadedConfig, "no dead letters to skip", DeadLetterAdmin::skip);
        }
    }

    @Command(
            name = "discard",
            description = {
                "Delete dead letters permanently.",
                "A stopped key continues, unless an earlier dead letter stops it. A dead "
                        + "command is cancelled first and cannot be requeued. A pending command keeps its dead letter.",
                "--since and --until refer to the last failure. --by and --why are recorded in the operations topic."
            },
            footer = {
                "  tailrace dlq discard 0190b7a0-0000-7000-8000-000000000001 --dry-run",
                "  tailrace dlq discard 0190b7a0-0000-7000-8000-000000000001 --why 'inserted again'",
                "",
                "In JSON, the outcome \"discarded\" is \"cleared\", and \"would-discard\" is \"would-clear\"."
            })
    static final class DiscardVerb extends SelectingVerb {

        @Override
        public Integer call() {
            requireSelection();
            TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA, ServerProbe.POSTGRES);
            return applyToSelected(loadedConfig, "no dead letters to discard", DeadLetterAdmin::discard);
        }
    }

    /** Base class of verbs that select dead letters by id or by filter. */
    abstract static class SelectingVerb extends DeadLetterChangeVerb {

        @Parameters(
                paramLabel = "<row id>",
                arity = "0..*",
                description = "The row ids. If several rows share an id, give the letter id that `dlq list`"
                        + " prints. Optional with a filter.")
        List<String> rowIds = List.of();

        @Mixin
        final DeadLetterFilterOptions selection = new DeadLetterFilterOptions();

        @Mixin
        final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

        /** Refuses a command line that selects nothing, before any server is contacted. */
        void requireSelection() {
            if (!selection.selection(rowIds).hasCriteria()) {
                throw new UsageError(
                        "select dead letters with '<row id>', --reason, --name, --key, --tenant, --error, --text, --since or --until");
            }
        }

        /** An action on the selected dead letters of one channel. */
        interface ChannelAction {
            Replay.ActionReport apply(
                    DeadLetterAdmin deadLetters,
                    String channel,
                    DeadLetterFilter selected,
                    Replay.OperatorRequest request);
        }

        /**
         * Applies the action to all channels and prints the outcomes. An id that was not processed makes the verb fail.
         *
         * @param emptyMessage printed if no dead letter matches
         * @return the exit code
         */
        int applyToSelected(TailraceConfig loadedConfig, String emptyMessage, ChannelAction action) {
            DeadLetterFilter selected = selection.selection(rowIds).withSources(config.sourceFilter(loadedConfig));
            DeadLetterAdmin deadLetters = new DeadLetterAdmin(loadedConfig);
            DlqChannels channels = new DlqChannels(selection.channels(loadedConfig), deadLetters, err());
            refuseMistypedFilter(deadLetters, channels, selected);
            refuseAmbiguousKey(deadLetters, channels, selected);
            refuseAmbiguousIds(deadLetters, channels, selected);
            boolean mayBeAmbiguous =
                    selected.rowIds().isEmpty() ? selected.orderingKey().isPresent() : !selection.namesChannels();
            if (mayBeAmbiguous && channels.hasFailed()) {
                refuse(List.of(
                        "The id or key may also mean rows of the channel that failed. Leave that out with --channel"));
            }
            Replay.OperatorRequest request = operator.toRequest(dryRun);
            Map<String, Long> names = new HashMap<>();
            Set<String> missing = new LinkedHashSet<>(rowIds);
            missing.addAll(selected.rowIds());
            int exitCode = applyToChannels(loadedConfig, channels, emptyMessage, channel -> {
                Replay.ActionReport report = action.apply(deadLetters, channel, selected, request);
                for (Replay.LetterResult row : report.rows()) {
                    remove(missing, row.letter());
                    names.merge(row.letter().name(), 1L, Long::sum);
                }
                return report;
            });
            if (output.isFitted()) {
                // A terminal's table may lack the names.
                output.printCountsByName("Selected dead letters", names);
            }
            return Math.max(exitCode, reportMissing(missing));
        }

        static void refuseMistypedFilter(DeadLetterAdmin deadLetters, DlqChannels channels, DeadLetterFilter selected) {
            UsageError.throwIfPresent(selected.objection()
                    .filter(_ -> list(deadLetters, channels, selected).isEmpty()));
        }

        /** An event has the same id in every subscription. */
        private void refuseAmbiguousIds(DeadLetterAdmin deadLetters, DlqChannels channels, DeadLetterFilter selected) {
            if (selected.rowIds().isEmpty() || selection.namesChannels()) {
                return;
            }
            Map<String, Set<String>> channelsById = new LinkedHashMap<>();
            for (DeadLetter letter : list(deadLetters, channels, selected)) {
                String id = selected.rowIds().contains(letter.rowId()) ? letter.rowId() : letter.letterId();
                channelsById.computeIfAbsent(id, _ -> new LinkedHashSet<>()).add(letter.channel());
            }
            refuse(channelsById.entrySet().stream()
                    .filter(entry -> entry.getValue().size() > 1)
                    .map(entry ->
                            "Row %s is a dead letter in several channels. Choose one with --channel, or all with --channel %s"
                                    .formatted(SafeText.singleLine(entry.getKey()), String.join(",", entry.getValue())))
                    .toList());
        }

        private void refuseAmbiguousKey(DeadLetterAdmin deadLetters, DlqChannels channels, DeadLetterFilter selected) {
            Optional<String> key = selected.orderingKey();
            if (key.isEmpty() || !selected.rowIds().isEmpty()) {
                return;
            }
            List<DeadLetter> letters = list(deadLetters, channels, selected);
            List<String> objections = new ArrayList<>();
            KeyAmbiguity.ofTenants(letters.stream()
                            .map(letter -> letter.tenant().orElse(""))
                            .toList())
                    .ifPresent(objections::add);
            if (selected.name().isEmpty()) {
                KeyAmbiguity.ofNames(
                                key.get(),
                                letters.stream().map(DeadLetter::name).toList())
                        .ifPresent(objections::add);
            }
            refuse(objections);
        }

        private static List<DeadLetter> list(
                DeadLetterAdmin deadLetters, DlqChannels channels, DeadLetterFilter selected) {
            List<DeadLetter> letters = new ArrayList<>();
            channels.forEach(channel -> letters.addAll(deadLetters.listWithoutPayloads(channel, selected)));
            return letters;
        }

        /** A dry run only names the objections. */
        private void refuse(List<String> objections) {
            if (!objections.isEmpty() && !dryRun) {
                throw new StartRefused(objections);
            }
            objections.forEach(err()::println);
        }

        static void remove(Set<String> ids, DeadLetter letter) {
            ids.remove(letter.rowId());
            ids.remove(letter.letterId());
        }

        int reportMissing(Set<String> ids) {
            ids.forEach(id -> err().println("no dead letter of row " + SafeText.singleLine(id) + " was processed"));
            return ids.isEmpty() ? ExitCodes.OK : ExitCodes.FAILED;
        }
    }

    /** Base class of verbs that change dead letters and print the outcome of each. */
    abstract static class DeadLetterChangeVerb extends Verb.WithOutput {

        private static final Table<Replay.LetterResult> ESSENTIALS = new Table<Replay.LetterResult>()
                .whole("id", row -> row.letter().rowId())
                .whole("outcome", Replay.LetterResult::label)
                .whole("newer", row -> row.newer().map(Replay.NewerCount::text))
                .name("key", row -> row.letter().orderingKey());

        private static final Table<Replay.LetterResult> TABLE = ESSENTIALS
                .name("tenant", row -> row.letter().tenant())
                .optional()
                .name("channel", row -> row.letter().channel())
                .optional()
                .name("name", row -> row.letter().name())
                .optional()
                .whole("reason", row -> row.letter().reason())
                .optional()
                .note("because", Replay.LetterResult::because);

        @Mixin
        final MultiSourceOption config = new MultiSourceOption();

        @Option(names = "--dry-run", description = "Print the expected outcomes without changing anything.")
        boolean dryRun;

        /** Runs the action on each channel. If it throws a refusal or meets a bug, the outcomes of earlier channels are still listed. */
        final int applyToChannels(
                TailraceConfig loadedConfig,
                DlqChannels channels,
                String emptyMessage,
                Function<String, Replay.ActionReport> action) {
            Map<String, Replay.ActionReport> reports = new LinkedHashMap<>();
            try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
                channels.forEach(channel -> {
                    Replay.ActionReport report = action.apply(channel);
                    reports.put(channel, report);
                    if (!report.rows().isEmpty() || !report.isDone()) {
                        log.add(channel + ": " + report.summary());
                    }
                });
                if (!channels.hasFailed()) {
                    log.complete();
                }
            } catch (RuntimeException e) {
                if (reports.values().stream().anyMatch(report -> !report.rows().isEmpty())) {
                    print(reports, "");
                }
                throw e;
            }
            return Math.max(print(reports, channels.ifAllRead(emptyMessage)), channels.exitCode());
        }

        /** Prints the rows and then the summaries, and returns the exit code. */
        private int print(Map<String, Replay.ActionReport> reports, String emptyMessage) {
            List<Replay.LetterResult> rows = new ArrayList<>();
            reports.values().forEach(report -> rows.addAll(report.rows()));
            if (output.isFitted()) {
                // Refused rows go where they are seen: before the cut of a dry run, or else next to the summary.
                rows.sort(Comparator.comparing(row -> row.outcome().isDone() == dryRun));
            }
            if (dryRun || !output.isFitted() || rows.isEmpty()) {
                output.printList(rows, DeadLetterChangeVerb::row, TABLE, emptyMessage);
            } else {
                // Not cut, because the verb cannot be repeated to see the rest.
                output.printTable(rows, ESSENTIALS.note("because", Replay.LetterResult::because), rows.size());
            }
            int exitCode = ExitCodes.OK;
            for (Map.Entry<String, Replay.ActionReport> report : reports.entrySet()) {
                exitCode = Math.max(exitCode, printSummary(report.getKey(), report.getValue()));
            }
            return exitCode;
        }

        private int printSummary(String channel, Replay.ActionReport report) {
            if (report.completion() == Completion.FENCED) {
                err().println(
                                ("Another operator took over the dead letters of %s: %d rows were processed here, and %d are left to that "
                                                + "operator. No row is processed twice.")
                                        .formatted(channel, report.rows().size(), report.remaining()));
                return ExitCodes.FAILED;
            }
            if (report.completion() == Completion.FAILED) {
                err().println(
                                ("%s: %s (listed above), then the operation failed: %s. The outcome of the other %d rows is unknown. Run "
                                                + "it again: no row is processed twice.")
                                        .formatted(channel, report.counts(), report.because(), report.remaining()));
                return ExitCodes.FAILED;
            }
            if (!report.rows().isEmpty()) {
                err().println("%s: %s".formatted(channel, report.counts())
                        + (report.request().dryRun() ? "; nothing was written" : ""));
            }
            return report.isDone() ? ExitCodes.OK : ExitCodes.FAILED;
        }

        static OutputRow row(Replay.LetterResult replayed) {
            return new OutputRow()
                    .with("of", replayed.letter().channel())
                    .with("id", replayed.letter().rowId())
                    .with("name", replayed.letter().name())
                    .with("key", replayed.letter().orderingKey())
                    .with("tenant", replayed.letter().tenant())
                    .with("reason", replayed.letter().reason())
                    .with("newer", replayed.newer().map(Replay.NewerCount::text))
                    .with("outcome", replayed.text());
        }
    }
}
