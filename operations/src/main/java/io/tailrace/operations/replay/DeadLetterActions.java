package io.tailrace.operations.replay;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.deadletter.DiscardLog;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterReader;
import io.tailrace.operations.replay.DeadLetterTransactions.PlannedWrite;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.Completion;
import io.tailrace.operations.replay.Replay.LetterResult;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/**
 * Skips, discards or expires the dead letters of one channel. Skipping and discarding unblock a stopped key; expiry
 * never does. No transaction starts if there is nothing to change, because it would fence a running replay.
 */
final class DeadLetterActions {

    private static final String NOT_HEAD = "the key has an earlier row";

    private final TailraceConfig config;
    private final String channel;
    private final OperatorRequest request;
    private final DeadLetterReader topic;
    private final DeadLetterRows rows;
    private final DeadLetterActionRecords records;

    DeadLetterActions(TailraceConfig config, DeadLetterReader topic, OperatorRequest request) {
        this.config = config;
        this.channel = topic.channel();
        this.request = request;
        this.topic = topic;
        this.rows = new DeadLetterRows(config, channel);
        this.records = new DeadLetterActionRecords(config, request);
    }

    ActionReport skip(DeadLetterFilter filter) {
        List<DeadLetter> letters = topic.listWithoutPayloads(filter);
        filter.requireUnambiguous(letters);
        List<LetterResult> evaluated = evaluate(letters, DeadLetterActions::planSkip);
        if (request.dryRun() || accepted(evaluated).isEmpty()) {
            return ActionReport.complete(request, evaluated);
        }
        if (channel.equals(Topics.COMMANDS)) {
            return skipCommands(evaluated);
        }
        // An evaluation reads the router's changelog, so all batches share one.
        Map<String, LetterResult> plans = new HashMap<>();
        Supplier<List<DeadLetter>> readAndPlan = () -> {
            List<DeadLetter> current = topic.listWithoutPayloads(DeadLetterFilter.of(letters));
            evaluate(current, DeadLetterActions::planSkip)
                    .forEach(row -> plans.put(row.letter().key(), row));
            return current;
        };
        return new DeadLetterTransactions(config, channel, request)
                .run(
                        readAndPlan,
                        batch -> unblockAndPlan(
                                batch.stream()
                                        .map(DeadLetter::key)
                                        .map(plans::get)
                                        .toList(),
                                Outcome.SKIPPED,
                                records::skip));
    }

    private static LetterResult planSkip(DeadLetter letter, StoppedKeys stoppedKeys) {
        StoppedKey stoppedKey = stoppedKeys.get(letter).orElse(null);
        if (stoppedKey == null) {
            String detail = stoppedKeys.isComplete()
                    ? "this row does not stop its key"
                    : "cannot determine whether this row stops its key";
            return new LetterResult(letter, Outcome.NOT_HALTED, detail);
        }
        return stoppedKey.isHead()
                ? new LetterResult(
                        letter, Outcome.WOULD_SKIP, "unblocks %d newer rows".formatted(stoppedKey.blockedRows()))
                : new LetterResult(letter, Outcome.NOT_HALTED, NOT_HEAD);
    }

    /** {@code skip_command} checks each command again and notifies the router. */
    private ActionReport skipCommands(List<LetterResult> evaluated) {
        ActionReport done =
                CommandDeadLetters.bySource(config, topic, request, accepted(evaluated), CommandDeadLetters::skip);
        Map<String, LetterResult> skipped = new HashMap<>();
        evaluated.forEach(row -> skipped.put(row.letter().key(), row.withOutcome(Outcome.SKIPPED)));
        List<LetterResult> all = new ArrayList<>(evaluated);
        all.removeIf(row -> row.outcome() == Outcome.WOULD_SKIP);
        for (LetterResult row : done.rows()) {
            all.add(
                    row.outcome() == Outcome.SKIPPED
                            ? skipped.getOrDefault(row.letter().key(), row)
                            : row);
        }
        return new ActionReport(request, all, done.remaining(), done.completion(), done.because());
    }

    ActionReport discard(DeadLetterFilter filter) {
        List<DeadLetter> letters = topic.listWithoutPayloads(filter);
        filter.requireUnambiguous(letters);
        if (channel.equals(Topics.COMMANDS)) {
            return CommandDeadLetters.bySource(
                    config, topic, request, letters, (source, sourceLetters) -> source.discard(sourceLetters, true));
        }
        if (request.dryRun() || letters.isEmpty()) {
            return ActionReport.complete(request, evaluate(letters, DeadLetterActions::planDiscard));
        }
        return remove(() -> topic.listWithoutPayloads(DeadLetterFilter.of(letters)), batch -> {
            DeadLetterRows.KeyStates states = rows.findStopped(batch);
            List<LetterResult> evaluated = planClear(batch, "discarded").stream()
                    .map(row -> states.isForeign(row.letter()) ? LetterResult.unknownSource(row.letter()) : row)
                    .toList();
            return unblockAndPlan(evaluated, Outcome.CLEARED, letter -> records.discard(letter, "discarded"));
        });
    }

    private static LetterResult planDiscard(DeadLetter letter, StoppedKeys stoppedKeys) {
        String keyDetail = stoppedKeys.get(letter).isPresent()
                ? ", " + planSkip(letter, stoppedKeys).because()
                : "";
        return new LetterResult(letter, Outcome.WOULD_CLEAR, "discarded" + keyDetail);
    }

