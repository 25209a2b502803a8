package io.tailrace.executor.consumer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next key queue for a free worker.
 *
 * <p>Queues of partitions whose previous owner crashed are handed out one at a time, so that another crash can be
 * attributed to a single row. Guarded by the lock of {@link KeyedWorkerPool}.
 */
final class ReadyQueues {

    private final Deque<KeyQueue> ready = new ArrayDeque<>();
    private final Deque<KeyQueue> suspects = new ArrayDeque<>();
    private @Nullable KeyQueue runningSuspect;
    private @Nullable PartitionAssignment lastSuspected;

    void add(KeyQueue queue) {
        (queue.assignment().suspects > 0 ? suspects : ready).addLast(queue);
    }

    /** Removes and returns the next queue, or null if none may run now. */
    @Nullable
    KeyQueue poll() {
        if (runningSuspect != null || suspects.isEmpty()) {
            return ready.pollFirst();
        }
        // Alternate between partitions, so that none waits for all suspects of another.
        KeyQueue next = suspects.stream()
                .filter(each -> each.assignment() != lastSuspected)
                .findFirst()
                .orElse(suspects.getFirst());
        suspects.remove(next);
        lastSuspected = next.assignment();
        runningSuspect = next;
        return next;
    }

    /** Iterates over the ready queues without the suspects. */
    Iterator<KeyQueue> iterator() {
        return ready.iterator();
    }

    int size() {
        return ready.size();
    }

    boolean hasNext() {
        return !ready.isEmpty() || (runningSuspect == null && !suspects.isEmpty());
    }

    boolean isSuspect(KeyQueue queue) {
        return runningSuspect == queue;
    }

    /** Records that a worker has finished with the queue. Returns whether it was the running suspect. */
    boolean release(KeyQueue queue) {
        boolean wasSuspect = isSuspect(queue);
        if (wasSuspect) {
            runningSuspect = null;
        }
        return wasSuspect;
    }

    /** Clears all suspects of a partition, including a running one, so that other partitions do not wait for it. */
    void endIsolation(PartitionAssignment assignment) {
        if (runningSuspect != null && runningSuspect.assignment() == assignment) {
            runningSuspect = null;
        }
        List<KeyQueue> cleared = suspects.stream()
                .filter(each -> each.assignment() == assignment)
                .toList();
        suspects.removeAll(cleared);
        ready.addAll(cleared);
    }

    void removeIf(Predicate<KeyQueue> isDropped) {
        ready.removeIf(isDropped);
        suspects.removeIf(isDropped);
    }
}
