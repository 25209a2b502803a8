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
 * A queue per (partition, source, key), a queue of its own for each row without a key, and the workers that serve their heads. A queue is
 * with one worker at a time, so the rows of a key run in the order of the partition; different queues run side by side.
 *
 * <p>Thread-safe; one lock over everything, held for a few operations on collections and never while work is done.
 */
public final class KeyQueues implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KeyQueues.class);

    /** After a bug in the work: long enough not to fill the log. */
    private static final Duration AFTER_BUG = Duration.ofSeconds(1);

    /** A row that kills its process does so soon; what is slow must not hold up a partition for ever. */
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
     * Takes rows, and does nothing with them until {@link #start}.
     *
     * @param size how many heads are worked on at the same time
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

    /** Starts the workers. */
    public void start(Work todo) {
        this.whatToDo = todo;
        workers.forEach(Thread::start);
    }

    /** Queues what was read from one partition, in order. */
    synchronized void submit(Assignment assignment, Collection<DueRecord> records) {
        if (!isServed(assignment)) {
            return;
        }
        for (DueRecord record : records) {
            add(new Task(record, assignment, this), false);
        }
        notify();
    }

    /** Nothing of these partitions begins any more. What runs, runs to its end and settles its row; only its offset is lost. */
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
                LOG.error("Bug in the executor, rows are left as they were: {}", tasks.size(), bug);
            }
        }
    }

    /** The last owner of a partition left without a word: one of as many rows as he ran at a time may be why. Before anything of it is queued. */
    synchronized void suspect(Assignment assignment) {
        assignment.suspects(workers.size());
    }

    private synchronized void trust(Assignment assignment) {
        assignment.suspects(0);
        lines.trust(assignment);
        notify();
    }

    /** Hands out nothing until {@link #release}: what the rows need is down. */
    public synchronized void hold() {
        held = true;
    }

    /** Goes on after {@link #hold}. */
    public synchronized void release() {
        held = false;
        notify();
    }

    /** Whether nothing is handed out. */
    public synchronized boolean isHeld() {
        return held;
    }

    /** Heads that are being worked on. */
    public synchronized int running() {
        return running;
    }

    /** Nothing begins any more; what waits in queues is forgotten, its offsets do not pass. Does not wait for what runs. */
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

    /** After {@link #stop}: waits until nothing runs any more; false if that takes longer. */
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
            // A task of its own: the old one may still be on its way out of the queue.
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
                        "Bug in the executor, the row is tried again in {} ms: {}",
                        AFTER_BUG.toMillis(),
                        queue.head().record(),
                        bug);
                outcome = Work.Outcome.again(AFTER_BUG);
            }
            queue = next(queue, outcome);
        }
    }

    /** Gives back a queue and takes the next under one lock: often the same queue, so no other worker is woken. */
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
        // Outside the lock, and while this worker still counts as running: what it needs is not closed meanwhile.
        forget(queue.remembered().toList());
        ended(queue, head);
        return take();
    }

    /** Waits for a queue; null after a stop. A worker that leaves another queue behind wakes the next worker. */
    private synchronized @Nullable KeyQueue take() {
        while (!stopped && (held || !lines.hasNext())) {
            try {
                wait();
            } catch (InterruptedException late) {
                LOG.trace("Interrupt for a handler that has ended", late);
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
            // Counted from its first suspect, which may have waited for those of other partitions.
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

    /** One of its suspects did nothing. Not before it is back: who is trusted then may run beside nobody that is accused. */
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
