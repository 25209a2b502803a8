package io.tailrace.router.topology;

import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.streams.processor.api.ProcessingContext;
import org.jspecify.annotations.Nullable;

/**
 * Asks a stream thread to commit when it has caught up with its input. Not thread-safe.
 *
 * <p>Kafka Streams commits by the clock, even while records wait. On a busy machine, a short interval then leaves
 * little time between commits, and the router falls behind. Kafka Streams therefore gets an interval of at least
 * {@link #BACKLOG_INTERVAL}, and this class requests the earlier commits.
 *
 * <p>{@link GatedConsumer} polls through this class, because Kafka Streams polls only when it has processed all records.
 * {@link RouterProcessor} reports the work, and the producer or consumer reports each commit.
 */
public final class CommitPacer {

    /** The time between commits behind a backlog. */
    public static final Duration BACKLOG_INTERVAL = Duration.ofMillis(200);

    /** How long a commit waits for a fetch that is under way, unless the interval is shorter. */
    private static final long FETCH_WAIT_NANOS = Duration.ofMillis(5).toNanos();

    /** Kafka Streams does not tell processors and producers which consumer they work for. */
    private static final ThreadLocal<CommitPacer> OF_THREAD = new ThreadLocal<>();

    private final long intervalNanos;
    private final int maxPollRecords;
    private final LongSupplier nanoTime;

    /** The last task that has worked since a commit or a request. Its request commits all tasks of the thread. */
    private @Nullable ProcessingContext lastTask;

    private long dueNanos;
    private boolean hasPolledSinceCommit = true;
    private boolean isCaughtUp = true;

    /** @param interval the minimum time from the end of a commit to the next request */
    CommitPacer(Duration interval, int maxPollRecords, LongSupplier nanoTime) {
        this.intervalNanos = interval.toNanos();
        this.maxPollRecords = maxPollRecords;
        this.nanoTime = nanoTime;
        this.dueNanos = nanoTime.getAsLong();
    }

    /** Reports that a task of the current thread has processed a record or a timer. */
    static void onWork(ProcessingContext task) {
        CommitPacer pacer = OF_THREAD.get();
        if (pacer != null) {
            pacer.lastTask = task;
        }
    }

    /** Forgets a task of the current thread that is closed. As a standby, it would throw at a request. */
    static void onClose() {
        CommitPacer pacer = OF_THREAD.get();
        if (pacer != null) {
            pacer.lastTask = null;
        }
    }

    /** Reports that the current thread has committed, whether on request or not. */
    static void onCommit() {
        CommitPacer pacer = OF_THREAD.get();
        if (pacer != null) {
            pacer.lastTask = null;
            pacer.dueNanos = pacer.nanoTime.getAsLong() + pacer.intervalNanos;
            pacer.hasPolledSinceCommit = false;
        }
    }

    /** Polls, but not beyond the next commit. If that is due, requests it and returns no records. */
    <K, V> ConsumerRecords<K, V> poll(Duration timeout, Function<Duration, ConsumerRecords<K, V>> consumer) {
        OF_THREAD.set(this);
        Duration limit = timeout;
        // Kafka Streams keeps longer intervals itself.
        if (lastTask != null && intervalNanos < BACKLOG_INTERVAL.toNanos()) {
            // Consumers round timeouts down to milliseconds.
            long millisLeft = (dueNanos - nanoTime.getAsLong() + 999_999) / 1_000_000;
            if (isCaughtUp && millisLeft <= 0) {
                lastTask.commit();
                lastTask = null;
                // No commit follows during a rebalance, which ends only if the thread polls.
                dueNanos = nanoTime.getAsLong() + intervalNanos;
                isCaughtUp = false;
                return ConsumerRecords.empty();
            }
            limit = isCaughtUp
                    ? Duration.ofMillis(millisLeft)
                    : Duration.ofNanos(Math.min(FETCH_WAIT_NANOS, intervalNanos));
        }
        // Records that arrived during a commit may have newer ones behind them, which should join the next commit.
        // Not waiting tells them apart from records that arrive afterwards, which can be committed at once.
        if (!hasPolledSinceCommit) {
            limit = Duration.ZERO;
        }
        ConsumerRecords<K, V> records = consumer.apply(limit.compareTo(timeout) < 0 ? limit : timeout);
        isCaughtUp = records.isEmpty() || (hasPolledSinceCommit && records.count() < maxPollRecords);
        hasPolledSinceCommit = true;
        return records;
    }
}
