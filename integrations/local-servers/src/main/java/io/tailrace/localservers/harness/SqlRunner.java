package io.tailrace.localservers.harness;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs SQL on a database. Each call opens its own connection, so calls work again after a server crash. */
public record SqlRunner(String jdbcUrl) {

    private static final String SHARE_PASSWORD = """
            DO $$ BEGIN IF current_setting('is_superuser') = 'on' THEN
                UPDATE pg_authid SET rolpassword = (SELECT rolpassword FROM pg_authid WHERE rolname = 'postgres')
                WHERE rolcanlogin AND rolpassword IS NULL;
            END IF; END $$""";

    /** Maps the current row of a result. */
    public interface RowMapper<T> {
        T map(ResultSet row) throws SQLException;
    }

    /** Opens a connection, which the caller closes. */
    public Connection connect() throws SQLException {
        return DriverManager.getConnection(jdbcUrl);
    }

    /**
     * Runs statements in one session, each in its own transaction. A login role that the superuser creates without a
     * password gets the superuser's, which the driver finds by itself.
     */
    public void execute(String... statements) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
            if (String.join(" ", statements).contains("LOGIN")) {
                statement.execute(SHARE_PASSWORD);
            }
        }
    }

    /** Runs a statement on the caller's connection. Returns the number of changed rows, or -1 for a query. */
    public static int execute(Connection connection, String sql, @Nullable Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            statement.execute();
            return statement.getUpdateCount();
        }
    }

    /** Returns the first column of the first row. */
    public long number(String query) throws SQLException {
        return list(query, row -> row.getLong(1)).getFirst();
    }

    /** Returns the first column of all rows. */
    public List<String> texts(String query) throws SQLException {
        return list(query, row -> row.getString(1));
    }

    public <T> List<T> list(String query, RowMapper<T> mapper) throws SQLException {
        try (Connection connection = connect()) {
            return list(connection, query, mapper);
        }
    }

    public static <T> List<T> list(Connection connection, String query, RowMapper<T> mapper) throws SQLException {
        List<T> all = new ArrayList<>();
        forEach(connection, query, mapper, all::add);
        return all;
    }

    /** Streams the rows of a query. The driver fetches in batches only while auto-commit is off. */
    public static <T> void forEach(Connection connection, String query, RowMapper<T> mapper, Consumer<T> action)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(query)) {
            statement.setFetchSize(10_000);
            ResultSet rows = statement.executeQuery();
            while (rows.next()) {
                action.accept(mapper.map(rows));
            }
        }
    }
}
