package io.tailrace.executor.intake;

import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The queued rows of one ordering key in one partition, oldest first.
 *
 * <p>A non-empty queue is either ready, taken by a worker, or delayed on the timer. {@link KeyQueues} guards it with
 * its lock; the methods for workers take that lock themselves.
 */
final class KeyQueue implements Work.Turn {

    private final Id id;
    private final KeyQueues owner;
    private final ArrayDeque<Task> tasks = new ArrayDeque<>();
    private volatile @Nullable Task current;

    /** Identifies a queue by partition assignment and {@link DueRecord#queueKey}. */
    record Id(Assignment assignment, Object row) {

        static Id of(Task task) {
            return new Id(task.assignment(), task.record().queueKey());
        }
    }

    KeyQueue(Id id, KeyQueues owner) {
        this.id = id;
        this.owner = owner;
    }

    Id id() {
        return id;
    }

    boolean isEmpty() {
        return tasks.isEmpty();
    }

    void putLast(Task task) {
        tasks.addLast(task);
    }

    /** Marks the queue as taken by a worker and returns its head. */
    Task begin() {
        Task head = tasks.getFirst();
        current = head;
        return head;
    }

    /** Removes the finished rows and marks the queue as no longer taken. */
    void end(List<Task> finished) {
        remove(finished);
        current = null;
    }

    /** Returns the tasks that have an attachment, or none while a worker has the queue. */
    Stream<Task> remembered() {
        return current == null ? tasks.stream().filter(Task::isRemembered) : Stream.empty();
    }

    Assignment assignment() {
        return id.assignment();
    }

    @Override
    public Task head() {
        return Objects.requireNonNull(current, "no worker has this queue");
    }

    @Override
    public List<Task> behind(int most) {
        synchronized (owner) {
            if (id.assignment().isRevoked()) {
                return List.of();
            }
            return tasks.stream().filter(task -> task != current).limit(most).toList();
        }
    }

    @Override
    public boolean goesOn() {
        return owner.goesOn(assignment());
    }

    /** Avoids scanning a long queue in the usual case that only the head finished. */
    private void remove(List<Task> finished) {
        if (finished.size() == 1 && finished.get(0) == tasks.peekFirst()) {
            tasks.removeFirst();
        } else if (!finished.isEmpty()) {
            tasks.removeIf(new HashSet<>(finished)::contains);
        }
    }

    /** Inserts at the front, or directly after the head if a worker is running it. */
    void putFirst(Task task) {
        if (current == null) {
            tasks.addFirst(task);
        } else {
            Task head = tasks.removeFirst();
            tasks.addFirst(task);
            tasks.addFirst(head);
        }
    }

    @Override
    public String toString() {
        return id.toString();
    }
}
