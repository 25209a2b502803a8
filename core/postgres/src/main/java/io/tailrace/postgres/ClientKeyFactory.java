package io.tailrace.postgres;

import java.lang.reflect.Field;
import java.security.GeneralSecurityException;
import java.util.Properties;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.postgresql.ssl.LibPQFactory;
import org.postgresql.util.PSQLException;

/**
 * Makes TLS sockets that present the client's key from {@code sslkey}, and verify the server by the JVM's authorities.
 * Each factory of the driver does only one of the two. The driver creates one for each login, and checks the host's name.
 */
public final class ClientKeyFactory extends LibPQFactory {

    public ClientKeyFactory(Properties login)
            throws PSQLException, GeneralSecurityException, ReflectiveOperationException {
        super(withoutRootCertificate(login));
        // Only the driver knows which of its formats the key has.
        Field keys = LibPQFactory.class.getDeclaredField("km");
        keys.setAccessible(true);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {(KeyManager) keys.get(this)}, null, null);
        factory = context.getSocketFactory();
    }

    /** In a mode that verifies, the superclass would fail without a file of authorities. */
    private static Properties withoutRootCertificate(Properties login) {
        Properties changed = new Properties(login);
        changed.setProperty("sslmode", "require");
        return changed;
    }
}
