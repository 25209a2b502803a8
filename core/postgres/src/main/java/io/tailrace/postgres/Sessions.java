package io.tailrace.postgres;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.failure.HostingProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.postgresql.core.BaseConnection;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.ssl.DefaultJavaSSLFactory;

/**
 * Opens PostgreSQL connections to one source database, with the timeouts and settings of one {@link SessionPurpose}. Secret
 * files are read again for each login. Immutable.
 */
public final class Sessions {

    /**
     * A busy pooler can pass one round by chance. The engine's settings would then stay in a server session that other
     * clients use.
     */
    private static final int POOLER_TEST_ROUNDS = 10;

    private final SourceConfig source;
    private final SessionPurpose purpose;
    private final Map<String, String> overrides;

    private Sessions(SourceConfig source, SessionPurpose purpose, Map<String, String> overrides) {
        this.source = source;
        this.purpose = purpose;
        this.overrides = overrides;
    }

    /** Does not connect yet. */
    public static Sessions of(SourceConfig source, SessionPurpose purpose) {
        return new Sessions(
                source,
                purpose,
                Map.of(
                        "ApplicationName", purpose.applicationName,
                        "socketTimeout", Integer.toString(purpose.socketTimeoutSeconds),
                        // The detail of an error quotes the row, which may hold secrets.
                        "logServerErrorDetail", "false",
                        // The driver's defaults, which a driverconfig.properties on the class path could change.
                        "autosave", "never",
                        "preferQueryMode", "extended",
                        "readOnly", "false",
                        "readOnlyMode", "transaction"));
    }

    /** Returns a copy with the given {@code application_name}. */
    public Sessions named(String applicationName) {
        return with("ApplicationName", applicationName);
    }

    /** Returns a copy with the given socket timeout; zero disables it. */
    public Sessions socketTimeout(Duration timeout) {
        return with("socketTimeout", Long.toString(timeout.toSeconds()));
    }

    /** Returns a copy for replication commands, which support neither parameters nor the extended protocol. */
    public Sessions replication() {
        return with("replication", "database").with("preferQueryMode", "simple").with("assumeMinServerVersion", "15");
    }

    /**
     * A new session in autocommit mode, with the {@link SessionSettings}. Only the engine may keep state in it: the others may be behind a
     * pooler, and use {@code SET LOCAL} and {@link AdvisoryLocks}.
     *
     * @throws ConnectFailure when the login fails
     */
    public Connection open() throws SQLException {
        return JvmTimeZone.open(this::openOnce);
    }

