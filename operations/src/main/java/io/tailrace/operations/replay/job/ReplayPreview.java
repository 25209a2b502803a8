package io.tailrace.operations.replay.job;

import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.Completion;
import io.tailrace.operations.replay.Replay.LetterResult;
import io.tailrace.operations.replay.Replay.NewerCount;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The dry run of a dead letter replay: how many rows would arrive in order, arrive late or be left out. Each selected
 * letter is in one of the first four counts or in {@code leftOut}.
 *
 * @param inPlace rows without a key, or of whose key no newer row was delivered
 * @param late rows that follow newer rows of their key
 * @param maybeLate rows for which that is unknown, as for all keyed events of a subscription
 * @param finished commands that can no longer run; only their letters are removed
 * @param leftOut the number of letters that cannot be replayed, by outcome and explanation
 * @param overtaking replayable rows whose key has an older dead letter that stays
 * @param firstStep more than 1 if the first key has several letters
 */
public record ReplayPreview(
        ReplaySelection selection,
        int inPlace,
        int late,
        int maybeLate,
        int finished,
        Map<String, Integer> leftOut,
        int overtaking,
        int firstStep) {

    static ReplayPreview take(DeadLetterAdmin admin, String channel, DeadLetterFilter filter) {
        List<DeadLetter> all = admin.catalog(channel);
        ActionReport report = admin.replay(channel, filter, new OperatorRequest("preview", "", true));
        if (report.completion() != Completion.COMPLETE) {
            throw new OperationFailedException(report.because());
        }
        Map<String, NewerCount> replayable = new HashMap<>();
        Map<String, Integer> leftOut = new TreeMap<>();
        for (LetterResult row : report.rows()) {
            if (row.outcome() == Outcome.WOULD_REPLAY) {
                replayable.put(row.letter().key(), row.newer().orElse(NewerCount.NONE));
            } else if (row.outcome() != Outcome.WOULD_CLEAR) {
                leftOut.merge(explain(row), 1, Integer::sum);
            }
        }
        Set<String> keysWithOlder = new HashSet<>();
        NavigableMap<String, Integer> rowsByKey = new TreeMap<>();
        int overtaking = 0;
        for (DeadLetter letter : all) {
            String key = ReplayStep.keyOf(letter);
            if (replayable.containsKey(letter.key())) {
                rowsByKey.merge(key, 1, Integer::sum);
                overtaking += keysWithOlder.contains(key) ? 1 : 0;
            } else {
                keysWithOlder.add(key);
            }
        }
        int inPlace = Collections.frequency(replayable.values(), NewerCount.NONE);
        int late = (int)
                replayable.values().stream().filter(newer -> newer.rows() > 0).count();
        List<DeadLetter> selected =
                report.rows().stream().map(LetterResult::letter).toList();
        return new ReplayPreview(
                ReplaySelection.of(channel, filter, selected),
                inPlace,
                late,
                replayable.size() - inPlace - late,
                (int) report.count(Outcome.WOULD_CLEAR),
                leftOut,
                overtaking,
                rowsByKey.isEmpty()
                        ? 0
                        : Math.min(ReplayStep.MAX_ROWS, rowsByKey.firstEntry().getValue()));
    }

    /** Omits the details of single rows, so that equal causes are counted together. */
    static String explain(LetterResult row) {
        return row.outcome().text() + ": "
                + switch (row.outcome()) {
                    case ALREADY_REQUEUED -> "the command is already pending";
                    case RUNNING -> "the command is locked; replay it later";
                    case NOT_DEAD -> "the command has changed meanwhile";
                    case NOT_FOUND -> "the row is in no configured database";
                    case DUPLICATE ->
                        "a pending command has the same dedup key; discard the dead letter if that command does its work,"
                                + " or else replay it once that command has run or is cancelled";
                    case PAYLOAD_OMITTED -> "the payload cannot be restored; 'dlq replay --dry-run' says why";
                    case STILL_TOO_LARGE -> "raise topics.max-message-bytes";
                    case NEWER_DELIVERED -> "newer rows of the key were or may have been delivered";
                    default -> row.because();
                };
    }

    public boolean isEmpty() {
        return selection.lastOffsets().isEmpty();
    }

    /** Whether a replay would change anything. */
    public boolean hasWork() {
        return inPlace + late + maybeLate + finished > 0;
    }
}
