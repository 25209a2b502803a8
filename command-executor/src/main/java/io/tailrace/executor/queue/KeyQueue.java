package io.tailrace.executor.queue;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The queued rows of one ordering key in one partition, oldest first.
 *
 * <p>A non-empty queue is either ready, taken or {@linkplain Worker held} by a worker, or delayed on the timer.
 * {@link KeyedWorkerPool} guards it with
 * its lock; the public methods take that lock themselves. A worker may call them while it has the queue.
 */
public final class KeyQueue {

    final Id id;
    private final KeyedWorkerPool owner;
    private final ArrayDeque<RowTask> tasks = new ArrayDeque<>(1);
    private volatile @Nullable RowTask current;

    /** Further queues that the worker of this queue has taken. */
    List<KeyQueue> borrowed = List.of();

    /** Null between turns. */
    @Nullable
    Worker worker;

    /** Identifies a queue by partition assignment and {@link QueuedRecord#queueKey}. */
    record Id(PartitionAssignment assignment, Object queueKey) {}

    KeyQueue(Id id, KeyedWorkerPool owner) {
        this.id = id;
        this.owner = owner;
    }

    boolean isEmpty() {
        return tasks.isEmpty();
    }

    int size() {
        return tasks.size();
    }

    RowTask first() {
        return tasks.getFirst();
    }

    /** The flow of the first row. */
    Flow flow() {
        return tasks.getFirst().flow();
    }

    void putLast(RowTask task) {
        tasks.addLast(task);
    }

    /** Inserts at the front, or directly after the head if a worker is running it. */
    void putFirst(RowTask task) {
        if (current == null) {
            tasks.addFirst(task);
        } else {
            RowTask head = tasks.removeFirst();
            tasks.addFirst(task);
            tasks.addFirst(head);
        }
    }

    /** Marks the queue as taken by a worker and returns its head. */
    RowTask acquire() {
        RowTask head = tasks.getFirst();
        current = head;
        return head;
    }

    /** Removes the finished rows and marks the queue as no longer taken. */
    void release() {
        tasks.forEach(RowTask::repack);
        tasks.removeIf(task -> task.finished);
        current = null;
        worker = null;
    }

    /** Returns the tasks that have an attachment, or none while a worker has the queue. */
    Stream<RowTask> tasksWithAttachment() {
        return current == null ? tasks.stream().filter(RowTask::hasAttachment) : Stream.empty();
    }

    PartitionAssignment assignment() {
        return id.assignment();
    }

    public RowTask head() {
        return Objects.requireNonNull(current, "bug in the executor: a key's queue is read while no worker owns it");
    }

    /** The worker whose turn this key has. */
    public Worker worker() {
        return Objects.requireNonNull(worker, "bug in the executor: a key's queue is read while no worker owns it");
    }

    /** Lets a held key have turns again, for its unfinished rows. Any thread may call it, once. */
    public void letGo() {
        owner.letGo(this);
    }

    /** Returns the first task that is not among these; null if there is none. */
    public @Nullable RowTask firstExcept(List<RowTask> processed) {
        synchronized (owner) {
            for (RowTask task : tasks) {
                if (!processed.contains(task)) {
                    return task;
                }
            }
            return null;
        }
    }

    /** Returns the tasks after the head, in order; empty for an unkeyed row. */
    public List<RowTask> following(int limit) {
        synchronized (owner) {
            if (id.assignment().isRevoked()) {
                return List.of();
            }
            return tasks.stream().filter(task -> task != current).limit(limit).toList();
        }
    }

    /**
     * Returns the leading eligible tasks of this queue, then of ready queues that no idle worker could take. The worker has
     * those queues too until it returns, and may finish their tasks.
     */
    public List<RowTask> collect(int limit, Predicate<RowTask> eligible) {
        return owner.collect(this, limit, eligible);
    }

    List<RowTask> leading(int limit, Predicate<RowTask> eligible) {
        return tasks.stream().limit(limit).takeWhile(eligible).toList();
    }

    /** Whether another row may start. False after revocation, during a database outage and on shutdown. */
    public boolean canContinue() {
        return owner.canContinue(assignment());
    }
}
