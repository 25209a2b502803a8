package io.tailrace.engine.source;

import io.tailrace.engine.position.WalPosition;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.Lsn;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Verifies server, timeline and slot again on the connection that is about to stream. Since the preflight check, the
 * slot may have been dropped or a switchover may have changed the server. {@code START_REPLICATION} reports neither,
 * and silently starts at the slot's LSN if that is later than the requested one.
 */
public final class StreamStartCheck {

    private StreamStartCheck() {}

    /**
     * @throws IllegalStateException if the stream would not start at the position; the next run's preflight check
     *     reports the fix
     */
    public static void verify(Connection replication, WalPosition from) throws SQLException {
        if (!SourceDatabase.identify(replication)
                .equals(new SourceDatabase.ServerIdentity(from.systemId(), from.timeline()))) {
            throw new IllegalStateException(
                    "since the preflight check, the database has become another cluster or is on another timeline");
        }
        // A server that was started meanwhile may run on a copy of the data directory.
        long started = from.history().serverStartMicros();
        String sameRun = "SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint = " + started;
        if (started != 0 && !Sql.isTrue(replication, sameRun)) {
            throw new IllegalStateException("the database was restarted after the preflight check");
        }
        // A walsender accepts SQL but no parameters. Slot names need no escaping.
        String query = "SELECT confirmed_flush_lsn::text FROM pg_replication_slots"
                + " WHERE slot_name = '%s' AND confirmed_flush_lsn IS NOT NULL".formatted(from.slot());
        String confirmed =
                Sql.first(replication, query, row -> row.getString(1)).orElseThrow(() -> slotDroppedError(from.slot()));
        if (Lsn.compare(Lsn.parse(confirmed), from.commitLsn()) > 0) {
            throw new IllegalStateException(
                    "slot %s was advanced or recreated after the preflight check: it starts at %s, after the position %s"
                            .formatted(from.slot(), confirmed, Lsn.format(from.commitLsn())));
        }
    }

    public static IllegalStateException slotDroppedError(String slot) {
        return new IllegalStateException("slot " + slot + " was dropped after the preflight check");
    }
}
