package io.tailrace.executor.queue;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The queued rows of one ordering key in one partition, oldest first.
 *
 * <p>A non-empty queue is either ready, taken by a worker, or delayed on the timer. {@link KeyedWorkerPool} guards it
 * with its lock; the public methods take that lock themselves. A worker may call them while it has the queue.
 */
public final class KeyQueue {

    final Id id;
    private final KeyedWorkerPool owner;
    private final ArrayDeque<RowTask> tasks = new ArrayDeque<>(1);
    private volatile @Nullable RowTask current;

    /** How many leading tasks a worker may have seen. Releasing only those keeps a turn's cost independent of the queue's length. */
    private int seen;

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

    RowTask second() {
        return tasks.stream().skip(1).findFirst().orElseThrow();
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
            seen++;
        }
    }

    /** Marks the queue as taken by a worker and returns its head. */
    RowTask acquire() {
        RowTask head = tasks.getFirst();
        current = head;
        seen = Math.max(seen, 1);
        return head;
    }

    /** Removes the finished rows and marks the queue as no longer taken. */
    void release() {
        for (Iterator<RowTask> each = tasks.iterator(); seen > 0 && each.hasNext(); seen--) {
            RowTask task = each.next();
            task.repack();
            if (task.finished) {
                each.remove();
            }
        }
        seen = 0;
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

    /** Returns the tasks after the head, in order; empty for an unkeyed row. */
    public List<RowTask> following(int limit) {
        synchronized (owner) {
            if (id.assignment().isRevoked()) {
                return List.of();
            }
            List<RowTask> following = tasks.stream().skip(1).limit(limit).toList();
            seen = Math.max(seen, 1 + following.size());
            return following;
        }
    }

    /**
     * Returns the leading eligible tasks of this queue, then of its tenant's ready queues that no idle worker could take. The
     * worker has those queues too until it returns, and may finish their tasks.
     *
     * @param isAlike must be quick, because it is asked about many queues. Those that it refuses are passed over
     * @param eligible is asked about the tasks that are alike. A queue that it refuses ends the search of its line
     */
    public List<RowTask> collect(int limit, Predicate<RowTask> isAlike, Predicate<RowTask> eligible) {
        return owner.collect(this, limit, isAlike, isAlike.and(eligible));
    }

    List<RowTask> leading(int limit, Predicate<RowTask> eligible) {
        seen = Math.max(seen, limit);
        return tasks.stream().limit(limit).takeWhile(eligible).toList();
    }
}
