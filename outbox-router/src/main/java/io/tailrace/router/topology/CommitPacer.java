package io.tailrace.router.topology;

import io.tailrace.kafka.client.CommitPace;
import io.tailrace.kafka.client.PollLimit;
import io.tailrace.kafka.client.ProcessorLoad;
import io.tailrace.router.metrics.UncommittedActivity;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.streams.processor.api.ProcessingContext;
import org.jspecify.annotations.Nullable;

/**
 * Asks a stream thread to commit when it has caught up with its input and its due work. Not thread-safe.
 *
 * <p>Kafka Streams commits by the clock, even while records wait. On a busy machine, a short interval then leaves
 * little time between commits, and the router falls behind. Kafka Streams therefore gets an interval of at least
 * {@link #BACKLOG_INTERVAL}, and this class requests the earlier commits.
 *
 * <p>The router's input arrives in whole transactions of the engine, so it commits once for each. A short pause after
 * each commit, from a {@link CommitPace} or the configured interval, bounds the commits that timers and replies cause.
 *
 * <p>{@link GatedConsumer} polls through this class, because Kafka Streams polls only when it has processed all records.
 * {@link RouterProcessor} reports the work and the timers, and the producer or consumer reports each commit.
 */
public final class CommitPacer {

    /** The time between commits behind a backlog. */
    public static final Duration BACKLOG_INTERVAL = Duration.ofMillis(200);

    /** How long a commit waits for a fetch that is under way, unless the interval is shorter. */
    private static final long FETCH_WAIT_NANOS = Duration.ofMillis(5).toNanos();

    /** How often Kafka Streams gets to look at its own commit interval while work is uncommitted. */
    private static final long INTERVAL_CHECK_NANOS = Duration.ofMillis(10).toNanos();

    /** Short, so that the router is ready for the engine's next transaction. */
    private static final double PAUSE_PER_COMMIT = 1;

    /** Kafka Streams does not tell processors and producers which consumer they work for. */
    private static final ThreadLocal<CommitPacer> OF_THREAD = new ThreadLocal<>();

    private final Optional<Duration> fixedInterval;
    private final CommitPace pace = new CommitPace(PAUSE_PER_COMMIT, ProcessorLoad::recent);
    private final TaskTimers timers = new TaskTimers();
    private final TickTurns turns = new TickTurns();
    private final int maxPollRecords;
    private final LongSupplier nanoTime;

    /** The last task that has worked since a commit or a request. Its request commits all tasks of the thread. */
    private @Nullable ProcessingContext lastTask;

    /** When a commit was requested, until it has ended or the thread polls again. */
    private OptionalLong requestNanos = OptionalLong.empty();

    private long dueNanos;
    private boolean hasPolledSinceCommit = true;
    private boolean isCaughtUp = true;

    /** @param fixedInterval the least time from the end of a commit to the next request; empty if it adapts */
    CommitPacer(Optional<Duration> fixedInterval, int maxPollRecords, LongSupplier nanoTime) {
        this.fixedInterval = fixedInterval;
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

    /** Reports that a task of the current thread has replaced its timer. */
    static void onTimerSet(ProcessingContext task, Duration delay) {
        CommitPacer pacer = OF_THREAD.get();
        if (pacer != null) {
            pacer.timers.set(task, pacer.nanoTime.getAsLong() + delay.toNanos());
        }
    }

    /** The turns of the current thread. A thread that never polls, such as a test driver's, has none to wait for. */
    static TickTurns turns() {
        CommitPacer pacer = OF_THREAD.get();
        return pacer == null ? new TickTurns() : pacer.turns;
    }

    /** Whether Kafka Streams is about to commit on the current thread, because it was asked to. */
    static boolean isCommitRequested() {
        CommitPacer pacer = OF_THREAD.get();
        return pacer != null && pacer.requestNanos.isPresent();
    }

    /** Forgets a task of the current thread that is closed. As a standby, it would throw at a request. */
    static void onClose(ProcessingContext task) {
        CommitPacer pacer = OF_THREAD.get();
        if (pacer != null) {
            pacer.timers.remove(task);
            pacer.lastTask = null;
        }
    }

    /** Reports that the current thread has committed, whether on request or not. */
    static void onCommit() {
        UncommittedActivity.commit();
        CommitPacer pacer = OF_THREAD.get();
        if (pacer != null) {
            pacer.lastTask = null;
            long now = pacer.nanoTime.getAsLong();
            pacer.requestNanos.ifPresent(requested -> pacer.pace.onCommit(now - requested));
            pacer.requestNanos = OptionalLong.empty();
            pacer.dueNanos = now + pacer.intervalNanos();
            pacer.hasPolledSinceCommit = false;
        }
    }

    /** Polls, but not beyond the next commit or timer. If a commit is due, requests it and returns no records. */
    <K, V> ConsumerRecords<K, V> poll(Duration timeout, Function<Duration, ConsumerRecords<K, V>> consumer) {
        OF_THREAD.set(this);
        requestNanos = OptionalLong.empty();
        isCaughtUp = isCaughtUp && !turns.isAnyBehind();
        turns.onPoll();
        long now = nanoTime.getAsLong();
        long limitNanos = Math.min(timeout.toNanos(), Math.max(1, timers.nanosUntilNext(now)));
        if (lastTask != null) {
            if (intervalNanos() >= BACKLOG_INTERVAL.toNanos()) {
                // Kafka Streams keeps longer intervals itself.
                limitNanos = Math.min(limitNanos, INTERVAL_CHECK_NANOS);
            } else if (isCaughtUp && dueNanos - now <= 0) {
                requestCommit(lastTask, now);
                return ConsumerRecords.empty();
            } else {
                limitNanos =
                        Math.min(limitNanos, isCaughtUp ? dueNanos - now : Math.min(FETCH_WAIT_NANOS, intervalNanos()));
            }
        }
        // Records that arrived during a commit may have newer ones behind them, which should join the next commit.
        // Not waiting tells them apart from records that arrive afterwards, which can be committed at once.
        if (!hasPolledSinceCommit) {
            limitNanos = 0;
        }
        // Consumers round timeouts down to milliseconds.
        ConsumerRecords<K, V> records = consumer.apply(Duration.ofMillis((limitNanos + 999_999) / 1_000_000));
        isCaughtUp = records.isEmpty()
                || (hasPolledSinceCommit && records.count() < maxPollRecords && !PollLimit.isReachedBy(records));
        hasPolledSinceCommit = true;
        return records;
    }

    private void requestCommit(ProcessingContext task, long now) {
        task.commit();
        lastTask = null;
        requestNanos = OptionalLong.of(now);
        // No commit follows during a rebalance, which ends only if the thread polls.
        dueNanos = now + intervalNanos();
        isCaughtUp = false;
    }

    private long intervalNanos() {
        return fixedInterval.isPresent() ? fixedInterval.get().toNanos() : pace.pauseNanos();
    }
}
