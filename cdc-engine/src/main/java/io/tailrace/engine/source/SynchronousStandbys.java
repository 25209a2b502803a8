package io.tailrace.engine.source;

import io.tailrace.postgres.Sql;
import io.tailrace.postgres.StandbyNames;
import io.tailrace.postgres.format.Lsn;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Keeps the server from taking the engine for a synchronous standby. The server counts every replication client that
 * {@code synchronous_standby_names} matches, and {@code *} matches all. Commits would then wait for Kafka, and count as
 * replicated although no standby has them.
 *
 * <p>The server leaves out only a client that reports no flushed LSN. So while the setting matches, the stream confirms
 * nothing, and the slot is advanced by SQL between two runs.
 */
public record SynchronousStandbys(SourceConnections connections, String slot) {

    /** Returns the statement that names a connection of the stream. Slot names need no escaping. */
    public static String nameStatement(String slot) {
        return "SET application_name = '" + StandbyNames.streamName(slot) + "'";
    }

    /** Whether the server would count the stream as a standby if it confirmed an LSN. */
    public boolean includeEngine() throws SQLException {
        try (Connection connection = connections.openSql("tailrace-engine-" + slot)) {
            return StandbyNames.includeEngine(connection, slot);
        }
    }

    /** Confirms an LSN without the stream. The slot must be idle, and the LSN committed to Kafka. */
    public void advanceSlot(long lsn) throws SQLException {
        try (Connection connection = connections.openSql("tailrace-engine-" + slot)) {
            connection.setNetworkTimeout(Runnable::run, 0); // The server decodes the WAL up to there.
            Sql.run(connection, "SELECT pg_replication_slot_advance(?, ?::pg_lsn)", slot, Lsn.format(lsn));
        }
    }
}
