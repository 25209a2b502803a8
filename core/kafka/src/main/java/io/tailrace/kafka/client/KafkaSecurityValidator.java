package io.tailrace.kafka.client;

import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Validates Kafka's SASL and TLS settings by loading the JAAS entry and the key and trust stores, without connecting. */
final class KafkaSecurityValidator {

    static final String JAAS = SaslConfigs.SASL_JAAS_CONFIG;

    private static final String JAAS_EXAMPLE =
            "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"...\" password=\"...\";";

    private static final Map<String, String> MECHANISMS = Map.of(
            PlainLoginModule.class.getName(), "PLAIN",
            ScramLoginModule.class.getName(), "SCRAM-SHA-256 or SCRAM-SHA-512",
            OAuthBearerLoginModule.class.getName(), "OAUTHBEARER");

    private KafkaSecurityValidator() {}

    static boolean isSecurityProperty(String property) {
        return property.matches("(ssl|sasl|security)\\..*");
    }

    static String protocol(Map<String, ?> properties) {
        return Objects.toString(properties.get("security.protocol"), "PLAINTEXT")
                .strip()
                .toUpperCase(Locale.ROOT);
    }

    static List<PropertyProblem> problems(Map<String, String> properties) {
        List<PropertyProblem> problems = new ArrayList<>();
        if (protocol(properties).startsWith("SASL")) {
            validateLogin(properties).ifPresent(problems::add);
        }
        if (protocol(properties).endsWith("SSL")
                && !properties.containsKey(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG)
                && !properties.containsKey("security.providers")) {
            validateStore(properties, "ssl.truststore", "ssl.key").ifPresent(problems::add);
            validateStore(properties, "ssl.keystore", "ssl.trust").ifPresent(problems::add);
        }
        return problems;
    }

    /**
     * Parses the JAAS entry; empty if it is invalid. The parser's message is dropped, because it quotes parts of the
     * password.
     */
    static Optional<AppConfigurationEntry> loginEntry(@Nullable Password jaas) {
        try {
            return JaasContext.loadClientContext(jaas == null ? Map.of() : Map.of(JAAS, jaas))
                    .configurationEntries()
                    .stream()
                    .findFirst();
        } catch (IllegalArgumentException | SecurityException | KafkaException _) {
            return Optional.empty();
        }
    }

    private static Optional<PropertyProblem> validateLogin(Map<String, String> properties) {
        String jaas = properties.get(JAAS);
        Optional<AppConfigurationEntry> entry = loginEntry(jaas == null ? null : new Password(jaas));
        if (entry.isEmpty()) {
            return problem(
                    JAAS,
                    (jaas == null
                                    ? "is missing, and security.protocol requires SASL"
                                    : "is not one permitted JAAS entry with quoted values and a final semicolon")
                            + ". Example: " + JAAS_EXAMPLE);
        }
        String module = entry.get().getLoginModuleName();
        try {
            Utils.loadClass(module, Object.class);
        } catch (ClassNotFoundException _) {
            return Optional.of(KafkaPropertiesValidator.missingClass(JAAS, "login module"));
        }
        String mechanism =
                properties.getOrDefault(SaslConfigs.SASL_MECHANISM, "GSSAPI").strip();
        if (jaas == null || !MECHANISMS.containsKey(module)) {
            return Optional.empty();
        }
        if (mechanism.equals("GSSAPI") || !mechanism.equals(mechanism.toUpperCase(Locale.ROOT))) {
            return problem(
                    SaslConfigs.SASL_MECHANISM,
                    "must be " + MECHANISMS.get(module) + " for the login module in " + JAAS);
        }
        return ReloadingCredentials.usesPassword(properties)
                        && !entry.get().getOptions().keySet().containsAll(Set.of("username", "password"))
                ? problem(JAAS, "needs username and password. Example: " + JAAS_EXAMPLE)
                : Optional.empty();
    }

    private static Optional<PropertyProblem> validateStore(
            Map<String, String> properties, String store, String otherStore) {
        String location = properties.get(store + ".location");
        if (location != null && !new File(location.strip()).canRead()) {
            return problem(
                    store + ".location",
                    location.contains("-----")
                            ? "must name a file; PEM text belongs in ssl.truststore.certificates or ssl.keystore.key"
                            : "names the file " + location + ", which does not exist or cannot be read");
        }
        Map<String, String> storeSettings = new TreeMap<>(properties);
        storeSettings.keySet().removeIf(name -> !name.startsWith("ssl.") || name.startsWith(otherStore));
        try (DefaultSslEngineFactory factory = new DefaultSslEngineFactory()) {
            factory.configure(new ConfigDef().withClientSslSupport().parse(storeSettings));
            return Optional.empty();
        } catch (KafkaException e) {
            return problem(
                    storeSettings.keySet().stream()
                            .filter(name -> name.startsWith(store))
                            .findFirst()
                            .orElse(store),
                    "cannot be loaded: %s. Check %s.type (JKS, PKCS12 or PEM) and the passwords; a PEM key must be PKCS#8"
                            .formatted(KafkaErrors.maskSecrets(KafkaErrors.rootMessage(e), properties), store));
        }
    }

    private static Optional<PropertyProblem> problem(String property, String message) {
        return Optional.of(KafkaPropertiesValidator.problem(property, message));
    }
}
