package io.tailrace.executor.queue;

import io.tailrace.contract.Daemons;
import io.tailrace.executor.endpoint.Endpoint;
import io.tailrace.executor.queue.ReadyKeys.Turn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A worker pool that runs the rows of one ordering key in order, and different keys in parallel.
 *
 * <p>There is a queue per partition and key, and one for each unkeyed row. One worker at a time has a queue, and the
 * {@link Scheduler} decides which is next. Threads start on demand. Thread-safe: a single lock guards all state and is
 * never held while a row runs.
 */
public final class KeyedWorkerPool implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KeyedWorkerPool.class);

    /** Long enough that a recurring bug does not flood the log. */
    private static final Duration ERROR_BACKOFF = Duration.ofSeconds(1);

    /** Counts from the arrival of a flow's first row, so that the waits of several partitions do not add up. */
    private static final Duration ISOLATION_TIMEOUT = Duration.ofSeconds(10);

    /** While keys wait, the scheduler is asked this often whether a run has become slow or a hold has ended. That also keeps the channel's turn at an endpoint. */
    private static final Duration RECHECK_INTERVAL = ReadyKeys.SLOW_RUN.dividedBy(2);

    private final Map<KeyQueue.Id, KeyQueue> queues = new HashMap<>();
    private final Scheduler scheduler;
    private final ExecutorService threads = Executors.newCachedThreadPool(workerThreads());
    private final ScheduledThreadPoolExecutor timer = Daemons.timer("tailrace-executor-timer", 1);
    private final Duration isolationTimeout;

    private final Map<Scope, Future<?>> suspensions = new HashMap<>();
    private @Nullable Function<KeyQueue, Duration> processor;
    private Consumer<List<RowTask>> onDropped = _ -> {};
    private boolean isRecheckDue;
    private boolean paused;
    private boolean stopped;

    /**
     * Accepts rows at once, but runs none until {@link #start}.
     *
     * @param isExternal tests whether a name has an external handler
     * @param channel {@code commands}, or the name of a subscription
     * @param endpointOf returns empty for a name without a webhook
     */
    public KeyedWorkerPool(
            WorkerCounts workers,
            Predicate<String> isExternal,
            String channel,
            Function<String, Optional<Endpoint>> endpointOf) {
        this.scheduler = new Scheduler(
                workers, isExternal, new EndpointGate(new Endpoint.Sender(channel, this::wake), endpointOf));
        this.isolationTimeout = ISOLATION_TIMEOUT;
    }

    /** Creates a pool without webhooks. */
    public KeyedWorkerPool(WorkerCounts workers, Predicate<String> isExternal) {
        this(workers, isExternal, ISOLATION_TIMEOUT);
    }

    KeyedWorkerPool(WorkerCounts workers, Predicate<String> isExternal, Duration isolationTimeout) {
        this.scheduler = new Scheduler(workers, isExternal, EndpointGate.withoutEndpoints());
        this.isolationTimeout = isolationTimeout;
    }

    /** One worker may start another, which must not inherit what a handler has left on its thread, such as a tenant. */
    private static ThreadFactory workerThreads() {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        AtomicInteger count = new AtomicInteger();
        return task -> {
            Thread thread = Daemons.threadWithoutLocals("tailrace-executor-worker-" + count.incrementAndGet(), task);
            thread.setContextClassLoader(loader);
            return thread;
        };
    }

    /**
     * Starts the workers. They call the processor concurrently for different queues.
     *
     * @param processor processes a queue's head, and optionally rows after it, and returns the delay before the queue runs
     *     again. An exception indicates a bug; the head is then retried after a delay
     * @param onDropped cleans up tasks with an attachment on revocation or shutdown, while no worker has them
     */
    public synchronized void start(Function<KeyQueue, Duration> processor, Consumer<List<RowTask>> onDropped) {
        this.processor = processor;
        this.onDropped = onDropped;
        dispatch();
    }

    /** Queues records of one partition, in order. */
    public synchronized void submit(PartitionAssignment assignment, Collection<? extends QueuedRecord> records) {
        if (!isActive(assignment) || records.isEmpty()) {
            return;
        }
        Set<Flow> suspected = new HashSet<>();
        List<KeyQueue> newKeys = new ArrayList<>();
        for (QueuedRecord record : records) {
            RowTask task = new RowTask(record, assignment, this);
            if (scheduler.beginsTimeLimit(task)) {
                suspected.add(task.flow());
            }
            put(task, KeyQueue::putLast, newKeys::add);
        }
        newKeys.forEach(scheduler::addNew);
        if (!suspected.isEmpty()) {
            later(isolationTimeout, () -> scheduler.endIsolation(assignment, suspected));
        }
        dispatch();
    }

    synchronized void resubmit(RowTask task) {
        if (isActive(task.assignment())) {
            // Use a new task: the old one may not have been removed from the queue yet.
            put(task.copy(), KeyQueue::putFirst, scheduler::add);
            dispatch();
        }
    }

    private void put(RowTask task, BiConsumer<KeyQueue, RowTask> position, Consumer<KeyQueue> onNewKey) {
        KeyQueue queue = queues.computeIfAbsent(
                new KeyQueue.Id(task.assignment(), task.queueKey()), id -> new KeyQueue(id, this));
        boolean isNew = queue.isEmpty();
        position.accept(queue, task);
        if (isNew) {
            onNewKey.accept(queue);
        }
    }

    /** Drops the queued rows of these partitions. Running rows finish, but their offsets are not committed. */
    public void revoke(Collection<PartitionAssignment> assignments) {
        dropQueues(() -> assignments.forEach(assignment -> {
            assignment.revoke();
            scheduler.onRevoked(assignment);
        }));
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
            scheduler.remove(isDropped);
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

    /** Treats the partition's first rows as {@linkplain CrashIsolation suspects}. Call before submitting its records. */
    public synchronized void startIsolation(PartitionAssignment assignment) {
        scheduler.beginIsolation(assignment);
    }

    /**
     * Starts no row of the scope until the time has passed or it is {@linkplain #resume(Scope) resumed}. Does not prolong
     * an earlier suspension. A key whose worker returns without a delay, and with its head unfinished, keeps its place.
     * For rows from a lane, see {@link RowTask#wasRefused}.
     */
    public synchronized void suspend(Scope scope, Duration time) {
        scheduler.setSuspended(scope, true);
        if (!suspensions.containsKey(scope)) {
            suspensions.put(scope, timer.schedule(() -> resume(scope), time.toNanos(), TimeUnit.NANOSECONDS));
        }
    }

    /** Gives one row of a suspended {@linkplain RowTask#scope scope} a turn. The suspension then goes on. */
    public synchronized void allowOne(Scope scope) {
        scheduler.allowOne(scope);
        dispatch();
    }

    /** Starts no new rows of these flows until the time has passed. Replaces the previous hold. See {@link FloodWatch}. */
    public synchronized void hold(Set<Flow> flows, Duration time) {
        scheduler.hold(flows, System.nanoTime() + time.toNanos());
        dispatch();
    }

    /** Starts no more rows until {@link #resume()}. Used while the database is down. */
    public synchronized void pause() {
        paused = true;
    }

    public synchronized void resume() {
        paused = false;
        dispatch();
    }

    public synchronized void resume(Scope scope) {
        Optional.ofNullable(suspensions.remove(scope)).ifPresent(timeout -> timeout.cancel(false));
        scheduler.setSuspended(scope, false);
        dispatch();
    }

    public synchronized boolean isPaused() {
        return paused;
    }

    public synchronized int busyWorkers() {
        return scheduler.running();
    }

    public synchronized int busyExternalWorkers() {
        return scheduler.runningExternal();
    }

    /** Drops all queued rows without settling their offsets. Does not wait for running rows. */
    public void stop() {
        dropQueues(() -> stopped = true);
        threads.shutdown();
    }

    /** Waits for the workers to exit after {@link #stop}. Returns false if rows are still running at the timeout. */
    public boolean awaitIdle(Duration timeout) throws InterruptedException {
        return threads.awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS) || busyWorkers() == 0;
    }

    @Override
    public void close() {
        stop();
        timer.shutdownNow();
    }

    /** See {@link KeyQueue#collect}. */
    synchronized List<RowTask> collect(
            KeyQueue own, int limit, Predicate<RowTask> isAlike, Predicate<RowTask> eligible) {
        List<RowTask> tasks = new ArrayList<>(own.leading(limit, eligible));
        List<KeyQueue> borrowed = new ArrayList<>();
        if (!tasks.isEmpty() && tasks.size() < limit) {
            scheduler.lend(
                    own.flow(),
                    queue -> tasks.size() < limit && !isAlike.test(queue.first()),
                    queue -> tasks.addAll(queue.leading(limit - tasks.size(), eligible)) && borrowed.add(queue));
        }
        borrowed.forEach(KeyQueue::acquire);
        own.borrowed = borrowed;
        return tasks;
    }

    /** See {@link Scheduler#startSuccessor}. */
    synchronized @Nullable Turn startSuccessor(Turn turn, Predicate<RowTask> isWanted) {
        return stopped || paused ? null : scheduler.startSuccessor(turn, isWanted, System.nanoTime());
    }

    /** Gives a thread to each key that can start. */
    private void dispatch() {
        Turn turn = nextTurn();
        while (turn != null && startThread(turn)) {
            turn = nextTurn();
        }
        if (!isRecheckDue && !paused && scheduler.hasWaiting()) {
            isRecheckDue = true;
            later(RECHECK_INTERVAL, () -> isRecheckDue = false);
        }
    }

    private @Nullable Turn nextTurn() {
        return stopped || paused || processor == null ? null : scheduler.next(System.nanoTime());
    }

    private boolean startThread(Turn turn) {
        try {
            threads.execute(() -> work(turn));
            return true;
        } catch (OutOfMemoryError noThread) {
            endTurn(turn, ERROR_BACKOFF);
            LOG.error("Cannot start a worker's thread; its row waits: {}", noThread.toString());
            return false;
        }
    }

    private void work(Turn first) {
        Worker worker = new Worker(this);
        Turn turn = first;
        while (turn != null) {
            Duration wait = ERROR_BACKOFF;
            try {
                wait = Objects.requireNonNull(processor).apply(worker.begin(turn));
            } catch (Throwable e) {
                LOG.error(
                        "Unexpected error in a worker; retrying the row in {} ms: {}",
                        ERROR_BACKOFF.toMillis(),
                        worker.turn().head().record(),
                        e);
            }
            if (Thread.interrupted()) {
                LOG.trace("Ignoring a late interrupt for a handler that has returned");
            }
            turn = returnQueue(worker, wait);
        }
    }

    /** Returns this worker's next turn. It takes one itself, so a busy pool wakes no thread. */
    @Nullable
    Turn returnQueue(Worker worker, Duration wait) {
        KeyQueue queue = worker.turn().queue();
        synchronized (this) {
            if (isActive(queue.assignment())) {
                return endTurnAndTake(worker, wait);
            }
            queue.release();
        }
        // Clean up outside the lock, but while still counted as running, so that shutdown does not close the pool
        // meanwhile.
        notifyDropped(queue.tasksWithAttachment().toList());
        return endTurnAndTake(worker, wait);
    }

    private synchronized @Nullable Turn endTurnAndTake(Worker worker, Duration wait) {
        endTurn(worker.turn(), wait);
        Turn next = worker.successor != null ? worker.successor : nextTurn();
        dispatch();
        return next;
    }

    private void endTurn(Turn turn, Duration wait) {
        KeyQueue queue = turn.queue();
        for (KeyQueue other : queue.borrowed) {
            if (release(other)) {
                scheduler.add(other);
            }
        }
        queue.borrowed = List.of();
        boolean hasRows = release(queue);
        scheduler.finish(turn, hasRows && wait.isZero(), System.nanoTime());
        if (hasRows && !wait.isZero()) {
            later(wait, () -> {
                if (isActive(queue.assignment())) {
                    scheduler.addAfterBackoff(queue);
                }
            });
        }
    }

    /** Returns whether the queue has rows left to run. */
    private boolean release(KeyQueue queue) {
        queue.release();
        if (queue.isEmpty()) {
            queues.remove(queue.id, queue);
        }
        return !queue.isEmpty() && isActive(queue.assignment());
    }

    /** Makes a change under the lock after a delay, and starts the keys that can run then. */
    private void later(Duration delay, Runnable change) {
        var _ = timer.schedule(() -> changeAndDispatch(change), delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Another channel calls this under its own lock, so the timer takes this one. */
    private void wake() {
        try {
            later(Duration.ZERO, () -> {});
        } catch (RejectedExecutionException closed) {
            LOG.trace("A closed pool was offered a place at an endpoint");
        }
    }

    private synchronized void changeAndDispatch(Runnable change) {
        change.run();
        dispatch();
    }

    private boolean isActive(PartitionAssignment assignment) {
        return !stopped && !assignment.isRevoked();
    }
}
