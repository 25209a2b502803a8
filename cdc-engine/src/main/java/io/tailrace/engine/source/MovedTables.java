package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Looks up the EventRouter settings of the outbox tables that {@code tailrace db move-in} took over from Debezium. */
@FunctionalInterface
public interface MovedTables {

    /** The table of definitions, in Tailrace's schema. The first move creates it. */
    String TABLE = "moved_table";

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
                if (!Sql.isTrue(connection, "SELECT to_regclass(?) IS NOT NULL", table)) {
                    return Optional.empty();
                }
                if (Sql.isTrue(connection, "SELECT true FROM " + table + " WHERE awaited_lsn IS NOT NULL")) {
                    throw new IllegalStateException(
                            "an outbox table is being taken over, and capture waits until Debezium has published its last rows. If tailrace db move-in is not running, repeat it");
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
