package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.deadletter.LetterTransactions.Step;
import io.tailrace.operations.deadletter.Replay.Ending;
import io.tailrace.operations.deadletter.Replay.Order;
import io.tailrace.operations.deadletter.Replay.Outcome;
import io.tailrace.operations.deadletter.Replay.Report;
import io.tailrace.operations.deadletter.Replay.Row;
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
final class LetterActions {

    private static final String NOT_HEAD = "the key has an earlier row";

    private final TailraceConfig config;
    private final String x;
    private final Order order;
    private final LetterTopic topic;
    private final LetterRows rows;
    private final ReplayRecords records;

    LetterActions(TailraceConfig config, String x, Order order) {
        this.config = config;
        this.x = x;
        this.order = order;
        this.topic = new LetterTopic(config, x);
        this.rows = new LetterRows(config, x);
        this.records = new ReplayRecords(config, order);
    }

    Report skip(Selection selection) {
        List<DeadLetter> letters = topic.withoutPayloads(selection);
        selection.requireUnambiguous(letters);
        List<Row> judged = judged(letters, LetterActions::toSkip);
        if (order.dryRun() || accepted(judged).isEmpty()) {
            return Report.complete(order, judged);
        }
        if (x.equals(Topics.COMMANDS)) {
            return skipCommands(judged);
        }
        return new LetterTransactions(config, x, order)
                .run(
                        () -> topic.withoutPayloads(Selection.of(letters)),
                        batch -> steps(judged(batch, LetterActions::toSkip), Outcome.SKIPPED, records::skip));
    }

    private static Row toSkip(DeadLetter letter, Halts halts) {
        Halt halt = halts.at(letter).orElse(null);
        if (halt == null) {
            String why = halts.isComplete()
                    ? "this row does not stop its key"
                    : "cannot determine whether this row stops its key";
            return new Row(letter, Outcome.NOT_HALTED, why);
        }
        return halt.isHead()
                ? new Row(letter, Outcome.WOULD_SKIP, "unblocks %d newer rows".formatted(halt.waiting()))
                : new Row(letter, Outcome.NOT_HALTED, NOT_HEAD);
    }

    /** {@code skip_command} checks each command again and notifies the router. */
    private Report skipCommands(List<Row> judged) {
        Report done = CommandLetters.bySource(config, order, accepted(judged), CommandLetters::skip);
        Map<String, Row> skipped = new HashMap<>();
        judged.forEach(row -> skipped.put(row.letter().key(), row.as(Outcome.SKIPPED)));
        List<Row> all = new ArrayList<>(judged);
        all.removeIf(row -> row.outcome() == Outcome.WOULD_SKIP);
        for (Row row : done.rows()) {
            all.add(
                    row.outcome() == Outcome.SKIPPED
                            ? skipped.getOrDefault(row.letter().key(), row)
                            : row);
        }
        return new Report(order, all, done.remaining(), done.ending(), done.because());
    }

    Report discard(Selection selection) {
        List<DeadLetter> letters = topic.withoutPayloads(selection);
        selection.requireUnambiguous(letters);
        if (x.equals(Topics.COMMANDS)) {
            return CommandLetters.bySource(config, order, letters, (source, own) -> source.discard(own, true));
        }
        if (order.dryRun() || letters.isEmpty()) {
            return Report.complete(order, judged(letters, LetterActions::toDiscard));
        }
        return remove(() -> topic.withoutPayloads(Selection.of(letters)), batch -> {
            LetterRows.Seen seen = rows.look(batch);
            List<Row> judged = toClear(batch, "discarded").stream()
                    .map(row -> seen.isForeign(row.letter()) ? Row.foreign(row.letter()) : row)
                    .toList();
            return steps(judged, Outcome.CLEARED, letter -> records.discard(letter, "discarded"));
        });
    }

    private static Row toDiscard(DeadLetter letter, Halts halts) {
        String ofKey =
                halts.at(letter).isPresent() ? ", " + toSkip(letter, halts).because() : "";
        return new Row(letter, Outcome.WOULD_CLEAR, "discarded" + ofKey);
    }

