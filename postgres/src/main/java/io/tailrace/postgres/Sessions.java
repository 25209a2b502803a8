package io.tailrace.postgres;

import io.tailrace.contract.config.SourceConfig;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.postgresql.ds.PGSimpleDataSource;

/** Opens the sessions of one source for one purpose. Each login reads secret files again. Immutable. */
public final class Sessions {

    private final SourceConfig source;
    private final Purpose purpose;
    private final Map<String, String> fixed;

    private Sessions(SourceConfig source, Purpose purpose, Map<String, String> fixed) {
        this.source = source;
        this.purpose = purpose;
        this.fixed = fixed;
    }

    /** Does not connect yet. */
    public static Sessions of(SourceConfig source, Purpose purpose) {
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

    /** With another {@code application_name}. */
    public Sessions named(String applicationName) {
        return with("ApplicationName", applicationName);
    }

    /** With another limit for the wait for an answer; zero means none. */
    public Sessions socketTimeout(Duration limit) {
        return with("socketTimeout", Long.toString(limit.toSeconds()));
    }

    /** For replication commands, which take no parameters and no extended protocol. */
    public Sessions replication() {
        return with("replication", "database")
                .with("preferQueryMode", "simple")
                .with("assumeMinServerVersion", "15")
                .with("options", "-c lock_timeout=0 -c statement_timeout=0");
    }

    /** A new session in autocommit mode. */
    public Connection open() throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("connectTimeout", Integer.toString(purpose.loginTimeoutSeconds));
        // With it the driver connects on a thread of its own, and the wait can be interrupted.
        properties.setProperty("loginTimeout", Integer.toString(purpose.loginTimeoutSeconds));
        properties.setProperty("cancelSignalTimeout", "5");
        properties.putAll(loginProperties());
        properties.putAll(fixed);
        try {
            // Not DriverManager: an application may have registered another driver for these URLs.
            Connection connection = new Driver().connect(source.jdbcUrl(), properties);
            return Objects.requireNonNull(connection);
        } catch (RuntimeException interrupted) {
            throw new SQLException("no connection: " + interrupted.getMessage(), "08001", interrupted);
        }
    }

    /** For a connection pool, which then needs no credentials of its own. */
    @SuppressWarnings("serial")
    public DataSource dataSource() {
        return new PGSimpleDataSource() {
            @Override
            public Connection getConnection(@Nullable String user, @Nullable String password) throws SQLException {
                return open();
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
        // An empty value would keep the driver from its default, such as the password file.
        login.values().removeIf(String::isEmpty);
        return login;
    }

    private Sessions with(String property, String value) {
        Map<String, String> more = new HashMap<>(fixed);
        more.put(property, value);
        return new Sessions(source, purpose, more);
    }
}
