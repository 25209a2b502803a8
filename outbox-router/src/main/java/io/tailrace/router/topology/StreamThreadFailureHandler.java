package io.tailrace.router.topology;

import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.failure.FailureKind;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaErrors;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a failed Kafka Streams thread with exponential backoff, or shuts the router down if the error is fatal.
 *
 * <p>The failed thread's transaction is aborted, so its rows are processed again. The backoff runs in the replacement
 * thread, because the failed thread's open transaction blocks all readers of its output. Thread-safe.
 */
public final class StreamThreadFailureHandler implements StreamsUncaughtExceptionHandler, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StreamThreadFailureHandler.class);

    private static final long INITIAL_BACKOFF_MILLIS = 100;

    /** Bounds the recovery time after a Kafka outage. */
    private static final long MAX_OUTAGE_BACKOFF_MILLIS = 10_000;

    /** Longer for other errors, because each failure reassigns the thread's partitions and restores their stores. */
    private static final long MAX_BACKOFF_MILLIS = 60_000;

    /** The backoff is reset after this long without a failure. */
    private static final long BACKOFF_RESET_MILLIS = 3 * MAX_BACKOFF_MILLIS;

    private final Runnable startupCheck;
    private final Consumer<String> removeMember;
    private final BiConsumer<State, String> healthListener;
    private final LongSupplier clockMillis;
    private final StopSignal closing = new StopSignal();

    /** This field and those below are guarded by {@code this}. */
    private final Queue<String> failedThreads = new ArrayDeque<>();

    private int failureCount;
    private long lastFailureMillis;
    private @Nullable FailureKind lastFailureKind;
    private boolean recovered = true;

    /**
     * @param startupCheck repeats the startup checks; throws {@link StartRefused} if they fail
     * @param removeMember removes the named thread's static member from the group. Otherwise the member would keep its
     *     partitions from the replacement until its session times out.
     * @param healthListener receives health changes and their reasons
     * @param clockMillis a monotonic clock
     */
    public StreamThreadFailureHandler(
            Runnable startupCheck,
            Consumer<String> removeMember,
            BiConsumer<State, String> healthListener,
            LongSupplier clockMillis) {
        this.startupCheck = startupCheck;
        this.removeMember = removeMember;
        this.healthListener = healthListener;
        this.clockMillis = clockMillis;
    }

    /**
     * Called when all threads have their partitions. Does not reset the backoff, because the first record may fail
     * again.
     */
    public synchronized void onRunning() {
        if (!recovered) {
            recovered = true;
            LOG.info("Router recovered from the thread failure");
        }
    }

    @Override
    public StreamThreadExceptionResponse handle(Throwable error) {
        Optional<String> fatalReason = fatalReason(error);
        if (fatalReason.isPresent()) {
            LOG.error("Router stopped after a fatal error: {}", fatalReason.get());
            healthListener.accept(State.FAILED, fatalReason.get());
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        }
        recordFailure(Thread.currentThread().getName(), error);
        healthListener.accept(State.WAITING, describe(error));
        return StreamThreadExceptionResponse.REPLACE_THREAD;
    }

    private synchronized void recordFailure(String thread, Throwable error) {
        long now = clockMillis.getAsLong();
        failureCount = failureCount > 0 && now - lastFailureMillis < BACKOFF_RESET_MILLIS ? failureCount + 1 : 1;
        lastFailureMillis = now;
        lastFailureKind = FailureKinds.kindOf(error).orElse(null);
        failedThreads.add(thread);
        if (failureCount == 1) {
            LOG.error("Router thread failed; a new thread resumes from the last commit", error);
        } else if (recovered) {
            LOG.warn("Router thread failed again, {} times in a row: {}", failureCount, describe(error));
        }
        recovered = false;
    }

    /**
     * Delays a replacement thread before it joins the group. Returns at once for other threads.
     *
     * @throws StartRefused if the startup checks fail, which stops the router
     */
    void beforeJoining() {
        if (!hasFailedThreads()) {
            return;
        }
        // Retry until the cluster responds, because this thread would otherwise fail too.
        for (int retries = 0; !closing.isStopped(); retries++) {
            backOff(backoffMillis(retries));
            try {
                removeFailedMembers();
                return;
            } catch (KafkaException e) {
                LOG.debug("Kafka is unreachable; the replacement thread keeps waiting", e);
                if (FailureKinds.needsOperator(e)) {
                    healthListener.accept(State.WAITING, describe(e));
                }
            }
        }
    }

    /** Synchronized, because a replacement may reuse a failed thread's name and must not be removed in its place. */
    private synchronized void removeFailedMembers() {
        if (failedThreads.isEmpty()) {
            return;
        }
        startupCheck.run();
        while (!failedThreads.isEmpty()) {
            removeMember.accept(failedThreads.element());
            failedThreads.remove();
        }
    }

    /** Wakes all threads that are in backoff. */
    @Override
    public void close() {
        closing.stop();
    }

    private synchronized boolean hasFailedThreads() {
        return !failedThreads.isEmpty();
    }

    /** Returns the wait of a replacement thread that has found Kafka unreachable this many times. */
    synchronized long backoffMillis(int retries) {
        long max = lastFailureKind == FailureKind.TRANSIENT ? MAX_OUTAGE_BACKOFF_MILLIS : MAX_BACKOFF_MILLIS;
        return Math.min(max, INITIAL_BACKOFF_MILLIS << Math.min(failureCount - 1 + retries, 10));
    }

    private void backOff(long delayMillis) {
        if (!closing.sleep(Duration.ofMillis(delayMillis))) {
            // An interrupt counts as a close.
            closing.stop();
        }
    }

    /**
     * Returns a message if a new thread cannot help: the instance is fenced, a store stays locked, a startup check fails
     * or a library cannot be loaded. No number of failures is fatal, because an outage or a full disk can last.
     */
    private static Optional<String> fatalReason(Throwable error) {
        // Joining again would fence the other router in turn.
        if (FailureKinds.hasCause(error, FencedInstanceIdException.class)) {
            return Optional.of("another router has joined with the same router.instance-id and has replaced this one."
                    + " Give each router its own router.instance-id; the default is $HOSTNAME");
        }
        if (FailureKinds.causes(error).anyMatch(StreamThreadFailureHandler::isLeakedLock)) {
            return Optional.of("a failed thread has left a store of the router open and locked; restart the process. "
                    + describe(error));
        }
        return FailureKinds.causes(error)
                .filter(cause -> cause instanceof StartRefused || cause instanceof LinkageError)
                .findFirst()
                .map(cause -> cause instanceof StartRefused
                        ? String.valueOf(cause.getMessage())
                        : "a library cannot be loaded; fix the cause and restart the process: " + cause);
    }

    /**
     * A thread opens a store only while it holds Kafka Streams' lock on the task's directory. So no task owns a store
     * that is still open then, and nothing will close it. RocksDB has no error code for this.
     */
    private static boolean isLeakedLock(Throwable cause) {
        return cause instanceof RocksDBException
                && String.valueOf(cause.getMessage()).contains("lock hold by current process");
    }

    /** Uses the root cause, whose message is the most specific. */
    private static String describe(Throwable error) {
        Throwable root = FailureKinds.causes(error).reduce((_, inner) -> inner).orElse(error);
        return root.getClass().getSimpleName() + ": " + root.getMessage() + KafkaErrors.advice(error);
    }
}