    Report expire(Selection selection, Instant before) {
        List<DeadLetter> letters = expired(selection, before);
        if (x.equals(Topics.COMMANDS)) {
            return CommandLetters.bySource(config, order, letters, (source, own) -> source.discard(own, false));
        }
        if (order.dryRun() || letters.isEmpty()) {
            return Report.complete(order, toClear(letters, "expired"));
        }
        return remove(
                () -> expired(Selection.of(letters), before),
                batch -> steps(toClear(batch, "expired"), Outcome.CLEARED, this::expiry));
    }

    /** Returns the old dead letters of configured sources that are known not to stop a key. */
    private List<DeadLetter> expired(Selection selection, Instant before) {
        List<DeadLetter> old = topic.olderThan(before, selection);
        LetterRows.Seen seen = new HaltedKeys(config).judge(old);
        return old.stream()
                .filter(letter -> !seen.isForeign(letter)
                        && seen.halts().at(letter).isEmpty()
                        && (seen.halts().isComplete() || letter.orderingKey().isEmpty()))
                .toList();
    }

    /** Events expire as a discard, which also deletes the state that the router keeps for a replay. */
    private List<ProducerRecord<byte[], byte[]>> expiry(DeadLetter letter) {
        return x.equals(Topics.EVENTS) ? records.discard(letter, "expired") : records.clear(letter, "expired");
    }

    Report forget() {
        Function<DeadLetter, Step> step =
                letter -> new Step(new Row(letter, Outcome.CLEARED), records.clear(letter, "subscription forgotten"));
        return new LetterTransactions(config, x, order)
                .run(
                        () -> topic.withoutPayloads(Selection.ALL),
                        batch -> batch.stream().map(step).toList());
    }

    /** Removes letters, and then cancels their inbox rows. */
    private Report remove(Supplier<List<DeadLetter>> live, Function<List<DeadLetter>, List<Step>> plan) {
        Report report = new LetterTransactions(config, x, order).run(live, plan);
        List<DeadLetter> removed = new ArrayList<>(accepted(report.rows()));
        if (x.equals(Topics.EVENTS) || removed.isEmpty()) {
            return report;
        }
        try {
            // Events of one source with one id share an inbox row. It stays DEAD while one of them can be replayed.
            Set<String> rowIds = removed.stream().map(DeadLetter::rowId).collect(Collectors.toSet());
            Set<List<String>> needed = topic.withoutPayloads(Selection.ofRows(rowIds)).stream()
                    .map(letter -> List.of(letter.source(), letter.rowId()))
                    .collect(Collectors.toSet());
            removed.removeIf(letter -> needed.contains(List.of(letter.source(), letter.rowId())));
            rows.giveUp(removed);
            return report;
        } catch (KafkaException | OperationFailed failed) {
            String why = "the dead letters were deleted, but their inbox rows remain DEAD: " + failed.getMessage();
            return new Report(order, report.rows(), report.remaining(), Ending.FAILED, why);
        }
    }

    /**
     * Unblocks the keys in the inbox and returns the steps of the batch.
     *
     * <p>The inbox update commits before the Kafka transaction. If another operator fences the batch, the keys stay
     * unblocked, and that operator's replay may run after a newer row. Rows waiting in the router continue when either
     * operator notifies it, or when a later row of the key fails.
     */
    private List<Step> steps(
            List<Row> judged, Outcome outcome, Function<DeadLetter, List<ProducerRecord<byte[], byte[]>>> written) {
        rows.goOn(accepted(judged));
        return judged.stream()
                .map(row ->
                        row.outcome().isDone() ? new Step(row.as(outcome), written.apply(row.letter())) : new Step(row))
                .toList();
    }

    private List<Row> judged(List<DeadLetter> letters, BiFunction<DeadLetter, Halts, Row> judge) {
        LetterRows.Seen seen = new HaltedKeys(config).judge(letters);
        return letters.stream()
                .map(letter -> seen.isForeign(letter) ? Row.foreign(letter) : judge.apply(letter, seen.halts()))
                .toList();
    }

    private static List<Row> toClear(List<DeadLetter> letters, String because) {
        return letters.stream()
                .map(letter -> new Row(letter, Outcome.WOULD_CLEAR, because))
                .toList();
    }

    private static List<DeadLetter> accepted(List<Row> judged) {
        return judged.stream()
                .filter(row -> row.outcome().isDone())
                .map(Row::letter)
                .toList();
    }
}
