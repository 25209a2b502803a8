package io.tailrace.executor.claim;

import io.tailrace.contract.name.BoundedCache;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Statements that are sent together. Each takes its own snapshot, and the server stops at the first error. If one of them
 * commits, a cancelled wait for the standby counts as an error. Not thread-safe.
 */
final class RoundTrip {

    /** Keeps each joined text, because the driver hashes it to find its prepared statement. */
    private static final BoundedCache<List<String>, String> TEXTS = new BoundedCache<>(1_000);

    private final List<String> statements = new ArrayList<>();
    private final List<Object> parameters = new ArrayList<>();

    /** @param sql one or more statements, in a text that does not depend on the row */
    RoundTrip add(String sql, Object... values) {
        statements.add(sql);
        Collections.addAll(parameters, values);
        return this;
    }

    void run(Connection connection) throws SQLException {
        Sql.runConfirmed(connection, text(), parameters.toArray());
    }

    /** The rows of the last query. */
    <T> List<T> list(Connection connection, Sql.RowMapper<T> mapper) throws SQLException {
        return Sql.listOfLast(connection, text(), mapper, parameters.toArray());
    }

    /** The first row of the last query. */
    <T> Optional<T> first(Connection connection, Sql.RowMapper<T> mapper) throws SQLException {
        List<T> rows = list(connection, mapper);
        return rows.isEmpty() ? Optional.empty() : Optional.of(rows.getFirst());
    }

    /** Whether the last query returns a row whose first column is true. */
    boolean isTrue(Connection connection) throws SQLException {
        return first(connection, row -> row.getBoolean(1)).orElse(false);
    }

    private String text() {
        return TEXTS.get(List.copyOf(statements), parts -> String.join("; ", parts));
    }
}
