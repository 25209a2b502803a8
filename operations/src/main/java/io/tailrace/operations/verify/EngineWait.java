package io.tailrace.operations.verify;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for the engine by the position of its slot. Not thread-safe. */
record EngineWait(Tables tables, TailraceConfig config, Progress progress) {

    private static final Duration SLOT_POLL_INTERVAL = Duration.ofMillis(100);

    private record Slot(boolean hasPassed, boolean isActive) {}

    /**
     * Waits until the engine's slot confirms all that is committed now. Returns false after the timeout, without a slot,
     * or if no engine streams and none can start.
     */
    boolean await(Duration timeout, BooleanSupplier isRefused) throws SQLException {
        String lsn = tables.query("SELECT pg_current_wal_insert_lsn()::text", row -> row.getString(1))
                .getFirst();
        Deadline deadline = Deadline.after(timeout);
        while (true) {
            Optional<Slot> slot = tables
                    .query(
                            "SELECT confirmed_flush_lsn >= ?::pg_lsn, active FROM pg_replication_slots WHERE slot_name = ? AND database = current_database()",
                            row -> new Slot(row.getBoolean(1), row.getBoolean(2)),
                            lsn,
                            config.slot())
                    .stream()
                    .findFirst();
            if (slot.filter(Slot::hasPassed).isPresent()) {
                return true;
            }
            Duration left = deadline.remaining();
            boolean isStopped = slot.filter(Slot::isActive).isEmpty() && isRefused.getAsBoolean();
            if (isStopped || slot.isEmpty() || left.isZero()) {
                return false;
            }
            progress.tick(() ->
                    "waiting for the engine to read up to %s, at most %s s more".formatted(lsn, left.toSeconds()));
            LockSupport.parkNanos(SLOT_POLL_INTERVAL.toNanos());
        }
    }

    /** A recovery moves the slot before it publishes the rows. Only a running engine confirms a second, later position. */
    boolean awaitTwice(Duration patience, BooleanSupplier isRefused) throws SQLException {
        Duration timeout = tables.slotTimeout(patience);
        if (!await(timeout, isRefused)) {
            return false;
        }
        // This writes a commit record.
        tables.query("SELECT pg_current_xact_id()::text", row -> row.getString(1));
        return await(timeout, isRefused);
    }
}
