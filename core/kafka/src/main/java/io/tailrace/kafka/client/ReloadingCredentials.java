package io.tailrace.kafka.client;

import io.tailrace.contract.config.KafkaConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.net.ssl.SSLEngine;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever;
import org.apache.kafka.common.security.oauthbearer.JwtRetriever;
import org.apache.kafka.common.security.oauthbearer.JwtRetrieverException;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kafka client plug-ins that pick up rotated passwords, key stores and OAuth secrets without a restart.
 *
 * <p>They reload for each new connection or token, and never replace a plug-in that the user has configured. They are
 * public because Kafka instantiates them. Some extend Kafka's internal classes; {@code SecuredKafkaTest} covers Kafka
 * upgrades.
 */
public final class ReloadingCredentials {

    private static final Logger LOG = LoggerFactory.getLogger(ReloadingCredentials.class);

    /** The setting that carries the {@link KafkaConfig} to the plug-ins. */
    private static final String CONFIG_SETTING = "tailrace.credentials";

    private static final int TOKEN_TIMEOUT_MILLIS = 30_000;

    private ReloadingCredentials() {}

    /**
     * Adds the configured OAuth token endpoint and assertion files to Kafka's allow lists, unless those system
     * properties are already set. Only the command line calls this; an embedding application controls its own system
     * properties.
     */
    public static void allowConfiguredOAuth(KafkaConfig kafka) {
        for (String kind : List.of("url", "file")) {
            String configured = kafka.properties().entrySet().stream()
                    .filter(property -> property.getKey().matches(".*sasl\\.oauthbearer\\..*\\." + kind))
                    .map(property -> property.getValue().strip())
                    .collect(Collectors.joining(","));
            if (!configured.isEmpty()) {
                System.getProperties()
                        .putIfAbsent("org.apache.kafka.sasl.oauthbearer.allowed." + kind + "s", configured);
            }
        }
    }

    static void install(KafkaConfig kafka, Map<String, Object> settings) {
        boolean oauth = mechanism(settings).equals("OAUTHBEARER")
                && settings.containsKey(SaslConfigs.SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL);
        if (oauth) {
            // Kafka's default handler ignores the endpoint and creates unsigned tokens.
            settings.putIfAbsent(SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS, OAuthBearerLoginCallbackHandler.class);
            // Kafka has no limit, and one unanswered request would keep the process from creating any client.
            settings.putIfAbsent(SaslConfigs.SASL_LOGIN_CONNECT_TIMEOUT_MS, TOKEN_TIMEOUT_MILLIS);
            settings.putIfAbsent(SaslConfigs.SASL_LOGIN_READ_TIMEOUT_MS, TOKEN_TIMEOUT_MILLIS);
        }
        // A plug-in cannot tell which client of Kafka Streams it serves.
        boolean perClient = settings.keySet().stream()
                .anyMatch(name -> !KafkaSecurityValidator.isSecurityProperty(name)
                        && KafkaSecurityValidator.isSecurityProperty(KafkaPropertyRules.stripClientPrefix(name)));
        if (perClient || KafkaSecurityValidator.protocol(settings).equals("PLAINTEXT")) {
            return;
        }
        settings.put(CONFIG_SETTING, kafka);
        settings.putIfAbsent(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG, ReloadingSslEngineFactory.class);
        if (oauth) {
            // Clients before 4.1 lack this plug-in, and keep the secret that they started with.
            if (AdminClientConfig.configNames().contains(SaslConfigs.SASL_OAUTHBEARER_JWT_RETRIEVER_CLASS)) {
                settings.putIfAbsent(SaslConfigs.SASL_OAUTHBEARER_JWT_RETRIEVER_CLASS, TokenRetriever.class);
            }
        } else if (usesPassword(settings) && kafka.fromFiles().containsKey(KafkaSecurityValidator.JAAS)) {
            settings.put(SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS, PasswordCallbackHandler.class);
        }
    }

    /** Whether Kafka's own classes log in with the user and password of the JAAS entry. */
    static boolean usesPassword(Map<String, ?> settings) {
        return mechanism(settings).matches("PLAIN|SCRAM-.*")
                && String.valueOf(settings.get(KafkaSecurityValidator.JAAS))
                        .strip()
                        .startsWith("org.apache.kafka.")
                && !settings.containsKey(SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS)
                && !settings.containsKey(SaslConfigs.SASL_LOGIN_CLASS);
    }

    private static String mechanism(Map<String, ?> settings) {
        return String.valueOf(settings.get(SaslConfigs.SASL_MECHANISM)).strip();
    }

