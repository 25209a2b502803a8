package io.tailrace.proof;

import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Replays dead letters in a crash test, as the command line does, and remembers the replayed rows. Not thread-safe. */
public final class ProofReplayer {

    private final Testbed testbed;
    private final String operator;
    private final DeadLetterAdmin deadLetterStore;
    private final Map<String, List<String>> idsByChannel = new HashMap<>();
    private final List<String> unfinished = new ArrayList<>();
    private int count;

    public ProofReplayer(Testbed testbed, String operator) {
        this.testbed = testbed;
        this.operator = operator;
        this.deadLetterStore = new DeadLetterAdmin(testbed.config);
    }

    /** Replays all dead letters of a channel. Returns the rows that were replayed. */
    public List<Replay.LetterResult> replayAll(String channel) {
        Replay.OperatorRequest request = new Replay.OperatorRequest("replay-" + ++count, operator, false);
        Replay.ActionReport report = deadLetterStore.replay(channel, DeadLetterFilter.ALL, request);
        List<Replay.LetterResult> rows = report.rows().stream()
                .filter(row -> row.outcome() == Replay.Outcome.REPLAYED)
                .toList();
        rows.forEach(row -> replayedIds(channel).add(row.letter().rowId()));
        if (report.completion() != Replay.Completion.COMPLETE || report.remaining() > 0) {
            unfinished.add("Replay of %s ended as %s with %d rows remaining: %s"
                    .formatted(channel, report.completion(), report.remaining(), report.because()));
        }
        testbed.log("Replayed %d %s".formatted(rows.size(), channel));
        return rows;
    }

    /** The ids of replayed rows, once for each replay. */
    public List<String> replayedIds(String channel) {
        return idsByChannel.computeIfAbsent(channel, _ -> new ArrayList<>());
    }

    /** A sentence for each replay that did not complete. */
    public List<String> unfinished() {
        return List.copyOf(unfinished);
    }

    public int countDeadLetters(String channel) {
        return deadLetterStore.list(channel, DeadLetterFilter.ALL).size();
    }
}
