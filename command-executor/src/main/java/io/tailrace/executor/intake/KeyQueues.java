package io.tailrace.executor.intake;

import io.tailrace.contract.Daemons;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A worker pool that runs the rows of one ordering key in order, and different keys in parallel.
 *
 * <p>There is a queue per partition, source and key, and one for each unkeyed row. One worker at a time has a queue.
 * Thread-safe: a single lock guards all state and is never held while a row runs.
 */
public final class KeyQueues implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KeyQueues.class);

    /** Long enough that a recurring bug does not flood the log. */
    private static final Duration AFTER_BUG = Duration.ofSeconds(1);

    /** A row that crashes the process does so quickly. The limit keeps a slow row from stalling its partition. */
    private static final Duration SUSPICION = Duration.ofSeconds(10);

    private final Map<KeyQueue.Id, KeyQueue> queues = new HashMap<>();
    private final Lines lines = new Lines();
    private final List<Thread> workers = new ArrayList<>();
    private final ScheduledThreadPoolExecutor timer = Daemons.timer("tailrace-executor-timer", 1);
    private final Duration suspicion;
    private @Nullable Work whatToDo;
    private int running;
    private boolean held;
    private boolean stopped;

    /**
     * Accepts rows at once, but runs none until {@link #start}.
     *
     * @param size the number of worker threads
     */
    public KeyQueues(int size) {
        this(size, SUSPICION);
    }

    KeyQueues(int size, Duration suspicion) {
        this.suspicion = suspicion;

        for (int i = 1; i <= size; i++) {
            workers.add(Daemons.thread("tailrace-executor-worker-" + i, this::serve));
        }
    }

    public void start(Work todo) {
        this.whatToDo = todo;
        workers.forEach(Thread::start);
    }

    /** Queues records of one partition, in order. */
    synchronized void submit(Assignment assignment, Collection<DueRecord> records) {
        if (!isServed(assignment)) {
            return;
        }
        for (DueRecord record : records) {
            add(new Task(record, assignment, this), false);
        }
        notify();
    }

    /** Drops the queued rows of these partitions. Running rows finish, but their offsets are not committed. */
    void revoke(Collection<Assignment> assignments) {
        List<Task> remembered;
        synchronized (this) {
            assignments.forEach(Assignment::revoke);
            remembered = remembered(queue -> queue.assignment().isRevoked());
            queues.values().removeIf(queue -> queue.assignment().isRevoked());
            lines.removeRevoked();
        }
        forget(remembered);
    }

    private List<Task> remembered(Predicate<KeyQueue> forgotten) {
        return queues.values().stream()
                .filter(forgotten)
                .flatMap(KeyQueue::remembered)
                .toList();
    }

    private void forget(List<Task> tasks) {
        Work looked = whatToDo;
        if (looked != null && !tasks.isEmpty()) {
            try {
                looked.forgotten(tasks);
            } catch (RuntimeException bug) {
                LOG.error(
                        "Unexpected error while cleaning up {} dropped tasks; their rows are left unchanged",
                        tasks.size(),
                        bug);
            }
        }
    }

    /**
     * Runs the first rows of a partition, one per worker thread, in isolation: any of them may have crashed the
     * previous owner. Call before submitting its records.
     */
    synchronized void suspect(Assignment assignment) {
        assignment.suspects(workers.size());
    }

    private synchronized void trust(Assignment assignment) {
        assignment.suspects(0);
        lines.trust(assignment);
        notify();
    }

    /** Starts no more rows until {@link #release}. Used while the database is down. */
    public synchronized void hold() {
        held = true;
    }

    public synchronized void release() {
        held = false;
        notify();
    }

    public synchronized boolean isHeld() {
        return held;
    }

    public synchronized int running() {
        return running;
    }

    /** Drops all queued rows without settling their offsets. Does not wait for running rows. */
    public void stop() {
        List<Task> remembered;
        synchronized (this) {
            stopped = true;
            remembered = remembered(queue -> true);
            lines.clear();
            queues.clear();
            notifyAll();
        }
        forget(remembered);
    }

    /** Waits for the workers to exit after {@link #stop}. Returns false if rows are still running at the timeout. */
    public boolean awaitIdle(Duration atMost) throws InterruptedException {
        long deadline = System.nanoTime() + atMost.toNanos();
        for (Thread worker : workers) {
            TimeUnit.NANOSECONDS.timedJoin(worker, deadline - System.nanoTime());
        }
        return running() == 0;
    }

    @Override
    public void close() {
        stop();
        timer.shutdownNow();
    }

    synchronized void putBack(Task task) {
        if (isServed(task.assignment())) {
            // Use a new task: the old one may not have been removed from the queue yet.
            add(new Task(task.record(), task.assignment(), this), true);
            notify();
        }
    }

    private void add(Task task, boolean first) {
        KeyQueue.Id id = KeyQueue.Id.of(task);
        KeyQueue queue = queues.get(id);
        if (queue == null) {
            queue = new KeyQueue(id, this);
            queues.put(id, queue);
            lines.add(queue);
        }
        if (first) {
            queue.putFirst(task);
        } else {
            queue.putLast(task);
        }
    }

    synchronized boolean goesOn(Assignment assignment) {
        return !held && isServed(assignment);
    }

    private void serve() {
        KeyQueue queue = take();
        while (queue != null) {
            Work.Outcome outcome;
            try {
                outcome = Objects.requireNonNull(whatToDo).run(queue);
            } catch (Throwable bug) {
                LOG.error(
                        "Unexpected error in a worker; retrying the row in {} ms: {}",
                        AFTER_BUG.toMillis(),
                        queue.head().record(),
                        bug);
                outcome = Work.Outcome.again(AFTER_BUG);
            }
            queue = next(queue, outcome);
        }
    }

    /** Releases a queue and takes the next under one lock. It is often the same queue, so no other worker needs waking. */
    private @Nullable KeyQueue next(KeyQueue queue, Work.Outcome outcome) {
        Task head = queue.head();
        synchronized (this) {
            queue.end(outcome.finished());
            if (isServed(queue.assignment())) {
                ended(queue, head);
                requeue(queue, outcome.again().orElse(Duration.ZERO));
                return take();
            }
        }
        // Clean up outside the lock, but while still counted as running, so that shutdown does not close the pool
        // meanwhile.
        forget(queue.remembered().toList());
        ended(queue, head);
        return take();
    }

    /** Waits for a ready queue, and wakes another worker if more are ready. Returns null after {@link #stop}. */
    private synchronized @Nullable KeyQueue take() {
        while (!stopped && (held || !lines.hasNext())) {
            try {
                wait();
            } catch (InterruptedException late) {
                LOG.trace("Ignoring a late interrupt for a handler that has returned", late);
            }
        }
        if (stopped) {
            return null;
        }
        KeyQueue queue = Objects.requireNonNull(lines.next());
        Assignment assignment = queue.assignment();
        boolean suspect = lines.isSuspect(queue);
        queue.begin().suspect(suspect);
        if (suspect && assignment.isFirstSuspect()) {
            // The timeout starts with the first suspect, which may have waited for those of other partitions.
            timer.schedule(() -> trust(assignment), suspicion.toMillis(), TimeUnit.MILLISECONDS);
        }
        running++;
        if (lines.hasNext()) {
            notify();
        }
        return queue;
    }

    private synchronized void ended(KeyQueue queue, Task head) {
        running--;
        if (lines.back(queue) && head.isCounted()) {
            count(queue.assignment());
        }
    }

    private void requeue(KeyQueue queue, Duration wait) {
        if (queue.isEmpty()) {
            queues.remove(queue.id());
        } else if (wait.isZero()) {
            lines.add(queue);
        } else {
            timer.schedule(() -> unpark(queue), wait.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private boolean isServed(Assignment assignment) {
        return !stopped && !assignment.isRevoked();
    }

    /** Counts a suspect only after it has returned, so that the partition's other rows never run beside it. */
    private void count(Assignment assignment) {
        if (assignment.suspects() == 1) {
            trust(assignment);
        } else if (assignment.suspects() > 1) {
            assignment.suspects(assignment.suspects() - 1);
        }
    }

    private synchronized void unpark(KeyQueue queue) {
        if (isServed(queue.assignment())) {
            lines.add(queue);
            notify();
        }
    }
}