    /**
     * Like {@link #open}, for a session that works on Tailrace's tables.
     *
     * @throws SQLException also if the schema fails the {@link SchemaCheck}
     */
    public Connection openMigrated() throws SQLException {
        Connection connection = open();
        try {
            SchemaCheck.require(connection, source.tables());
            return connection;
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    private Connection openOnce() throws SQLException {
        BaseConnection connection = login();
        try {
            return prepare(connection);
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /** @throws StartRefused when a configured certificate or key file cannot be read */
    public void checkFiles() {
        List<String> unreadable = unreadableFiles();
        if (!unreadable.isEmpty()) {
            throw new StartRefused(unreadable);
        }
    }

    /**
     * Returns a message for each configured certificate or key file that cannot be read. The driver would silently
     * ignore some of them.
     */
    private List<String> unreadableFiles() {
        Map<String, String> login = loginProperties();
        return Stream.of("sslrootcert", "sslcert", "sslkey")
                .filter(key -> login.containsKey(key) && !Files.isReadable(Path.of(login.get(key))))
                .map(key -> "source.%s names the file %s, which cannot be read".formatted(key, login.get(key)))
                .toList();
    }

    private Connection prepare(BaseConnection connection) throws SQLException {
        // A pooler reports its own process id at login. A proxy that does so without pooling is treated alike, at the
        // cost of a round trip per transaction.
        boolean proxied = !overrides.containsKey("replication") && backendPid(connection) != connection.getBackendPID();
        if (proxied && purpose != SessionPurpose.ENGINE) {
            if (!source.properties().containsKey("prepareThreshold")) {
                // Not every pooler keeps track of prepared statements.
                connection.setPrepareThreshold(0);
            }
            boolean standby = queryValue(connection, "SELECT pg_catalog.pg_is_in_recovery()::text")
                    .equals("true");
            return PooledSession.wrap(connection, SessionSettings.transactionSql(purpose, standby), this);
        }
        if (proxied) {
            requireDedicatedBackend(connection);
        }
        SessionSettings.apply(connection, purpose);
        return connection;
    }

    /**
     * Rejects transaction pooling, because the engine's lease is a session lock. A proxy with one backend per client is
     * accepted. The test compares the backends of two connections, and can miss a busy pooler.
     */
    private void requireDedicatedBackend(Connection connection) throws SQLException {
        try (Connection other = login()) {
            int first = backendPid(connection);
            for (int round = 0; round < POOLER_TEST_ROUNDS; round++) {
                if (backendPid(other) == first || backendPid(connection) != first || backendPid(connection) != first) {
                    throw ConnectFailure.pooler(source, "its clients share server sessions (transaction mode)");
                }
            }
        }
    }

    private static int backendPid(Connection connection) throws SQLException {
        return Integer.parseInt(queryValue(connection, "SELECT pg_catalog.pg_backend_pid()"));
    }

    /** Queries one value on a connection that may still have the role's default settings. */
    private static String queryValue(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(
                    "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = 0; " + query + "; COMMIT");
            statement.getMoreResults();
            statement.getMoreResults();
            ResultSet row = statement.getResultSet();
            row.next();
            return row.getString(1);
        }
    }

    private ConnectFailure toConnectFailure(SQLException error, String user, String password) throws SQLException {
        if (overrides.containsKey("replication") && "42501".equals(error.getSQLState())) {
            try (Connection plain = of(source, purpose).login()) {
                return ConnectFailure.refused(
                        source,
                        user,
                        error,
                        HostingProvider.valueOf(queryValue(plain, HostingProvider.detectionQuery()))
                                .replicationAdvice(user));
            }
        }
        return ConnectFailure.of(source, user, password, error);
    }

    private BaseConnection login() throws SQLException {
        List<String> unreadable = unreadableFiles();
        if (!unreadable.isEmpty()) {
            throw ConnectFailure.unusable(source, String.join("; ", unreadable));
        }
        Properties properties = new Properties();
        properties.setProperty("connectTimeout", Integer.toString(purpose.loginTimeoutSeconds));
        // With loginTimeout the driver connects on its own thread, so the wait can be interrupted.
        properties.setProperty("loginTimeout", Integer.toString(purpose.loginTimeoutSeconds));
        properties.setProperty("cancelSignalTimeout", "5");
        properties.putAll(loginProperties());
        properties.putAll(overrides);
        try {
            // Not DriverManager: an application may have registered another driver for these URLs.
            Connection connection = new Driver().connect(source.jdbcUrl(), properties);
            return (BaseConnection) Objects.requireNonNull(connection);
        } catch (SQLException e) {
            throw toConnectFailure(e, properties.getProperty("user", ""), properties.getProperty("password", ""));
        } catch (RuntimeException interrupted) {
            throw new SQLException("cannot connect to PostgreSQL: " + interrupted.getMessage(), "08001", interrupted);
        }
    }

    /** For a connection pool, which then needs no credentials of its own. */
    public DataSource dataSource() {
        return dataSource("");
    }

    /** @param settings further SET statements for each session; left out behind a pooler, whose sessions other clients use too */
    @SuppressWarnings("serial")
    public DataSource dataSource(String settings) {
        return new PGSimpleDataSource() {
            @Override
            public Connection getConnection(@Nullable String user, @Nullable String password) throws SQLException {
                Connection connection = open();
                try {
                    if (!settings.isEmpty() && PooledSession.of(connection).isEmpty()) {
                        SessionSettings.run(connection, settings);
                    }
                    return connection;
                } catch (SQLException e) {
                    connection.close();
                    throw e;
                }
            }
        };
    }

    /** The driver properties of the next login, secrets included: for Debezium, which connects by itself. */
    public Map<String, String> loginProperties() {
        Map<String, String> login = new HashMap<>();
        login.put("user", source.user());
        login.put("password", source.password().current());
        login.put("sslmode", source.sslMode());
        login.put("tcpKeepAlive", "true");
        source.properties().forEach((name, value) -> login.put(name, value.current()));
        // An empty value would override the driver's default, such as the password file.
        login.values().removeIf(String::isEmpty);
        if (login.remove("sslrootcert", "system")) {
            // The driver's own class where it suffices, because the driver may be unable to load Tailrace's.
            boolean hasClientKey = login.containsKey("sslkey") || login.containsKey("sslcert");
            login.put("sslfactory", (hasClientKey ? ClientKeyFactory.class : DefaultJavaSSLFactory.class).getName());
        }
        return login;
    }

    private Sessions with(String property, String value) {
        Map<String, String> copy = new HashMap<>(overrides);
        copy.put(property, value);
        return new Sessions(source, purpose, copy);
    }
}
