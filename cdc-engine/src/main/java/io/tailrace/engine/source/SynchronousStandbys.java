package io.tailrace.engine.source;

import io.tailrace.engine.position.Lsn;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.regex.Pattern;

/**
 * Keeps the server from taking the engine for a synchronous standby. The server counts every replication client that
 * {@code synchronous_standby_names} matches, and {@code *} matches all. Commits would then wait for Kafka, and count as
 * replicated although no standby has them.
 *
 * <p>The server leaves out only a client that reports no flushed LSN. So while the setting matches, the stream confirms
 * nothing, and the slot is advanced by SQL between two runs.
 */
public record SynchronousStandbys(SourceConnections connections, String slot) {

    /** The server truncates longer names. */
    private static final int MAX_NAME_LENGTH = 63;

    /** A name in double quotes, or any other word. Keywords and numbers cannot equal the stream's name. */
    private static final Pattern WORD = Pattern.compile("\"((?:[^\"]|\"\")*)\"|[^\\s,()\"]+");

    /** Returns the statement that names a connection of the stream. Slot names need no escaping. */
    public static String nameStatement(String slot) {
        return "SET application_name = '" + streamName(slot) + "'";
    }

    /** Whether the server would count the stream as a standby if it confirmed an LSN. */
    public boolean includeEngine() throws SQLException {
        try (Connection connection = connections.openSql("tailrace-engine-" + slot)) {
            return includeEngine(connection, slot);
        }
    }

    /** Confirms an LSN without the stream. The slot must be idle, and the LSN committed to Kafka. */
    public void advanceSlot(long lsn) throws SQLException {
        try (Connection connection = connections.openSql("tailrace-engine-" + slot)) {
            connection.setNetworkTimeout(Runnable::run, 0); // The server decodes the WAL up to there.
            Sql.run(connection, "SELECT pg_replication_slot_advance(?, ?::pg_lsn)", slot, Lsn.format(lsn));
        }
    }

    static boolean includeEngine(Connection connection, String slot) throws SQLException {
        return matches(
                Sql.one(connection, "SELECT current_setting('synchronous_standby_names')", row -> row.getString(1)),
                slot);
    }

    static boolean matches(String setting, String slot) {
        return WORD.matcher(setting)
                .results()
                .map(word -> word.group(1) == null ? word.group() : word.group(1))
                .anyMatch(name -> name.equals("*") || name.equalsIgnoreCase(streamName(slot)));
    }

    private static String streamName(String slot) {
        String name = "tailrace-stream-" + slot;
        return name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH));
    }
}
