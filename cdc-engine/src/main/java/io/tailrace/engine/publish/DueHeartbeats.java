package io.tailrace.engine.publish;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Deadline;
import io.tailrace.engine.source.ScheduledCommands;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a heartbeat at each of the {@link DueTimes}, so that the engine of an idle database reads a commit from which
 * it can make marks. If that fails, the next regular heartbeat serves. A second thread keeps the due times complete, by
 * scanning the table. Single use.
 */
public final class DueHeartbeats implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DueHeartbeats.class);

    private static final Duration RETRY = Duration.ofSeconds(5);

    private static final Duration SCAN_CHECK = Duration.ofMinutes(1);

    /** If a scan fails or takes longer, and the times are incomplete, there is a mark every second until one has ended. */
    private static final Duration USUAL_SCAN = Duration.ofSeconds(5);

    /** The connection for heartbeats is closed if it is not needed within this time. */
    private static final Duration MAX_IDLE = Duration.ofMinutes(1);

    private final DueTimes times;
    private final ScheduledCommands database;
    private final CaptureProgress progress;
    private final String slot;
    private final BackgroundLoop heartbeats;
    private final BackgroundLoop scans;

    /** The due time whose heartbeat is on its way. An engine that lags needs no more until it has read that one. */
    private long written = -1;

    /** By this time, the scan that is needed should have ended. */
    private volatile @Nullable Deadline scanDeadline;

    private boolean hasWarned;

    public DueHeartbeats(ScheduledCommands database, CaptureProgress progress, String slot) {
        this.times = progress.dueTimes();
        this.database = database;
        this.progress = progress;
        this.slot = slot;
        this.heartbeats = BackgroundLoop.paced("tailrace-due-" + slot, RETRY, this::writeIfDue, this::onBug)
                .whenEnded(database::disconnect);
        this.scans = BackgroundLoop.every("tailrace-due-scan-" + slot, SCAN_CHECK, this::scanIfNeeded, this::onBug);
    }

    public DueHeartbeats start() {
        scans.start();
        heartbeats.start();
        return this;
    }

    private Duration writeIfDue() {
        long now = progress.databaseNowMicros() / 1_000;
        Deadline deadline = scanDeadline;
        if (deadline != null && deadline.isExpired() && !times.isComplete(now)) {
            // A command may fall due in any second.
            times.add(now - Math.floorMod(now, 1_000) + 1_000, now);
        }
        long first = times.first().orElse(Long.MAX_VALUE);
        try {
            if (first != written) {
                written = first <= now && database.writeHeartbeat() >= first ? first : -1;
            }
        } catch (SQLException e) {
            LOG.debug("Failed to write a heartbeat for a scheduled command: slot={}", slot, e);
            database.disconnect();
            return RETRY;
        }
        if (first - now > MAX_IDLE.toMillis()) {
            database.disconnect();
        }
        // The few milliseconds cover the error in the estimate of the database's time.
        return Duration.ofMillis(DueTimes.STEP_MILLIS - Math.floorMod(now, DueTimes.STEP_MILLIS) + 5);
    }

    private void scanIfNeeded() {
        long now = progress.databaseNowMicros() / 1_000;
        if (!times.needsScan(now)) {
            return;
        }
        if (scanDeadline == null) {
            scanDeadline = Deadline.after(USUAL_SCAN);
        }
        try {
            List<Long> found = database.dueTimes(DueTimes.HORIZON, DueTimes.STEP_MILLIS);
            if (!scans.isStopped()) {
                times.addScan(found, now);
            }
            scanDeadline = null;
        } catch (SQLException e) {
            if (!hasWarned && !scans.isStopped()) {
                hasWarned = true;
                LOG.warn(
                        "The engine cannot read when scheduled commands are due, so it tells the routers the database's time"
                                + " every second. To avoid those records, let its role read all rows of the command table:"
                                + " slot={} error={}",
                        slot,
                        e.getMessage());
            }
        }
    }

    private void onBug(Throwable bug) {
        LOG.error("Unexpected error while watching the scheduled commands: slot={}", slot, bug);
    }

    @Override
    public void close() {
        heartbeats.stopNow();
        scans.stopNow();
        database.cancelScan();
    }
}
