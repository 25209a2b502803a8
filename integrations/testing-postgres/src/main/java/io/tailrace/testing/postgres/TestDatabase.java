package io.tailrace.testing.postgres;

import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testing.TailraceTesting;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A new database on an embedded PostgreSQL, for tests. The server starts with the first database of a JVM, and ends with
 * that JVM. Its commits are not durable. Thread-safe.
 */
public final class TestDatabase {

    private static final String TEMPLATE = "migrated";

    private static @Nullable EmbeddedPostgres server;
    private static boolean hasTemplate;
    private static int count;

    private final String jdbcUrl;

    private TestDatabase(String jdbcUrl) {
        this.jdbcUrl = jdbcUrl;
    }

    /** Creates a database with Tailrace's default tables. It has no replication slot, so no engine can read it. */
    public static synchronized TestDatabase create() {
        if (!hasTemplate) {
            server().createDatabase(TEMPLATE);
            new TestDatabase(server().jdbcUrlWithPassword(TEMPLATE)).migrate(TableNames.DEFAULT);
            hasTemplate = true;
        }
        return copyOf(TEMPLATE);
    }

    /** Like {@link #create()}, with other names. */
    public static TestDatabase create(TableNames tables) {
        TestDatabase database = empty();
        database.migrate(tables);
        return database;
    }

    /** Creates a database without tables. */
    public static TestDatabase empty() {
        return copyOf("template0");
    }

    /** Returns the URL, which includes the superuser's name and generated password, so do not log it. */
    public String jdbcUrl() {
        return jdbcUrl;
    }

    /** Returns a data source without a pool, whose connections are in autocommit mode. */
    public DataSource dataSource() {
        var source = new PGSimpleDataSource();
        source.setUrl(jdbcUrl);
        return source;
    }

    /** Opens a connection without autocommit, as {@link TailraceTesting} needs it. Closing it rolls back. */
    public Connection begin() throws SQLException {
        Connection connection = dataSource().getConnection();
        connection.setAutoCommit(false);
        return connection;
    }

    private void migrate(TableNames tables) {
        try (Connection connection = dataSource().getConnection()) {
            SchemaUpdate.of("test").tables(tables).withoutSlot().run(connection);
            TailraceTesting.install(connection);
        } catch (SQLException e) {
            throw new IllegalStateException("cannot migrate the test's database", e);
        }
    }

    private static synchronized TestDatabase copyOf(String template) {
        String name = "test_" + ++count;
        try (Connection connection = new TestDatabase(server().jdbcUrlWithPassword("postgres"))
                        .dataSource()
                        .getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE DATABASE " + name + " TEMPLATE " + template);
        } catch (SQLException e) {
            throw new IllegalStateException("cannot create the database " + name, e);
        }
        return new TestDatabase(server().jdbcUrlWithPassword(name));
    }

    private static synchronized EmbeddedPostgres server() {
        if (server == null) {
            server = EmbeddedPostgres.builder()
                    .ownPassword()
                    .setting("fsync", "off")
                    .setting("full_page_writes", "off")
                    // Spring keeps up to 32 contexts, each with its pool.
                    .setting("max_connections", "1000")
                    .setting("max_replication_slots", "100")
                    .startForThisJvm();
        }
        return server;
    }
}
