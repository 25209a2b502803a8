package io.tailrace.executor.queue;

import io.tailrace.executor.queue.ReadyKeys.Kind;
import io.tailrace.executor.queue.ReadyKeys.Line;
import io.tailrace.executor.queue.ReadyKeys.Turn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Tells which rows may have crashed the previous owner of their partition, and lets those suspects run one at a time, so
 * that another crash can be attributed to a single row.
 *
 * <p>Flows take turns, so the previous owner was running the first rows of some flows, wherever they lie in the
 * partition. Each flow therefore has suspects of its own, and a time limit that counts from the arrival of its first row.
 * Not thread-safe.
 */
final class CrashIsolation {

    /** After this time a suspect holds up only its own flow. It covers the first run in a new JVM. */
    private static final Duration EXCLUSIVE_RUN = Duration.ofSeconds(3);

    /** Bounds the heap. A partition's further flows have no suspects. */
    private static final int MAX_FLOWS = 10_000;

    private final int suspectsPerFlow;

    private final Map<PartitionAssignment, Isolated> partitions = new HashMap<>();

    private final List<Suspect> running = new ArrayList<>();

    private static final class Isolated {
        /** How many more rows of each flow must run without a crash. */
        private final Map<Flow, Integer> suspects = new HashMap<>();

        /** Until the first time limit has passed, new rows are suspects too: one may be the culprit's retry. */
        private boolean coversNewRows = true;
    }

    private record Suspect(Turn turn) {
        /** A retry may have lost an attempt to a neighbour's crash already, so it gets no neighbour again. */
        boolean excludes(Line line, long now) {
            return turn.head().isFromLane()
                    || line.nextRow().isFromLane()
                    || turn.line() == line
                    || now - turn.startNanos() < EXCLUSIVE_RUN.toNanos();
        }
    }

    CrashIsolation(int suspectsPerFlow) {
        this.suspectsPerFlow = suspectsPerFlow;
    }

    void begin(PartitionAssignment assignment) {
        partitions.put(assignment, new Isolated());
    }

    void forget(PartitionAssignment assignment) {
        partitions.remove(assignment);
        running.removeIf(suspect -> suspect.turn().queue().assignment() == assignment);
    }

    /** Registers a row before it is queued. Returns whether the time limit of its flow begins. */
    boolean onArrival(RowTask task) {
        Isolated partition = partitions.get(task.assignment());
        if (partition == null || !(partition.coversNewRows || task.precedesTakeover())) {
            return false;
        }
        // A crash rolls back a whole shared transaction, so isolation would never reach a culprit at its end.
        task.runAlone();
        return partition.suspects.size() < MAX_FLOWS
                && partition.suspects.putIfAbsent(task.flow(), suspectsPerFlow) == null;
    }

    /**
     * Lets the rows of these flows run side by side. The suspects that are still waiting remain suspects, or a culprit
     * behind slow rows would never use an attempt.
     */
    void onTimeLimit(PartitionAssignment assignment, Set<Flow> flows, List<KeyQueue> waiting) {
        Isolated partition = partitions.get(assignment);
        if (partition != null) {
            partition.coversNewRows = false;
            waiting.forEach(
                    key -> key.first().staysSuspect = partition.suspects.merge(key.flow(), -1, Integer::sum) >= 0);
            flows.forEach(flow -> partition.suspects.put(flow, 0));
            running.removeIf(suspect -> suspect.turn().queue().assignment() == assignment
                    && flows.contains(suspect.turn().line().id.flow()));
        }
    }

    boolean suspects(KeyQueue queue) {
        Isolated partition = partitions.get(queue.assignment());
        return partition != null && partition.suspects.getOrDefault(queue.flow(), 0) > 0;
    }

    boolean mayStart(Line line, long now) {
        return line.id.kind() != Kind.SUSPECT || running.stream().noneMatch(suspect -> suspect.excludes(line, now));
    }

    void onStarted(Turn turn) {
        boolean runsAlone = turn.line().id.kind() == Kind.SUSPECT;
        turn.head().suspect = runsAlone || turn.head().staysSuspect;
        if (runsAlone) {
            running.add(new Suspect(turn));
        }
    }

    /**
     * Returns whether this was the last suspect of its flow in its partition. A suspect counts only after it has
     * returned, so that the flow's other rows never run beside it.
     */
    boolean onFinished(Turn turn) {
        return running.removeIf(suspect -> suspect.turn().equals(turn))
                && turn.head().ranAsSuspect
                && Objects.requireNonNull(partitions.get(turn.queue().assignment()))
                                .suspects
                                .merge(turn.line().id.flow(), -1, Integer::sum)
                        == 0;
    }
}
