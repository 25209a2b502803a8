package io.tailrace.executor.intake;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next key queue for a free worker.
 *
 * <p>Queues of partitions whose previous owner crashed are handed out one at a time, so that another crash can be
 * attributed to a single row. Guarded by the lock of {@link KeyQueues}.
 */
final class Lines {

    private final Deque<KeyQueue> ready = new ArrayDeque<>();
    private final Deque<KeyQueue> suspects = new ArrayDeque<>();
    private @Nullable KeyQueue suspect;
    private @Nullable Assignment lastSuspected;

    void add(KeyQueue entry) {
        (entry.assignment().suspects() > 0 ? suspects : ready).addLast(entry);
    }

    /** Removes and returns the next queue, or null if none may run now. */
    @Nullable
    KeyQueue next() {
        if (suspect != null || suspects.isEmpty()) {
            return ready.pollFirst();
        }
        // Alternate between partitions, so that none waits for all suspects of another.
        KeyQueue next = suspects.stream()
                .filter(each -> each.assignment() != lastSuspected)
                .findFirst()
                .orElse(suspects.getFirst());
        suspects.remove(next);
        lastSuspected = next.assignment();
        suspect = next;
        return next;
    }

    boolean hasNext() {
        return !ready.isEmpty() || (suspect == null && !suspects.isEmpty());
    }

    boolean isSuspect(KeyQueue entry) {
        return suspect == entry;
    }

    /** Records that a worker has finished with the queue. Returns whether it was the running suspect. */
    boolean back(KeyQueue entry) {
        boolean was = isSuspect(entry);
        if (was) {
            suspect = null;
        }
        return was;
    }

    /** Clears all suspects of a partition, including a running one, so that other partitions do not wait for it. */
    void trust(Assignment assignment) {
        if (suspect != null && suspect.assignment() == assignment) {
            suspect = null;
        }
        List<KeyQueue> cleared = suspects.stream()
                .filter(each -> each.assignment() == assignment)
                .toList();
        suspects.removeAll(cleared);
        ready.addAll(cleared);
    }

    void removeRevoked() {
        ready.removeIf(each -> each.assignment().isRevoked());
        suspects.removeIf(each -> each.assignment().isRevoked());
    }

    void clear() {
        ready.clear();
        suspects.clear();
    }
}
