package io.tailrace.proof;

import io.tailrace.operations.deadletter.DeadLetters;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.operations.deadletter.Selection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Replays dead letters as the command line does, and remembers the replayed rows. Not thread-safe. */
public final class Replays {

    private final Testbed bed;
    private final String operator;
    private final DeadLetters letters;
    private final Map<String, List<String>> idsByChannel = new HashMap<>();
    private final List<String> unfinished = new ArrayList<>();
    private int count;

    public Replays(Testbed bed, String operator) {
        this.bed = bed;
        this.operator = operator;
        this.letters = new DeadLetters(bed.config);
    }

    /** Replays all dead letters of a channel. Returns the rows that were replayed. */
    public List<Replay.Row> replayAll(String channel) {
        Replay.Order order = new Replay.Order("replay-" + ++count, operator, false);
        Replay.Report report = letters.replay(channel, Selection.ALL, order);
        List<Replay.Row> rows = report.rows().stream()
                .filter(row -> row.outcome() == Replay.Outcome.REPLAYED)
                .toList();
        rows.forEach(row -> ids(channel).add(row.letter().rowId()));
        if (report.ending() != Replay.Ending.COMPLETE || report.remaining() > 0) {
            unfinished.add("Replay of %s ended as %s with %d rows remaining: %s"
                    .formatted(channel, report.ending(), report.remaining(), report.because()));
        }
        bed.log("Replayed %d %s".formatted(rows.size(), channel));
        return rows;
    }

    /** The ids of replayed rows, once for each replay. */
    public List<String> ids(String channel) {
        return idsByChannel.computeIfAbsent(channel, any -> new ArrayList<>());
    }

    /** A sentence for each replay that did not complete. */
    public List<String> unfinished() {
        return List.copyOf(unfinished);
    }

    public int deadLetters(String channel) {
        return letters.list(channel, Selection.ALL).size();
    }
}
