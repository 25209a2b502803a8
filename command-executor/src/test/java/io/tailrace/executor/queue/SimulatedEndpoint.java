package io.tailrace.executor.queue;

import io.tailrace.executor.endpoint.Endpoint;
import io.tailrace.executor.endpoint.Endpoint.Outcome;
import io.tailrace.executor.endpoint.Endpoints;
import io.tailrace.executor.queue.ReadyKeys.Turn;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * A web server whose workers take requests from one queue, and the real schedulers of the channels that send them. Times
 * are simulated, in milliseconds.
 */
final class SimulatedEndpoint implements AutoCloseable {

    /** What a claim or a stamp takes. */
    private static final long TRANSACTION = 2;

    /** Longer than that of a real pool, to save time. */
    private static final long RECHECK = 240;

    /** The default of {@code retry-after}. */
    private static final long RETRY_AFTER = 10_000;

    /** The work of rows that are stamped without a request, as paused ones are. */
    static final LongSupplier NOT_SENT = () -> 0;

    /** The rows that were added together. */
    static final class Jobs {
        private final LongSupplier work;
        int left;

        private Jobs(int count, LongSupplier work) {
            this.left = count;
            this.work = work;
        }
    }

    private record Event(long at, long order, Runnable action) {}

    /** The longest that a request, or a visitor of the application, has waited for a worker. */
    long longestQueue;

    long longestRequest;
    int mostRunning;
    int refusals;

    /** Whether the server answers 503 instead of queueing a request. */
    boolean refusesWhenFull;

    /** The names for which the proxy answers 502. */
    Predicate<String> isDown = _ -> false;

    /** The names of which the application accepts one request a second, and answers 429 to the others. */
    Predicate<String> isThrottled = _ -> false;

