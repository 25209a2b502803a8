package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleKey;
import org.springframework.boot.ssl.SslManagerBundle;
import org.springframework.boot.ssl.SslStoreBundle;

/**
 * Gives Tailrace's Kafka clients the key and trust managers of a Spring Boot SSL bundle. A store in Tailrace's own settings
 * replaces the bundle's. Public for Kafka only. Thread-safe once configured.
 */
public final class BundleSslEngineFactory implements SslEngineFactory {
    /** Tailrace's configuration holds only text, so it names a bundle as its {@code ssl.provider}. */
    private static final Map<SslBundle, String> NAMES = new ConcurrentHashMap<>();

    private final DefaultSslEngineFactory ofSettings = new DefaultSslEngineFactory();
    private volatile @Nullable SSLContext context;

    /** Returns the client properties that select the bundle in this JVM. */
    static Map<String, String> propertiesFor(SslBundle bundle) {
        try {
            bundle.createSslContext();
        } catch (IllegalStateException e) {
            throw new StartRefused(
                    "Kafka's SSL bundle cannot be read; check its key alias and password: " + e.getMessage());
        }
        Map<String, String> properties = new HashMap<>();
        properties.put(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG, BundleSslEngineFactory.class.getName());
        properties.put(
                SslConfigs.SSL_PROVIDER_CONFIG, NAMES.computeIfAbsent(bundle, _ -> "bundle-" + UUID.randomUUID()));
        String[] ciphers = bundle.getOptions().getCiphers();
        if (ciphers != null) {
            properties.put(SslConfigs.SSL_CIPHER_SUITES_CONFIG, String.join(",", ciphers));
        }
        String[] protocols = bundle.getOptions().getEnabledProtocols();
        if (protocols != null) {
            properties.put(SslConfigs.SSL_ENABLED_PROTOCOLS_CONFIG, String.join(",", protocols));
        }
        return properties;
    }

    @Override
    public void configure(Map<String, ?> given) {
        Map<String, Object> settings = new HashMap<>(given);
        Object name = settings.remove(SslConfigs.SSL_PROVIDER_CONFIG);
        SslBundle bundle = NAMES.entrySet().stream()
                .filter(named -> named.getValue().equals(name))
                .findFirst()
                .orElseThrow(() -> new KafkaException(
                        "Spring's SSL bundle chooses the provider: remove ssl.provider from Tailrace's settings"))
                .getKey();
        ofSettings.configure(settings);
        SslManagerBundle own = SslManagerBundle.from(
                SslStoreBundle.of(
                        keystore(), password(settings, SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG), truststore()),
                SslBundleKey.of(password(settings, SslConfigs.SSL_KEY_PASSWORD_CONFIG), null));
        context = keystore() == null && truststore() == null
                ? bundle.createSslContext()
                : SslManagerBundle.of(
                                (keystore() == null ? bundle.getManagers() : own).getKeyManagerFactory(),
                                (truststore() == null ? bundle.getManagers() : own).getTrustManagerFactory())
                        .createSslContext(bundle.getProtocol());
    }

    private static @Nullable String password(Map<String, Object> settings, String key) {
        return settings.get(key) instanceof Password password ? password.value() : null;
    }

    @Override
    public SSLEngine createClientSslEngine(String host, int port, String endpointIdentification) {
        SSLEngine engine = Objects.requireNonNull(context).createSSLEngine(host, port);
        engine.setUseClientMode(true);
        // These hold the protocols, the ciphers and the check of the broker's name.
        engine.setSSLParameters(ofSettings
                .createClientSslEngine(host, port, endpointIdentification)
                .getSSLParameters());
        return engine;
    }

    @Override
    public SSLEngine createServerSslEngine(String host, int port) {
        throw new UnsupportedOperationException("Tailrace is only a client of Kafka");
    }

    @Override
    public boolean shouldBeRebuilt(Map<String, Object> next) {
        return false;
    }

    @Override
    public Set<String> reconfigurableConfigs() {
        return Set.of();
    }

    @Override
    public @Nullable KeyStore keystore() {
        return ofSettings.keystore();
    }

    @Override
    public @Nullable KeyStore truststore() {
        return ofSettings.truststore();
    }

    @Override
    public void close() {
        ofSettings.close();
    }
}
