package io.tailrace.operations.erase;

import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;

/** The ways in which an erasure uses a connection. */
final class Statements {

    /** For statements that lock nothing. */
    static final int READ_BATCH = 1_000;

    /**
     * No index has the tenant. A cursor sees one snapshot, so it misses no row that an update moves. It also returns a
     * sample of the other rows, so that each fetch ends within the statement timeout, however few rows match.
     */
    private static final String SCAN = """
            SELECT * FROM (SELECT %s AS is_target, %s FROM %s) t WHERE is_target OR random() < 0.002""";

    private Statements() {}

    /** Begins a transaction in which a row security policy is an error, because a hidden row would seem to be erased. */
    static void begin(Connection connection) throws SQLException {
        connection.setAutoCommit(false);
        Sql.run(connection, "SET LOCAL row_security = off");
    }

    /** Reads a whole table in the caller's transaction, and returns the target's rows that are in the slice. */
    static <T> List<T> scan(
            Connection connection,
            String table,
            String nameColumn,
            String columns,
            ErasureTarget target,
            Predicate<UUID> slice,
            Progress progress,
            Sql.RowMapper<T> mapper)
            throws SQLException {
        progress.begin("finding rows in " + table);
        try (PreparedStatement statement =
                connection.prepareStatement(SCAN.formatted(target.condition(nameColumn), columns, table))) {
            Object[] parameters = target.parameters();
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            statement.setFetchSize(READ_BATCH);
            List<T> found = new ArrayList<>();
            try (ResultSet row = statement.executeQuery()) {
                while (row.next()) {
                    boolean isTarget = row.getBoolean("is_target");
                    if (isTarget && slice.test(row.getObject("id", UUID.class))) {
                        found.add(mapper.map(row));
                    }
                    progress.add(isTarget ? 1 : 0);
                }
            }
            return found;
        }
    }
}
