package io.tailrace.spring.dev;

import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import org.postgresql.plugin.AuthenticationPlugin;
import org.postgresql.plugin.AuthenticationRequestType;

/**
 * Gives the JDBC driver the generated password of a local PostgreSQL. A URL that names this class works in any
 * {@code DataSource} of this JVM, and can be logged, as Hibernate does. Public for the driver only.
 * Thread-safe.
 */
public final class LocalLogin implements AuthenticationPlugin {
    /** By the server's port. */
    private static final Map<String, String> PASSWORDS = new ConcurrentHashMap<>();

    private final Properties login;

    /** @param login the driver's properties of one connection */
    public LocalLogin(Properties login) {
        this.login = login;
    }

    /** Returns the parameter for the URLs of the server on this port. */
    static String parameter(int port, String password) {
        PASSWORDS.put(Integer.toString(port), password);
        return "authenticationPluginClassName=" + LocalLogin.class.getName();
    }

    /** A role that the application has created keeps its own password. */
    @Override
    public char[] getPassword(AuthenticationRequestType type) {
        String stated = login.getProperty("password", "");
        boolean isOwn = !stated.isEmpty() && !"postgres".equals(login.getProperty("user"));
        return (isOwn ? stated : PASSWORDS.getOrDefault(login.getProperty("PGPORT", ""), stated)).toCharArray();
    }
}
