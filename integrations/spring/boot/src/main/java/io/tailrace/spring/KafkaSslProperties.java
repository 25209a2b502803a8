package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

/** Converts a Spring Boot SSL bundle to Kafka's PEM properties, because Tailrace's configuration holds only text. */
final class KafkaSslProperties {
    private KafkaSslProperties() {}

    static Map<String, String> of(SslBundle bundle) {
        Map<String, String> properties = new LinkedHashMap<>();
        try {
            addTrustStore(bundle, properties);
            addKeyStore(bundle, properties);
        } catch (GeneralSecurityException e) {
            throw new StartRefused(
                    "Kafka's SSL bundle cannot be read; check its key alias and password: " + e.getMessage());
        }
        String[] ciphers = bundle.getOptions().getCiphers();
        if (ciphers != null) {
            properties.put("ssl.cipher.suites", String.join(",", ciphers));
        }
        String[] protocols = bundle.getOptions().getEnabledProtocols();
        if (protocols != null) {
            properties.put("ssl.enabled.protocols", String.join(",", protocols));
        }
        return properties;
    }

    private static void addTrustStore(SslBundle bundle, Map<String, String> properties)
            throws GeneralSecurityException {
        KeyStore store = bundle.getStores().getTrustStore();
        if (store == null) {
            return;
        }
        properties.put("ssl.truststore.type", "PEM");
        // An empty store must not fall back to the JVM's authorities.
        properties.put("ssl.truststore.certificates", "");
        for (String alias : Collections.list(store.aliases())) {
            Certificate certificate = store.getCertificate(alias);
            if (certificate != null) {
                properties.merge(
                        "ssl.truststore.certificates", pem("CERTIFICATE", certificate.getEncoded()), String::concat);
            }
        }
    }

    private static void addKeyStore(SslBundle bundle, Map<String, String> properties) throws GeneralSecurityException {
        KeyStore store = bundle.getStores().getKeyStore();
        if (store == null) {
            return;
        }
        String selected = bundle.getKey().getAlias();
        String password = Objects.toString(
                bundle.getKey().getPassword(),
                Objects.toString(bundle.getStores().getKeyStorePassword(), ""));
        for (String alias : selected == null ? Collections.list(store.aliases()) : List.of(selected)) {
            if (store.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
                properties.put("ssl.keystore.type", "PEM");
                properties.put(
                        "ssl.keystore.key",
                        pem(
                                "PRIVATE KEY",
                                store.getKey(alias, password.toCharArray()).getEncoded()));
                for (Certificate certificate : store.getCertificateChain(alias)) {
                    properties.merge(
                            "ssl.keystore.certificate.chain",
                            pem("CERTIFICATE", certificate.getEncoded()),
                            String::concat);
                }
                return;
            }
        }
    }

    private static String pem(String type, byte @Nullable [] encoded) throws GeneralSecurityException {
        if (encoded == null) {
            throw new GeneralSecurityException("the key cannot be exported");
        }
        return "-----BEGIN " + type + "-----\n" + Base64.getEncoder().encodeToString(encoded) + "\n-----END " + type
                + "-----\n";
    }
}
