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
 * What happens when a stream thread dies. Its transaction was never committed, so its rows are as they were: another thread takes its
 * place after a wait that grows while threads die. The successor waits, and not the dying thread, which still has its transaction to
 * abort: as long as that is open, readers of everything it has written stand still. Thread-safe.
 */
final class Outages implements StreamsUncaughtExceptionHandler, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Outages.class);

    private static final long FIRST_WAIT_MILLIS = 100;

    /** After an outage of Kafka all go on within so long. */
    private static final long LONGEST_WAIT_MILLIS = 10_000;

    /** Each death takes the partitions of the thread away from it, and their stores are read anew. */
    private static final long LONGEST_WAIT_BETWEEN_DEATHS_MILLIS = 60_000;

    /** A thread that lived for so long has worked. */
    private static final long CALM_MILLIS = 3 * LONGEST_WAIT_BETWEEN_DEATHS_MILLIS;

    private final Runnable wouldStart;
    private final Consumer<String> leaveGroup;
    private final BiConsumer<State, String> state;
    private final LongSupplier millis;
    private final CountDownLatch closing = new CountDownLatch(1);

    /** Guarded by {@code this}, as all below. */
    private final Queue<String> dead = new ArrayDeque<>();

    private int deaths;
    private long lastDeath;
    private @Nullable FailureKind kind;
    private boolean isOver = true;

    /**
     * Watches.
     *
     * @param wouldStart throws {@link StartRefused} if a start would be refused now
     * @param leaveGroup takes the name of a thread and its member out of the group: a static member stays in it when it dies, and
     *     keeps its partitions from its successor, which has another name, until its session is over
     * @param state hears what the router waits for, or why it has given up
     * @param millis a clock that nobody sets
     */
    Outages(Runnable wouldStart, Consumer<String> leaveGroup, BiConsumer<State, String> state, LongSupplier millis) {
        this.wouldStart = wouldStart;
        this.leaveGroup = leaveGroup;
        this.state = state;
        this.millis = millis;
    }

    /** Every thread has its partitions. Whether it can work shows later: the wait after the next death is none the shorter. */
    synchronized void over() {
        if (!isOver) {
            isOver = true;
            LOG.info("Router goes on");
        }
    }

    @Override
    public StreamThreadExceptionResponse handle(Throwable error) {
        Optional<String> hopeless = hopeless(error);
        if (hopeless.isPresent()) {
            LOG.error("Router has given up: {}", hopeless.get());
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
            LOG.error("Router thread ended; nothing it did was committed, another begins where it began", error);
        } else if (isOver) {
            LOG.warn("Router thread ended again, {} times in a row: {}", deaths, describe(error));
        }
        isOver = false;
    }

    /**
     * Called by a thread before it joins the group; returns at once unless it takes the place of a dead one.
     *
     * @throws StartRefused if a start would be refused: the thread dies of it, and the router gives up
     */
    void beforeJoining() {
        int tries = deaths();
        if (tries == 0) {
            return;
        }
        // While the cluster does not answer this thread would only die as well.
        for (; !closed(); tries++) {
            pause(Math.min(longestWait(), FIRST_WAIT_MILLIS << Math.min(tries - 1, 10)));
            try {
                buryTheDead();
                return;
            } catch (KafkaException unreachable) {
                LOG.debug("The cluster cannot be asked, so this is an outage", unreachable);
                if (Failures.needsOperator(unreachable)) {
                    state.accept(State.WAITING, describe(unreachable));
                }
            }
        }
    }

    /** One thread at a time: a successor may bear the name of a dead one, and must not be taken out of the group in its place. */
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

    /** Ends every wait. */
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

    /** What no other thread of this process would do better: a start that would be refused, and a library that cannot be loaded. */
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
                        : "a library cannot be loaded, start the process anew when that is mended: " + cause);
    }

    /** The innermost message names the culprit best. */
    private static String describe(Throwable error) {
        Throwable root = Failures.causes(error).reduce((outer, inner) -> inner).orElse(error);
        return root.getClass().getSimpleName() + ": " + root.getMessage() + KafkaErrors.advice(error);
    }
}
