package io.tailrace.operations.replay.job;

import io.tailrace.kafka.store.LaneKey;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.PageCursor;
import io.tailrace.operations.replay.DeadLetterRows.Row;
import io.tailrace.operations.replay.DeadLetterTransactions;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The batch of dead letters that a replay job is currently replaying and awaiting results for. Jobs go through the
 * letters key by key.
 *
 * @param lastKey {@link #keyOf} the step's last letter
 * @param lastLetter that letter's {@link PageCursor}
 * @param isSubmitted false while some rows may not have been replayed
 * @param rows the rows that have no result yet
 */
record ReplayStep(String lastKey, String lastLetter, boolean isSubmitted, List<Row> rows) {

    static final int MAX_ROWS = DeadLetterTransactions.BATCH_ROWS;
    static final ReplayStep NONE = new ReplayStep("", "", true, List.of());

    static LaneKey laneOf(DeadLetter letter) {
        return LaneKey.of(
                letter.channel(), letter.source(), letter.orderingKey().orElse(null), letter.rowId());
    }

    static String keyOf(DeadLetter letter) {
        return letter.source() + "\n" + laneOf(letter).key();
    }

    /** Returns the letters that follow this step, key by key. */
    List<DeadLetter> remainderOf(List<DeadLetter> sorted) {
        NavigableMap<String, List<DeadLetter>> byKey =
                sorted.stream().collect(Collectors.groupingBy(ReplayStep::keyOf, TreeMap::new, Collectors.toList()));
        byKey.computeIfPresent(
                lastKey, (_, letters) -> PageCursor.parse(lastLetter).remainderOf(letters));
        return byKey.tailMap(lastKey).values().stream().flatMap(List::stream).toList();
    }

    ReplayStep waitingFor(List<Row> open) {
        return new ReplayStep(lastKey, lastLetter, true, open);
    }
}
