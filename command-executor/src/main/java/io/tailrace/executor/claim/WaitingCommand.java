package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** A pending command with a JSON payload, read without a lock. */
public record WaitingCommand(String id, String name, String payload) {

    /** No index finds waiting commands, so this reads about 32 MB of the table, and takes the 20 oldest of each name. */
    private static final String SAMPLE = """
            SELECT id, command_name, payload::text FROM (
                SELECT id, command_name, payload, row_number() OVER (PARTITION BY command_name ORDER BY created_at) AS n
                FROM %s TABLESAMPLE SYSTEM (least(100, 100 * 32e6 / greatest(1, pg_relation_size(?::regclass))))
                WHERE status = 'PENDING' AND pg_column_size(payload) < 32768) waiting
            WHERE CASE WHEN n <= 20 THEN octet_length(payload::text) < 32768 END ORDER BY n LIMIT 500""";

    /** Returns a sample whose size and duration are limited. Ends the connection's transaction. */
    public static List<WaitingCommand> sample(Connection connection, TableNames tables) throws SQLException {
        String table = tables.qualified(tables.internalCommand());
        Sql.run(connection, "SET LOCAL statement_timeout = '5s'");
        List<WaitingCommand> sample = Sql.list(
                connection,
                SAMPLE.formatted(table),
                row -> new WaitingCommand(row.getString(1), row.getString(2), row.getString(3)),
                table);
        connection.rollback();
        return sample;
    }
}