    /** Returns a client's parsed settings with the file-based secrets reloaded. */
    private static Map<String, Object> reloadSecrets(Map<String, ?> parsed) {
        Map<String, Object> current = new HashMap<>(parsed);
        if (parsed.get(CONFIG_SETTING) instanceof KafkaConfig kafka) {
            kafka.fromFiles().forEach((name, secret) -> {
                if (parsed.get(name) instanceof Password) {
                    current.put(name, new Password(secret.current().trim()));
                } else if (parsed.get(name) instanceof String) {
                    current.put(name, secret.current().trim());
                }
            });
        }
        return current;
    }

    private static Optional<AppConfigurationEntry> loginEntry(Map<String, ?> parsed) {
        return KafkaSecurityValidator.loginEntry((Password) parsed.get(KafkaSecurityValidator.JAAS));
    }

    /** Supplies the current user name and password for PLAIN and SCRAM logins. Used by one network thread. */
    public static final class PasswordCallbackHandler extends SaslClientCallbackHandler {
        private Map<String, ?> settings = Map.of();

        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
            super.configure(configs, mechanism, entries);
            settings = configs;
        }

        @Override
        public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
            super.handle(callbacks);
            loginEntry(reloadSecrets(settings)).ifPresent(entry -> {
                for (Callback callback : callbacks) {
                    if (callback instanceof NameCallback name
                            && entry.getOptions().get("username") instanceof String user) {
                        name.setName(user);
                    } else if (callback instanceof PasswordCallback password
                            && entry.getOptions().get("password") instanceof String text
                            && !text.isEmpty()) {
                        password.setPassword(text.toCharArray());
                    }
                }
            });
        }
    }

    /** Fetches each OAuth token with the current client secret. Used by one thread at a time. */
    public static final class TokenRetriever implements JwtRetriever {
        private Map<String, ?> settings = Map.of();
        private List<AppConfigurationEntry> initialEntries = List.of();

        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
            settings = configs;
            initialEntries = entries;
            // Report invalid settings when the client is created.
            Utils.closeQuietly(createRetriever(), "token retriever");
        }

        @Override
        public String retrieve() {
            try (JwtRetriever retriever = createRetriever()) {
                return retriever.retrieve();
            } catch (IOException | ConfigException e) {
                throw new JwtRetrieverException(e);
            }
        }

        private JwtRetriever createRetriever() {
            Map<String, Object> currentSettings = reloadSecrets(settings);
            JwtRetriever retriever = new DefaultJwtRetriever();
            retriever.configure(
                    currentSettings,
                    "OAUTHBEARER",
                    loginEntry(currentSettings).map(List::of).orElse(initialEntries));
            return retriever;
        }
    }

    /** Reloads the key store and trust store when their content has changed. Thread-safe. */
    public static final class ReloadingSslEngineFactory extends DefaultSslEngineFactory {
        private Map<String, ?> settings = Map.of();
        private List<Object> lastContents = List.of();
        private @Nullable DefaultSslEngineFactory reloaded;

        @Override
        public synchronized void configure(Map<String, ?> configs) {
            settings = configs;
            lastContents = readContents(configs);
            super.configure(configs);
        }

        @Override
        public synchronized SSLEngine createClientSslEngine(String host, int port, String identification) {
            Map<String, Object> currentSettings = reloadSecrets(settings);
            List<Object> contents = readContents(currentSettings);
            if (!contents.equals(lastContents)) {
                lastContents = contents;
                try {
                    DefaultSslEngineFactory next = new DefaultSslEngineFactory();
                    next.configure(currentSettings);
                    reloaded = next;
                } catch (KafkaException e) {
                    LOG.warn(
                            "Failed to reload the changed stores of kafka.properties.ssl.*; the previous ones stay in use: {}",
                            KafkaErrors.rootMessage(e));
                }
            }
            return reloaded == null
                    ? super.createClientSslEngine(host, port, identification)
                    : reloaded.createClientSslEngine(host, port, identification);
        }

        private static List<Object> readContents(Map<String, ?> parsed) {
            List<Object> contents = new ArrayList<>();
            contents.add(new HashMap<>(parsed));
            for (String key :
                    List.of(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG, SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG)) {
                if (parsed.get(key) instanceof String file) {
                    try {
                        contents.add(ByteBuffer.wrap(Files.readAllBytes(Path.of(file))));
                    } catch (IOException _) {
                        contents.add(file);
                    }
                }
            }
            return contents;
        }
    }
}