    /** The names that the server answers without a worker, even when it is full. */
    Predicate<String> needsNoWorker = _ -> false;

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));

    /** When each worker becomes free. */
    private final PriorityQueue<Long> workers;

    /** Only lends its lock to the queues. */
    private final KeyedWorkerPool owner = new KeyedWorkerPool(WorkerCounts.of(1, false), _ -> false);

    private final PartitionAssignment partition = SimulatedWorkers.partition(0);
    private final Map<RowTask, Jobs> rows = new HashMap<>();
    private final List<Jobs> all = new ArrayList<>();
    private final long timeout;
    private long now;
    private long throttledUntil;
    private long sequence;
    private int running;

    SimulatedEndpoint(int workers, long timeout) {
        this.timeout = timeout;
        this.workers = new PriorityQueue<>(Collections.nCopies(workers, 0L));
    }

    /** Returns what one more executor knows of the server. */
    Endpoint executor() {
        return new Endpoints(this::nanos).of(URI.create("http://shop.invalid"));
    }

    Channel commands(Endpoint executor) {
        return new Channel("commands", WorkerCounts.of(8, false), executor);
    }

    Channel subscription(Endpoint executor) {
        return new Channel("crm", WorkerCounts.ofOneWebhook(4), executor);
    }

    final class Channel {
        private final String name;
        private final Endpoint endpoint;
        private final Scheduler scheduler;
        private boolean isRecheckDue;

        private Channel(String name, WorkerCounts counts, Endpoint endpoint) {
            this.name = name;
            this.endpoint = endpoint;
            Endpoint.Sender sender = new Endpoint.Sender(name, () -> after(0, this::dispatch));
            this.scheduler = new Scheduler(counts, _ -> true, new EndpointGate(sender, _ -> Optional.of(endpoint)));
        }

        /** Adds rows without a key, spread over so many names. */
        Jobs add(int count, int names, LongSupplier work) {
            Jobs jobs = new Jobs(count, work);
            for (int i = 0; i < count; i++) {
                add(new Flow("job" + i % names, null), jobs);
            }
            return begin(jobs);
        }

        Jobs add(int count, Flow flow, LongSupplier work) {
            Jobs jobs = new Jobs(count, work);
            for (int i = 0; i < count; i++) {
                add(flow, jobs);
            }
            return begin(jobs);
        }

        private void add(Flow flow, Jobs jobs) {
            long offset = sequence++;
            RowTask task = new RowTask(SimulatedWorkers.record(partition, offset, flow, false), partition, owner);
            KeyQueue queue = new KeyQueue(new KeyQueue.Id(partition, offset), owner);
            queue.putLast(task);
            rows.put(task, jobs);
            scheduler.addNew(queue);
        }

        private Jobs begin(Jobs jobs) {
            all.add(jobs);
            after(0, this::dispatch);
            return jobs;
        }

        private void dispatch() {
            for (Turn next = scheduler.next(nanos()); next != null; next = scheduler.next(nanos())) {
                Turn turn = next;
                mostRunning = Math.max(mostRunning, ++running);
                after(TRANSACTION, () -> send(turn));
            }
            if (!isRecheckDue && scheduler.hasWaiting()) {
                isRecheckDue = true;
                after(RECHECK, () -> {
                    isRecheckDue = false;
                    dispatch();
                });
            }
        }

        /** Like a webhook, it waits for another minute after its timeout. Only a refused row is sent again. */
        private void send(Turn turn) {
            Jobs jobs = Objects.requireNonNull(rows.remove(turn.head()));
            if (jobs.work.equals(NOT_SENT)) {
                after(TRANSACTION, () -> end(turn, jobs));
                return;
            }
            String job = turn.head().flow().name();
            Endpoint.Request request = endpoint.begin(name, job);
            if (isDown.test(job)) {
                refuse(turn, jobs, request, Outcome.UNREACHABLE);
                return;
            }
            boolean needsWorker = !needsNoWorker.test(job);
            boolean isFull = refusesWhenFull && needsWorker && workers.element() > now;
            if (isFull || (isThrottled.test(job) && now < throttledUntil)) {
                refuse(turn, jobs, request, Outcome.BUSY);
                return;
            }
            if (isThrottled.test(job)) {
                throttledUntil = now + 1_000;
            }
            long queued = needsWorker ? Math.max(0, workers.remove() - now) : 0;
            long time = queued + jobs.work.getAsLong();
            if (needsWorker) {
                workers.add(now + time);
            }
            longestQueue = Math.max(longestQueue, queued);
            longestRequest = Math.max(longestRequest, time);
            long limit = timeout + 60_000;
            after(Math.min(time, limit), () -> request.end(time > limit ? Outcome.TIMED_OUT : Outcome.ACCEPTED));
            after(Math.min(time, limit) + TRANSACTION, () -> end(turn, jobs));
        }

        private void refuse(Turn turn, Jobs jobs, Endpoint.Request request, Outcome outcome) {
            Flow flow = turn.head().flow();
            refusals++;
            jobs.left++;
            request.end(outcome);
            after(TRANSACTION, () -> end(turn, jobs));
            after(RETRY_AFTER, () -> {
                add(flow, jobs);
                dispatch();
            });
        }

        private void end(Turn turn, Jobs jobs) {
            running--;
            jobs.left--;
            turn.head().finish();
            turn.queue().release();
            scheduler.finish(turn, false, nanos());
            dispatch();
        }
    }

    /** Returns how long it took until all rows had finished. */
    long finish() {
        long start = now;
        all.forEach(this::finish);
        return now - start;
    }

    /** Returns how long it took until these rows had finished. */
    long finish(Jobs jobs) {
        long start = now;
        while (jobs.left > 0) {
            Event event = events.remove();
            now = event.at();
            event.action().run();
        }
        return now - start;
    }

    void pass(long millis) {
        Jobs timer = new Jobs(1, () -> 0);
        after(millis, () -> timer.left--);
        finish(timer);
    }

    private void after(long millis, Runnable action) {
        events.add(new Event(now + millis, sequence++, action));
    }

    private long nanos() {
        return TimeUnit.MILLISECONDS.toNanos(now);
    }

    @Override
    public void close() {
        owner.close();
    }
}
