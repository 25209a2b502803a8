package io.tailrace.executor.queue;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Deadline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A worker pool that runs the rows of one ordering key in order, and different keys in parallel.
 *
 * <p>There is a queue per partition and key, and one for each unkeyed row. One worker at a time has a queue. Queues of
 * partitions whose previous owner crashed run one at a time, so that another crash can be attributed to a single row.
 * Thread-safe: a single lock guards all state and is never held while a row runs.
 */
public final class KeyedWorkerPool implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KeyedWorkerPool.class);

    /** Long enough that a recurring bug does not flood the log. */
    private static final Duration ERROR_BACKOFF = Duration.ofSeconds(1);

    /** A row that crashes the process does so quickly. The limit keeps a slow row from stalling its partition. */
    private static final Duration ISOLATION_TIMEOUT = Duration.ofSeconds(10);

    /**
     * More than a partition has queued at a time. A crash rolls back a whole shared transaction, so isolation would never
     * reach a row at its end that causes the crash.
     */
    private static final int UNSHARED_AFTER_CRASH = 2_000;

    private final Map<KeyQueue.Id, KeyQueue> queues = new HashMap<>();
    private final Deque<KeyQueue> ready = new ArrayDeque<>();
    private final Deque<KeyQueue> readySuspects = new ArrayDeque<>();
    private final List<Thread> workers = new ArrayList<>();
    private final ScheduledThreadPoolExecutor timer = Daemons.timer("tailrace-executor-timer", 1);
    private final Duration isolationTimeout;
    private @Nullable Function<KeyQueue, Duration> processor;
    private Consumer<List<RowTask>> onDropped = tasks -> {};
    private @Nullable KeyQueue runningSuspect;
    private @Nullable PartitionAssignment lastSuspected;
    private int running;
    private boolean paused;
    private boolean stopped;

    /** Accepts rows at once, but runs none until {@link #start}. */
    public KeyedWorkerPool(int workerCount) {
        this(workerCount, ISOLATION_TIMEOUT);
    }

    KeyedWorkerPool(int workerCount, Duration isolationTimeout) {
        this.isolationTimeout = isolationTimeout;
        for (int i = 1; i <= workerCount; i++) {
            workers.add(Daemons.thread("tailrace-executor-worker-" + i, this::runWorker));
        }
    }

    /**
     * Starts the workers. They call the processor concurrently for different queues.
     *
     * @param processor processes a queue's head, and optionally rows after it, and returns the delay before the queue runs
     *     again. An exception indicates a bug; the head is then retried after a delay
     * @param onDropped cleans up tasks with an attachment on revocation or shutdown, while no worker has them
     */
    public void start(Function<KeyQueue, Duration> processor, Consumer<List<RowTask>> onDropped) {
        this.processor = processor;
        this.onDropped = onDropped;
        workers.forEach(Thread::start);
    }

    /** Queues records of one partition, in order. */
    public synchronized void submit(PartitionAssignment assignment, Collection<DueRecord> records) {
        if (!isActive(assignment)) {
            return;
        }
        for (DueRecord record : records) {
            RowTask task = new RowTask(record, assignment, this);
            if (assignment.unsharedRows > 0) {
                assignment.unsharedRows--;
                task.runAlone();
            }
            queueOf(task).putLast(task);
        }
        notify();
    }

    /** Drops the queued rows of these partitions. Running rows finish, but their offsets are not committed. */
    public void revoke(Collection<PartitionAssignment> assignments) {
        dropQueues(() -> assignments.forEach(PartitionAssignment::revoke));
    }

    /** Drops the queues that the change deactivates, and cleans up their tasks outside the lock. */
    private void dropQueues(Runnable deactivate) {
        Predicate<KeyQueue> isDropped = queue -> !isActive(queue.assignment());
        List<RowTask> dropped;
        synchronized (this) {
            deactivate.run();
            dropped = queues.values().stream()
                    .filter(isDropped)
                    .flatMap(KeyQueue::tasksWithAttachment)
                    .toList();
            queues.values().removeIf(isDropped);
            ready.removeIf(isDropped);
            readySuspects.removeIf(isDropped);
            notifyAll();
        }
        notifyDropped(dropped);
    }

    private void notifyDropped(List<RowTask> tasks) {
        if (!tasks.isEmpty()) {
            try {
                onDropped.accept(tasks);
            } catch (RuntimeException e) {
                LOG.error(
                        "Unexpected error while cleaning up {} dropped tasks; their rows are left unchanged",
                        tasks.size(),
                        e);
            }
        }
    }

    /**
     * Runs the first rows of a partition, one per worker thread, in isolation: any of them may have crashed the
     * previous owner. Call before submitting its records.
     */
    public synchronized void startIsolation(PartitionAssignment assignment) {
        assignment.suspects = workers.size();
        assignment.unsharedRows = UNSHARED_AFTER_CRASH;
    }

    /** Clears all suspects of a partition, including a running one, so that other partitions do not wait for it. */
    private synchronized void endIsolation(PartitionAssignment assignment) {
        assignment.suspects = 0;
        if (runningSuspect != null && runningSuspect.assignment() == assignment) {
            runningSuspect = null;
        }
        readySuspects.stream().filter(each -> each.assignment() == assignment).forEach(ready::add);
        readySuspects.removeIf(each -> each.assignment() == assignment);
        notify();
    }

    /** Starts no more rows until {@link #resume}. Used while the database is down. */
    public synchronized void pause() {
        paused = true;
    }

    public synchronized void resume() {
        paused = false;
        notify();
    }

    public synchronized boolean isPaused() {
        return paused;
    }

    public synchronized int busyWorkers() {
        return running;
    }

    /** Drops all queued rows without settling their offsets. Does not wait for running rows. */
    public void stop() {
        dropQueues(() -> stopped = true);
    }

    /** Waits for the workers to exit after {@link #stop}. Returns false if rows are still running at the timeout. */
    public boolean awaitIdle(Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        for (Thread worker : workers) {
            TimeUnit.NANOSECONDS.timedJoin(worker, deadline.remainingNanos());
        }
        return busyWorkers() == 0;
    }

    @Override
    public void close() {
        stop();
        timer.shutdownNow();
    }

    synchronized void resubmit(RowTask task) {
        if (isActive(task.assignment())) {
            // Use a new task: the old one may not have been removed from the queue yet.
            queueOf(task).putFirst(new RowTask(task.record(), task.assignment(), this));
            notify();
        }
    }

    /** A new queue is ready at once, so the caller must add a task before it releases the lock. */
    private KeyQueue queueOf(RowTask task) {
        return queues.computeIfAbsent(
                new KeyQueue.Id(task.assignment(), task.record().queueKey()), id -> {
                    KeyQueue queue = new KeyQueue(id, this);
                    addReady(queue);
                    return queue;
                });
    }

    synchronized boolean canContinue(PartitionAssignment assignment) {
        return !paused && isActive(assignment);
    }

    /** See {@link KeyQueue#collect}. */
    synchronized List<RowTask> collect(KeyQueue own, int limit, Predicate<RowTask> eligible) {
        List<RowTask> tasks = new ArrayList<>(own.leading(limit, eligible));
        int spare = Math.min(limit, ready.size() - (workers.size() - running));
        Iterator<KeyQueue> others = ready.iterator();
        for (int i = 0; i < spare && !tasks.isEmpty() && tasks.size() < limit; i++) {
            KeyQueue queue = others.next();
            if (tasks.addAll(queue.leading(limit - tasks.size(), eligible))) {
                others.remove();
                queue.acquire();
                own.borrowed.add(queue);
            }
        }
        return tasks;
    }

    private void runWorker() {
        KeyQueue queue = take();
        while (queue != null) {
            Duration wait = ERROR_BACKOFF;
            try {
                wait = Objects.requireNonNull(processor).apply(queue);
            } catch (Throwable e) {
                LOG.error(
                        "Unexpected error in a worker; retrying the row in {} ms: {}",
                        ERROR_BACKOFF.toMillis(),
                        queue.head().record(),
                        e);
            }
            queue = releaseAndTake(queue, wait);
        }
    }

    /** Releases a queue and takes the next under one lock. It is often the same queue, so no other worker needs waking. */
    private @Nullable KeyQueue releaseAndTake(KeyQueue queue, Duration wait) {
        RowTask head = queue.head();
        synchronized (this) {
            queue.borrowed.forEach(other -> release(other, Duration.ZERO));
            queue.borrowed.clear();
            if (isActive(queue.assignment())) {
                onRunFinished(queue, head);
                release(queue, wait);
                return take();
            }
            queue.release();
        }
        // Clean up outside the lock, but while still counted as running, so that shutdown does not close the pool
        // meanwhile.
        notifyDropped(queue.tasksWithAttachment().toList());
        onRunFinished(queue, head);
        return take();
    }

    /** Waits for a ready queue, and wakes another worker if more are ready. Returns null after {@link #stop}. */
    private synchronized @Nullable KeyQueue take() {
        while (!stopped && (paused || !hasReady())) {
            try {
                wait();
            } catch (InterruptedException e) {
                LOG.trace("Ignoring a late interrupt for a handler that has returned", e);
            }
        }
        if (stopped) {
            return null;
        }
        boolean suspect = runningSuspect == null && !readySuspects.isEmpty();
        KeyQueue queue = suspect ? takeSuspect() : ready.removeFirst();
        queue.acquire().suspect = suspect;
        running++;
        if (hasReady()) {
            notify();
        }
        return queue;
    }

    private KeyQueue takeSuspect() {
        // Alternate between partitions, so that none waits for all suspects of another.
        KeyQueue queue = readySuspects.stream()
                .filter(each -> each.assignment() != lastSuspected)
                .findFirst()
                .orElse(readySuspects.getFirst());
        readySuspects.remove(queue);
        PartitionAssignment assignment = queue.assignment();
        lastSuspected = assignment;
        runningSuspect = queue;
        if (!assignment.suspectStarted) {
            assignment.suspectStarted = true;
            // The timeout starts with the first suspect, which may have waited for those of other partitions.
            var unused =
                    timer.schedule(() -> endIsolation(assignment), isolationTimeout.toMillis(), TimeUnit.MILLISECONDS);
        }
        return queue;
    }

    private boolean hasReady() {
        return !ready.isEmpty() || (runningSuspect == null && !readySuspects.isEmpty());
    }

    private void addReady(KeyQueue queue) {
        (queue.assignment().suspects > 0 ? readySuspects : ready).addLast(queue);
    }

    private synchronized void onRunFinished(KeyQueue queue, RowTask head) {
        running--;
        if (runningSuspect == queue) {
            runningSuspect = null;
            // A suspect counts only after it has returned, so that the partition's other rows never run beside it.
            if (head.ranAsSuspect && --queue.assignment().suspects == 0) {
                endIsolation(queue.assignment());
            }
        }
    }

    private void release(KeyQueue queue, Duration wait) {
        queue.release();
        if (queue.isEmpty()) {
            queues.remove(queue.id, queue);
        } else if (!wait.isZero()) {
            var unused = timer.schedule(() -> markReady(queue), wait.toNanos(), TimeUnit.NANOSECONDS);
        } else if (isActive(queue.assignment())) {
            addReady(queue);
        }
    }

    private boolean isActive(PartitionAssignment assignment) {
        return !stopped && !assignment.isRevoked();
    }

    private synchronized void markReady(KeyQueue queue) {
        if (isActive(queue.assignment())) {
            addReady(queue);
            notify();
        }
    }
}
