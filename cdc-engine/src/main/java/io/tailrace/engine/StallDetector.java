package io.tailrace.engine;

import io.tailrace.engine.publish.CaptureProgress;
import io.tailrace.engine.source.SlotStats;
import io.tailrace.engine.source.SourceDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a replication stream that has stalled on a dead connection, so that the engine can reconnect. TCP alone would
 * take about 15 minutes to notice.
 *
 * <p>When no heartbeat arrives, the detector writes one itself. That distinguishes a stalled stream from heartbeats
 * that cannot be written, which Debezium does not report.
 *
 * <p>A stream is also silent while the server decodes a very large transaction, and restarting it would repeat that
 * work forever. So a stall is reported only if the walsender stays idle for two further timeouts. If the run has
 * received nothing yet, the walsender must be gone, because a new run would read the same WAL again.
 *
 * <p>Not thread-safe; the supervisor polls it at least once a second.
 */
final class StallDetector {

    private static final Logger LOG = LoggerFactory.getLogger(StallDetector.class);

    private final String slot;
    private final Duration timeout;
    private final HeartbeatWriter heartbeat;
    private final EngineState state;

    // When the stream was first seen silent with an idle or missing walsender.
    private long suspectedSinceNanos;
    private boolean stallSuspected;

    // When this detector last tried to write a heartbeat.
    private long lastProbeNanos;
    private boolean probeAttempted;
    private boolean probeWritten;
    private boolean errorLogged;

    /** Writes a heartbeat; see {@link SourceDatabase#writeHeartbeat}. */
    interface HeartbeatWriter {
        void write() throws SQLException;
    }

    /** @param timeout how long the stream may be silent before a stall is suspected */
    StallDetector(String slot, Duration timeout, HeartbeatWriter heartbeat, EngineState state) {
        this.slot = Objects.requireNonNull(slot);
        this.timeout = Objects.requireNonNull(timeout);
        this.heartbeat = Objects.requireNonNull(heartbeat);
        this.state = Objects.requireNonNull(state);
    }

    /**
     * The progress of the stream at one moment.
     *
     * @param heartbeatAge time since the newest received heartbeat was written
     * @param progressAge time since the last progress of any kind
     * @param received whether this run has received a row or heartbeat
     * @param slot empty if the server does not respond
     */
    record StreamSample(Duration heartbeatAge, Duration progressAge, boolean received, Optional<SlotStats> slot) {

        static StreamSample of(CaptureProgress progress) {
            return new StreamSample(
                    progress.heartbeatAge().orElse(Duration.ZERO),
                    progress.timeSinceProgress(),
                    progress.hasReceived(),
                    progress.slotStats());
        }
    }

    /** Returns the reason to end the run if the stream has stalled. */
    Optional<String> check(StreamSample sample, long nowNanos) {
        if (sample.heartbeatAge().compareTo(timeout) <= 0) {
            probeAttempted = false;
            reportHeartbeatError(Optional.empty());
        } else if (!probeAttempted || nowNanos - lastProbeNanos > timeout.toNanos()) {
            probeAttempted = true;
            lastProbeNanos = nowNanos;
            write();
        }
        boolean suspect = probeAttempted
                && probeWritten
                && sample.progressAge().compareTo(timeout) > 0
                && sample.slot()
                        .map(stats -> !stats.active() || (sample.received() && stats.walSenderIdle()))
                        .orElse(false);
        if (!suspect) {
            stallSuspected = false;
            return Optional.empty();
        }
        if (!stallSuspected) {
            stallSuspected = true;
            suspectedSinceNanos = nowNanos;
        }
        return nowNanos - suspectedSinceNanos > 2 * timeout.toNanos()
                ? Optional.of(
                        "the stream has stalled: nothing received from PostgreSQL for %d s although a heartbeat was written, and the walsender %s"
                                .formatted(
                                        sample.progressAge().toSeconds(),
                                        sample.slot().map(SlotStats::active).orElse(false) ? "waits" : "is gone"))
                : Optional.empty();
    }

    private void write() {
        try {
            heartbeat.write();
            probeWritten = true;
            reportHeartbeatError(Optional.empty());
        } catch (SQLException e) {
            probeWritten = false;
            reportHeartbeatError(Optional.of(String.valueOf(e.getMessage())));
        }
    }

    private void reportHeartbeatError(Optional<String> error) {
        state.heartbeatError(error.orElse(""));
        if (error.isPresent() && !errorLogged) {
            LOG.warn(
                    "Heartbeats cannot be written; capture continues, but the engine cannot measure its lag or detect a dead "
                            + "stream: slot={} {}",
                    slot,
                    error.get());
        } else if (error.isEmpty() && errorLogged) {
            LOG.info(
                    "Heartbeats are written again, so the engine can measure its lag behind the database: slot={}",
                    slot);
        }
        errorLogged = error.isPresent();
    }
}
