package io.tailrace.formats.registry;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.record.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The private authority and the client certificate for a registry. The files are read again for each request, which is
 * rare, so that a renewed certificate needs no restart. Thread-safe.
 */
final class RegistryTls {

    private static final Logger LOG = LoggerFactory.getLogger(RegistryTls.class);

    private static final String KEY = "contracts.registry.ssl";
    private static final String TRUSTSTORE = "truststore";
    private static final String KEYSTORE = "keystore";

    private static final List<String> NAMES = List.of(
            "truststore.location",
            "truststore.password",
            "truststore.type",
            "truststore.certificates",
            "keystore.location",
            "keystore.password",
            "keystore.type",
            "keystore.key",
            "keystore.certificate.chain",
            "key.password");

    private final RegistrySettings settings;

    // All guarded by this.
    private Map<String, Bytes> values = Map.of();
    private @Nullable SSLSocketFactory sockets;
    private boolean isStale;

    /** @throws StartRefused if the settings cannot be used */
    RegistryTls(RegistrySettings settings) {
        this.settings = settings;
        for (String name : settings.ssl().keySet()) {
            if (!NAMES.contains(name)) {
                throw new StartRefused("%s.%s is unknown; use %s".formatted(KEY, name, String.join(", ", NAMES)));
            }
            if (!"https".equalsIgnoreCase(settings.url().getScheme())) {
                throw new StartRefused(KEY + " has no effect unless contracts.registry.url begins with https");
            }
        }
        refresh();
    }

    /** Returns empty if the JVM's own settings apply. Keeps the last usable ones, as a rotation may be half done. */
    synchronized Optional<SSLSocketFactory> sockets() {
        try {
            refresh();
            isStale = false;
        } catch (StartRefused e) {
            if (!isStale) {
                LOG.warn("{}. The earlier certificates stay in use.", e.getMessage());
            }
            isStale = true;
        }
        return Optional.ofNullable(sockets);
    }

    private synchronized void refresh() {
        Map<String, Bytes> current = new HashMap<>();
        settings.ssl().forEach((name, value) -> current.put(name, contentOf(name, value.current())));
        if (!current.equals(values)) {
            sockets = build(current);
            values = current;
        }
    }

    private static Bytes contentOf(String name, String value) {
        try {
            return name.endsWith(".location") ? Bytes.of(Files.readAllBytes(Path.of(value))) : Bytes.utf8(value);
        } catch (IOException | InvalidPathException e) {
            // The value is not shown, because it may be a key that was pasted into the wrong property.
            throw new StartRefused("%s.%s cannot be read (%s); check the path and its permissions"
                    .formatted(KEY, name, e.getClass().getSimpleName()));
        }
    }

    private static SSLSocketFactory build(Map<String, Bytes> values) {
        String part = TRUSTSTORE;
        try {
            TrustManager[] trust = trustManagers(values);
            part = KEYSTORE;
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keyManagers(values), trust, null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException | IOException e) {
            throw new StartRefused("The %s of %s cannot be used (%s); check its content, type and password"
                    .formatted(part, KEY, e.getMessage()));
        }
    }

    private static TrustManager @Nullable [] trustManagers(Map<String, Bytes> values)
            throws GeneralSecurityException, IOException {
        String pem = pemOf(values, TRUSTSTORE, text(values, "truststore.certificates"));
        KeyStore store = pem.isEmpty() ? load(values, TRUSTSTORE) : Pem.trustStore(pem);
        if (store == null) {
            return null;
        }
        if (store.size() == 0) {
            throw new KeyStoreException("it shows no certificate");
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }

    private static KeyManager @Nullable [] keyManagers(Map<String, Bytes> values)
            throws GeneralSecurityException, IOException {
        String pem = pemOf(values, KEYSTORE, text(values, "keystore.key") + text(values, "keystore.certificate.chain"));
        char[] password = text(values, values.containsKey("key.password") ? "key.password" : "keystore.password")
                .toCharArray();
        KeyStore store = pem.isEmpty() ? load(values, KEYSTORE) : Pem.keyStore(pem, password);
        if (store == null) {
            return null;
        }
        for (String alias : Collections.list(store.aliases())) {
            if (store.isKeyEntry(alias)) {
                KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
                factory.init(store, password);
                return factory.getKeyManagers();
            }
        }
        throw new KeyStoreException("it has no private key");
    }

    /** Returns the PEM text of the properties and the file together; empty if there is none. */
    private static String pemOf(Map<String, Bytes> values, String part, String inline) {
        String file = text(values, part + ".location");
        boolean isPem = text(values, part + ".type").equalsIgnoreCase("PEM") || file.contains("-----BEGIN ");
        // A newline keeps an empty file from counting as no store.
        return isPem ? inline + "\n" + file : inline;
    }

    /** Returns null if no file is set. Java's PKCS12 reads JKS too, so the type need not be given. */
    private static @Nullable KeyStore load(Map<String, Bytes> values, String part)
            throws GeneralSecurityException, IOException {
        Bytes file = values.get(part + ".location");
        if (file == null) {
            return null;
        }
        String type = text(values, part + ".type");
        String password = text(values, part + ".password");
        KeyStore store = KeyStore.getInstance(type.isEmpty() ? "PKCS12" : type);
        store.load(new ByteArrayInputStream(file.array()), password.isEmpty() ? null : password.toCharArray());
        return store;
    }

    private static String text(Map<String, Bytes> values, String name) {
        Bytes value = values.get(name);
        return value == null ? "" : value.utf8();
    }
}
