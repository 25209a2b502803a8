package io.tailrace.spring.test.database;

import io.tailrace.testing.postgres.TestDatabase;
import java.util.Properties;
import org.postgresql.plugin.AuthenticationPlugin;
import org.postgresql.plugin.AuthenticationRequestType;

/**
 * Gives the JDBC driver the generated password of the embedded PostgreSQL. A URL that names this class works in any
 * {@code DataSource} of this JVM, and can be logged, as Hibernate does. Public for the driver only. Thread-safe.
 */
public final class TemporaryLogin implements AuthenticationPlugin {
    private static final String PARAMETER = "&password=";

    /** A JVM has one embedded server. */
    private static volatile String password = "";

    private final Properties login;

    /** @param login the driver's properties of one connection */
    public TemporaryLogin(Properties login) {
        this.login = login;
    }

    /** Returns the database's URL, with this class in place of the password. */
    static String urlOf(TestDatabase database) {
        String[] parts = database.jdbcUrl().split(PARAMETER, 2);
        password = parts[1];
        return parts[0] + "&authenticationPluginClassName=" + TemporaryLogin.class.getName();
    }

    /** Is empty until {@link #urlOf} has been called. */
    static String password() {
        return password;
    }

    /** A role that the test has created keeps its own password. */
    @Override
    public char[] getPassword(AuthenticationRequestType type) {
        String stated = login.getProperty("password", "");
        return (stated.isEmpty() || "postgres".equals(login.getProperty("user")) ? password : stated).toCharArray();
    }
}