    ActionReport expire(DeadLetterFilter filter, Instant before) {
        List<DeadLetter> letters = findExpired(filter, before);
        if (channel.equals(Topics.COMMANDS)) {
            return CommandDeadLetters.bySource(
                    config, topic, request, letters, (source, sourceLetters) -> source.discard(sourceLetters, false));
        }
        if (request.dryRun() || letters.isEmpty()) {
            return ActionReport.complete(request, planClear(letters, "expired"));
        }
        return remove(
                () -> findExpired(DeadLetterFilter.of(letters), before),
                batch -> unblockAndPlan(planClear(batch, "expired"), Outcome.CLEARED, this::expiryRecords));
    }

    /** Returns the old dead letters of configured sources that are known not to stop a key. */
    private List<DeadLetter> findExpired(DeadLetterFilter filter, Instant before) {
        List<DeadLetter> old = topic.olderThan(before, filter);
        DeadLetterRows.KeyStates states = new StoppedKeyFinder(config).findOrThrow(old);
        return old.stream()
                .filter(letter -> !states.isForeign(letter)
                        && states.stoppedKeys().get(letter).isEmpty()
                        && (states.stoppedKeys().isComplete()
                                || letter.orderingKey().isEmpty()))
                .toList();
    }

    /** Events expire as a discard, which also deletes the state that the router keeps for a replay. */
    private List<ProducerRecord<byte[], byte[]>> expiryRecords(DeadLetter letter) {
        return channel.equals(Topics.EVENTS) ? records.discard(letter, "expired") : records.clear(letter, "expired");
    }

    ActionReport forget() {
        Function<DeadLetter, PlannedWrite> step = letter -> new PlannedWrite(
                new LetterResult(letter, Outcome.CLEARED), records.clear(letter, DiscardLog.FORGOTTEN));
        return new DeadLetterTransactions(config, channel, request)
                .run(
                        () -> topic.listWithoutPayloads(DeadLetterFilter.ALL),
                        batch -> batch.stream().map(step).toList());
    }

    /** Removes letters, and then cancels their inbox rows. */
    private ActionReport remove(
            Supplier<List<DeadLetter>> letterReader, Function<List<DeadLetter>, List<PlannedWrite>> plan) {
        ActionReport report = new DeadLetterTransactions(config, channel, request).run(letterReader, plan);
        List<DeadLetter> removed = new ArrayList<>(accepted(report.rows()));
        if (channel.equals(Topics.EVENTS) || removed.isEmpty()) {
            return report;
        }
        try {
            // Events of one source with one id share an inbox row. It stays DEAD while one of them can be replayed.
            Set<String> rowIds = removed.stream().map(DeadLetter::rowId).collect(Collectors.toSet());
            Set<List<String>> needed = topic.listWithoutPayloads(DeadLetterFilter.ofRows(rowIds)).stream()
                    .map(letter -> List.of(letter.source(), letter.rowId()))
                    .collect(Collectors.toSet());
            removed.removeIf(letter -> needed.contains(List.of(letter.source(), letter.rowId())));
            rows.cancelDead(removed);
            return report;
        } catch (KafkaException | OperationFailedException e) {
            String detail = "the dead letters were deleted, but their inbox rows remain DEAD: " + e.getMessage();
            return new ActionReport(request, report.rows(), report.remaining(), Completion.FAILED, detail);
        }
    }

    /**
     * Unblocks the keys in the inbox and returns the steps of the batch.
     *
     * <p>The inbox update commits before the Kafka transaction. If another operator fences the batch, the keys stay
     * unblocked, and that operator's replay may run after a newer row. Rows waiting in the router continue when either
     * operator notifies it, or when a later row of the key fails.
     */
    private List<PlannedWrite> unblockAndPlan(
            List<LetterResult> evaluated,
            Outcome outcome,
            Function<DeadLetter, List<ProducerRecord<byte[], byte[]>>> toRecords) {
        rows.unblockKeys(accepted(evaluated));
        return evaluated.stream()
                .map(row -> row.outcome().isDone()
                        ? new PlannedWrite(row.withOutcome(outcome), toRecords.apply(row.letter()))
                        : new PlannedWrite(row))
                .toList();
    }

    private List<LetterResult> evaluate(
            List<DeadLetter> letters, BiFunction<DeadLetter, StoppedKeys, LetterResult> planner) {
        DeadLetterRows.KeyStates states = new StoppedKeyFinder(config).findOrThrow(letters);
        return letters.stream()
                .map(letter -> states.isForeign(letter)
                        ? LetterResult.unknownSource(letter)
                        : planner.apply(letter, states.stoppedKeys()))
                .toList();
    }

    private static List<LetterResult> planClear(List<DeadLetter> letters, String detail) {
        return letters.stream()
                .map(letter -> new LetterResult(letter, Outcome.WOULD_CLEAR, detail))
                .toList();
    }

    private static List<DeadLetter> accepted(List<LetterResult> evaluated) {
        return evaluated.stream()
                .filter(row -> row.outcome().isDone())
                .map(LetterResult::letter)
                .toList();
    }
}
