package io.tailrace.operations.upkeep;

import io.tailrace.operations.WorkThrottle;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Function;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/** Begins the {@linkplain RetentionJob retention passes}, spreads each over time, and gives it its turns. Not thread-safe. */
final class RetentionSchedule {

    /** How long a pass scans before other jobs and an operator's purge get their turn. */
    static final Duration TURN = Duration.ofSeconds(50);

    private static final Duration BETWEEN_TURNS = Duration.ofSeconds(1);

    /** The pauses of a pass take at most the interval divided by this. */
    private static final int SPREAD = 2;

    /** The same, unless the previous pass was complete. An executor that is often restarted must reach all tables too. */
    private static final int HURRIED = 24;

    private record Pass(RetentionJob job, WorkThrottle pace, long startNanos) {}

    private final Duration interval;
    private final UpkeepMetrics metrics;
    private final Function<WorkThrottle, RetentionJob> newJob;
    private @Nullable Pass unfinished;
    private boolean wasComplete;

    RetentionSchedule(Duration interval, UpkeepMetrics metrics, Function<WorkThrottle, RetentionJob> newJob) {
        this.interval = interval;
        this.metrics = metrics;
        this.newJob = newJob;
    }

    /** Begins or continues a pass, and returns the delay until the next call. A failure ends the pass. */
    Duration runTurn(Connection session) throws SQLException {
        Pass pass = unfinished == null ? begin() : unfinished;
        abandon();
        if (!pass.job().runTurn(session, TURN)) {
            unfinished = pass;
            return BETWEEN_TURNS;
        }
        wasComplete = pass.job().isComplete();
        metrics.recordDuration(UpkeepMetrics.Job.RETENTION, Duration.ofNanos(System.nanoTime() - pass.startNanos()));
        return interval.minus(pass.pace().paused());
    }

    private Pass begin() {
        long startNanos = System.nanoTime();
        WorkThrottle pace = new WorkThrottle(interval.dividedBy(wasComplete ? SPREAD : HURRIED));
        try {
            return new Pass(newJob.apply(pace), pace, startNanos);
        } catch (KafkaException e) {
            metrics.recordPurgeBlocked(true);
            throw e;
        }
    }

    boolean hasUnfinishedPass() {
        return unfinished != null;
    }

    /** Makes the next call begin a new pass. */
    void abandon() {
        unfinished = null;
        wasComplete = false;
    }
}
