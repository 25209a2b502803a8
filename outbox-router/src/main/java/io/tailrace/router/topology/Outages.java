package io.tailrace.router.topology;

import io.tailrace.broker.Failures;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.failure.FailureKind;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a failed Kafka Streams thread with exponential backoff, or shuts the router down if the error is fatal.
 *
 * <p>The failed thread's transaction is aborted, so its rows are processed again. The backoff runs in the replacement
 * thread, because the failed thread's open transaction blocks all readers of its output. Thread-safe.
 */
final class Outages implements StreamsUncaughtExceptionHandler, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Outages.class);

    private static final long FIRST_WAIT_MILLIS = 100;

    /** Bounds the recovery time after a Kafka outage. */
    private static final long LONGEST_WAIT_MILLIS = 10_000;

    /** Longer for other errors, because each failure reassigns the thread's partitions and restores their stores. */
    private static final long LONGEST_WAIT_BETWEEN_DEATHS_MILLIS = 60_000;

    /** The backoff is reset after this long without a failure. */
    private static final long CALM_MILLIS = 3 * LONGEST_WAIT_BETWEEN_DEATHS_MILLIS;

    private final Runnable wouldStart;
    private final Consumer<String> leaveGroup;
    private final BiConsumer<State, String> state;
    private final LongSupplier millis;
    private final CountDownLatch closing = new CountDownLatch(1);

    /** This field and those below are guarded by {@code this}. */
    private final Queue<String> dead = new ArrayDeque<>();

    private int deaths;
    private long lastDeath;
    private @Nullable FailureKind kind;
    private boolean isOver = true;

    /**
     * @param wouldStart repeats the startup checks; throws {@link StartRefused} if they fail
     * @param leaveGroup removes the named thread's static member from the group. Otherwise the member would keep its
     *     partitions from the replacement until its session times out, by default after 45 s.
     * @param state receives health changes and their reasons
     * @param millis a monotonic clock
     */
    Outages(Runnable wouldStart, Consumer<String> leaveGroup, BiConsumer<State, String> state, LongSupplier millis) {
        this.wouldStart = wouldStart;
        this.leaveGroup = leaveGroup;
        this.state = state;
        this.millis = millis;
    }

    /**
     * Called when all threads have their partitions. Does not reset the backoff, because the first record may fail
     * again.
     */
    synchronized void over() {
        if (!isOver) {
            isOver = true;
            LOG.info("Router recovered from the thread failure");
        }
    }

    @Override
    public StreamThreadExceptionResponse handle(Throwable error) {
        Optional<String> hopeless = hopeless(error);
        if (hopeless.isPresent()) {
            LOG.error("Router stopped after a fatal error: {}", hopeless.get());
            state.accept(State.FAILED, hopeless.get());
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        }
        died(Thread.currentThread().getName(), error);
        state.accept(State.WAITING, describe(error));
        return StreamThreadExceptionResponse.REPLACE_THREAD;
    }

    private synchronized void died(String thread, Throwable error) {
        long now = millis.getAsLong();
        deaths = deaths > 0 && now - lastDeath < CALM_MILLIS ? deaths + 1 : 1;
        lastDeath = now;
        kind = Failures.kindOf(error).orElse(null);
        dead.add(thread);
        if (deaths == 1) {
            LOG.error("Router thread failed; a new thread resumes from the last commit", error);
        } else if (isOver) {
            LOG.warn("Router thread failed again, {} times in a row: {}", deaths, describe(error));
        }
        isOver = false;
    }

    /**
     * Delays a replacement thread before it joins the group. Returns at once for other threads.
     *
     * @throws StartRefused if the startup checks fail, which stops the router
     */
    void beforeJoining() {
        int tries = deaths();
        if (tries == 0) {
            return;
        }
        // Retry until the cluster responds, because this thread would otherwise fail too.
        for (; !closed(); tries++) {
            pause(Math.min(longestWait(), FIRST_WAIT_MILLIS << Math.min(tries - 1, 10)));
            try {
                buryTheDead();
                return;
            } catch (KafkaException unreachable) {
                LOG.debug("Kafka is unreachable; the replacement thread keeps waiting", unreachable);
                if (Failures.needsOperator(unreachable)) {
                    state.accept(State.WAITING, describe(unreachable));
                }
            }
        }
    }

    /** Synchronized, because a replacement may reuse a failed thread's name and must not be removed in its place. */
    private synchronized void buryTheDead() {
        if (dead.isEmpty()) {
            return;
        }
        wouldStart.run();
        while (!dead.isEmpty()) {
            leaveGroup.accept(dead.element());
            dead.remove();
        }
    }

    /** Wakes all threads that are in backoff. */
    @Override
    public void close() {
        closing.countDown();
    }

    private synchronized int deaths() {
        return dead.isEmpty() ? 0 : deaths;
    }

    private synchronized long longestWait() {
        return kind == FailureKind.PASSING ? LONGEST_WAIT_MILLIS : LONGEST_WAIT_BETWEEN_DEATHS_MILLIS;
    }

    private boolean closed() {
        return closing.getCount() == 0;
    }

    private void pause(long wait) {
        try {
            closing.await(wait, TimeUnit.MILLISECONDS);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            closing.countDown();
        }
    }

    /**
     * Returns a message if a new thread cannot help: the instance is fenced, a startup check fails or a library cannot
     * be loaded.
     */
    private static Optional<String> hopeless(Throwable error) {
        // Joining again would fence the other router in turn.
        if (Failures.causes(error).anyMatch(FencedInstanceIdException.class::isInstance)) {
            return Optional.of("another router has joined with the same router.instance-id and has replaced this one."
                    + " Give each router its own router.instance-id; the default is $HOSTNAME");
        }
        return Failures.causes(error)
                .filter(cause -> cause instanceof StartRefused || cause instanceof LinkageError)
                .findFirst()
                .map(cause -> cause instanceof StartRefused
                        ? String.valueOf(cause.getMessage())
                        : "a library cannot be loaded; fix the cause and restart the process: " + cause);
    }

    /** Uses the root cause, whose message is the most specific. */
    private static String describe(Throwable error) {
        Throwable root = Failures.causes(error).reduce((outer, inner) -> inner).orElse(error);
        return root.getClass().getSimpleName() + ": " + root.getMessage() + KafkaErrors.advice(error);
    }
}
