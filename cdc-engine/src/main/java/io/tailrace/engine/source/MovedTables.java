package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.moved.MovedTableCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Looks up the EventRouter settings of the outbox tables that {@code tailrace db move-in} took over from Debezium. */
@FunctionalInterface
public interface MovedTables {

    /** The table of definitions, in Tailrace's schema. The first move creates it. */
    String TABLE = MovedTableCheck.DEFINITIONS;

    /**
     * The name of the outbox rows that a moved table's trigger writes; {@code fill_event} refuses it to applications.
     * The binary payload is a JSON array of the definition's id and the text of each column.
     */
    String ROW_NAME = "tailrace.debezium-row";

    /**
     * Returns a definition as JSON.
     *
     * @throws IllegalStateException if the table's rows must wait, which ends the engine's run
     */
    Optional<String> definition(String id);

    /** Connects only for a lookup. */
    static MovedTables in(SourceConnections connections, TableNames tables) {
        String table = tables.qualified(TABLE);
        return id -> {
            try (Connection connection = connections.openSql("tailrace engine")) {
                if (!CapturedTableReader.exists(connection, tables, table)) {
                    return Optional.empty();
                }
                // The slot decides, not the mark, which stays if the move is interrupted. A lost slot confirms no more.
                Optional<String> awaited = Sql.first(connection, """
                        SELECT s.slot_name FROM %1$s own JOIN %1$s m USING (slot)
                          JOIN pg_replication_slots s ON s.slot_name = m.slot AND s.database = current_database()
                         WHERE own.id::text = ? AND s.confirmed_flush_lsn < m.awaited_lsn
                           AND s.wal_status IS DISTINCT FROM 'lost'""".formatted(table), row -> row.getString(1), id);
                if (awaited.isPresent()) {
                    throw new IllegalStateException(
                            "tailrace db move-in has taken a table over, and capture waits until the connector of slot %s has confirmed its last rows. If this lasts, start that connector and repeat the command, or drop the slot to give those rows up"
                                    .formatted(awaited.get()));
                }
                return Sql.first(
                        connection,
                        "SELECT definition FROM " + table + " WHERE id::text = ?",
                        row -> row.getString(1),
                        id);
            } catch (SQLException e) {
                throw new IllegalStateException(
                        "cannot read the definitions of the outbox tables taken over from Debezium in " + table, e);
            }
        };
    }
}
