package io.tailrace.kafka.client;

import java.time.Duration;
import java.util.function.DoubleSupplier;

/**
 * Derives the pause after a Kafka commit from how long commits take. Not thread-safe.
 *
 * <p>A transaction costs about the same for one row as for hundreds. So a busy machine should commit less often and in
 * larger batches, which leaves time for the rows. The pause also lets the broker write its markers: it delays a
 * transaction that starts before that.
 *
 * <p>Commits are also slow if the brokers are far away, and a long pause would then only add latency. It is therefore
 * allowed only while the processors are busy.
 */
public final class CommitPace {

    private static final long MIN_PAUSE_NANOS = Duration.ofMillis(2).toNanos();

    /** The longest pause while processor time is to spare. */
    private static final long SHORT_PAUSE_NANOS = Duration.ofMillis(10).toNanos();

    /** The longest pause while none is. */
    private static final long LONG_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

    /** From this load on, the limit grows from the short to the long pause. */
    private static final double BUSY_LOAD = 0.8;

    /** The newest commit has one part in this many of the average. */
    private static final int SMOOTHING = 8;

    /** A commit counts as at most this many times the average, so that a single stall does not slow the next commits. */
    private static final int MAX_GROWTH = 3;

    private final double factor;
    private final DoubleSupplier load;
    private long pauseNanos = MIN_PAUSE_NANOS;

    /**
     * @param factor the pause as a multiple of a commit's average duration
     * @param load the share of the processors that is in use, from 0 to 1; see {@link ProcessorLoad}
     */
    public CommitPace(double factor, DoubleSupplier load) {
        this.factor = factor;
        this.load = load;
    }

    /** Records the duration of a commit, including its flush. */
    public void onCommit(long nanos) {
        long wanted = Math.min((long) (factor * nanos), MAX_GROWTH * pauseNanos);
        long average = Math.max(MIN_PAUSE_NANOS, pauseNanos + (wanted - pauseNanos) / SMOOTHING);
        pauseNanos = average <= SHORT_PAUSE_NANOS ? average : Math.min(average, limitNanos());
    }

    /** The least time from the end of a commit to the start of the next. */
    public long pauseNanos() {
        return pauseNanos;
    }

    private long limitNanos() {
        double shortage = Math.max(0, load.getAsDouble() - BUSY_LOAD) / (1 - BUSY_LOAD);
        return SHORT_PAUSE_NANOS + Math.round(shortage * (LONG_PAUSE_NANOS - SHORT_PAUSE_NANOS));
    }
}
