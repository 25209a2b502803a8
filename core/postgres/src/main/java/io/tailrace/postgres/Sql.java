package io.tailrace.postgres;

import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs one SQL statement in the transaction of a connection.
 *
 * <p>Parameters are bound in order. An empty {@link OptionalInt} or {@link OptionalLong} is a NULL of that type.
 */
public final class Sql {

    private static final Object NULL_TEXT = new Object();

    private Sql() {}

    /** Reads the current row of a result. */
    public interface RowMapper<T> {
        T map(ResultSet row) throws SQLException;
    }

    /** The rows of the first statement in {@code sql}. */
    public static <T> List<T> list(
            Connection connection, String sql, RowMapper<T> mapper, @Nullable Object... parameters)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            execute(statement, parameters);
            ResultSet rows = statement.getResultSet();
            List<T> all = new ArrayList<>();
            while (rows.next()) {
                all.add(mapper.map(rows));
            }
            return all;
        }
    }

    public static <T> Optional<T> first(
            Connection connection, String sql, RowMapper<T> mapper, @Nullable Object... parameters)
            throws SQLException {
        List<T> rows = list(connection, sql, mapper, parameters);
        return rows.isEmpty() ? Optional.empty() : Optional.of(rows.getFirst());
    }

    /** The rows of the last query among the statements in {@code sql}. Throws as {@link #runConfirmed} does. */
    public static <T> List<T> listOfLast(
            Connection connection, String sql, RowMapper<T> mapper, @Nullable Object... parameters)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            boolean isQuery = execute(statement, parameters);
            Commits.requireConfirmed(statement.getWarnings());
            ResultSet rows = null;
            while (isQuery || statement.getUpdateCount() != -1) {
                if (isQuery) {
                    rows = statement.getResultSet();
                }
                isQuery = statement.getMoreResults(Statement.KEEP_CURRENT_RESULT);
            }
            List<T> all = new ArrayList<>();
            while (rows != null && rows.next()) {
                all.add(mapper.map(rows));
            }
            return all;
        }
    }

    /** The rows by their first column. */
    public static <K, T> Map<K, T> map(
            Connection connection, String sql, Class<K> key, RowMapper<T> mapper, @Nullable Object... parameters)
            throws SQLException {
        Map<K, T> all = new HashMap<>();
        list(connection, sql, row -> Map.entry(row.getObject(1, key), mapper.map(row)), parameters)
                .forEach(row -> all.put(row.getKey(), row.getValue()));
        return all;
    }

    /** For a query that always returns a row. */
    public static <T> T one(Connection connection, String sql, RowMapper<T> mapper, @Nullable Object... parameters)
            throws SQLException {
        return first(connection, sql, mapper, parameters).orElseThrow();
    }

    /** Whether the query returns a row whose first column is true. */
    public static boolean isTrue(Connection connection, String sql, @Nullable Object... parameters)
            throws SQLException {
        return first(connection, sql, row -> row.getBoolean(1), parameters).orElse(false);
    }

    /** Returns the number of changed rows, or -1 for a query. */
    public static int run(Connection connection, String sql, @Nullable Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            execute(statement, parameters);
            return statement.getUpdateCount();
        }
    }

    /** For statements that may end with COMMIT. Throws as {@link Commits#commit} does. */
    public static void runConfirmed(Connection connection, String sql, @Nullable Object... parameters)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            execute(statement, parameters);
            Commits.requireConfirmed(statement.getWarnings());
        }
    }

    /** A text parameter that keeps its type when it is NULL. The driver prepares a statement again whenever a type changes. */
    public static Object text(@Nullable String value) {
        return value == null ? NULL_TEXT : value;
    }

    /** Gives the array element for an item. */
    public interface Element<T> {
        @Nullable
        Object of(T item);
    }

    /** An array parameter with one element for each item. */
    public static <T> Array array(Connection connection, String type, Collection<T> items, Element<T> element)
            throws SQLException {
        return connection.createArrayOf(type, items.stream().map(element::of).toArray());
    }

    public static @Nullable Long nullableLong(ResultSet row, String column) throws SQLException {
        long value = row.getLong(column);
        return row.wasNull() ? null : value;
    }

    private static boolean execute(PreparedStatement statement, @Nullable Object[] parameters) throws SQLException {
        for (int index = 1; index <= parameters.length; index++) {
            Object value = parameters[index - 1];
            if (value == NULL_TEXT) {
                statement.setString(index, null);
            } else if (value instanceof OptionalLong number) {
                statement.setObject(index, number.isPresent() ? number.getAsLong() : null, Types.BIGINT);
            } else if (value instanceof OptionalInt number) {
                statement.setObject(index, number.isPresent() ? number.getAsInt() : null, Types.INTEGER);
            } else {
                statement.setObject(index, value);
            }
        }
        return statement.execute();
    }
}
