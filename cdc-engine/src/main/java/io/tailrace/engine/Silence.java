package io.tailrace.engine;

import io.tailrace.engine.publish.Progress;
import io.tailrace.engine.source.SlotFigures;
import io.tailrace.engine.source.Source;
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
 * <p>Not thread-safe; the supervisor polls it many times a second.
 */
final class Silence {

    private static final Logger LOG = LoggerFactory.getLogger(Silence.class);

    private final String slot;
    private final Duration bound;
    private final Writer heartbeat;
    private final EngineState state;

    // When the stream was first seen silent with an idle or missing walsender.
    private long deafNanos;
    private boolean deaf;

    // When this detector last tried to write a heartbeat.
    private long writtenNanos;
    private boolean asked;
    private boolean written;
    private boolean refused;

    /** Writes a heartbeat; see {@link Source#heartbeat}. */
    interface Writer {
        void write() throws SQLException;
    }

    /** @param bound how long the stream may be silent before a stall is suspected */
    Silence(String slot, Duration bound, Writer heartbeat, EngineState state) {
        this.slot = Objects.requireNonNull(slot);
        this.bound = Objects.requireNonNull(bound);
        this.heartbeat = Objects.requireNonNull(heartbeat);
        this.state = Objects.requireNonNull(state);
    }

    /**
     * The progress of the stream at one moment.
     *
     * @param heartbeatAge time since the newest received heartbeat was written
     * @param progressAge time since the last progress of any kind
     * @param arrived whether this run has received a row or heartbeat
     * @param slot empty if the server does not respond
     */
    record Run(Duration heartbeatAge, Duration progressAge, boolean arrived, Optional<SlotFigures> slot) {

        static Run of(Progress progress) {
            return new Run(
                    progress.heartbeatAge().orElse(Duration.ZERO),
                    progress.age(),
                    progress.hasArrived(),
                    progress.slot());
        }
    }

    /** Returns the reason to end the run if the stream has stalled. */
    Optional<String> look(Run run, long nowNanos) {
        if (run.heartbeatAge().compareTo(bound) <= 0) {
            asked = false;
            tell(Optional.empty());
        } else if (!asked || nowNanos - writtenNanos > bound.toNanos()) {
            asked = true;
            writtenNanos = nowNanos;
            write();
        }
        boolean suspect = asked
                && written
                && run.progressAge().compareTo(bound) > 0
                && run.slot()
                        .map(seen -> !seen.active() || (run.arrived() && seen.waits()))
                        .orElse(false);
        if (!suspect) {
            deaf = false;
            return Optional.empty();
        }
        if (!deaf) {
            deaf = true;
            deafNanos = nowNanos;
        }
        return nowNanos - deafNanos > 2 * bound.toNanos()
                ? Optional.of(
                        "the stream has stalled: nothing received for %d s although a heartbeat was written, and the walsender %s"
                                .formatted(
                                        run.progressAge().toSeconds(),
                                        run.slot().map(SlotFigures::active).orElse(false) ? "waits" : "is gone"))
                : Optional.empty();
    }

    private void write() {
        try {
            heartbeat.write();
            written = true;
            tell(Optional.empty());
        } catch (SQLException e) {
            written = false;
            tell(Optional.of(String.valueOf(e.getMessage())));
        }
    }

    private void tell(Optional<String> obstacle) {
        state.heartbeatObstacle(obstacle.orElse(""));
        if (obstacle.isPresent() && !refused) {
            LOG.warn(
                    "Heartbeats cannot be written; capture continues, but the engine cannot measure its lag or detect a dead "
                            + "stream: slot={} {}",
                    slot,
                    obstacle.get());
        } else if (obstacle.isEmpty() && refused) {
            LOG.info("Heartbeats are written again: slot={}", slot);
        }
        refused = obstacle.isPresent();
    }
}
