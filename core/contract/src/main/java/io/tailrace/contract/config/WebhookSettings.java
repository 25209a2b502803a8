package io.tailrace.contract.config;

import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * All settings of one webhook, of a command name or pattern, or of a subscription. They come from {@link Settings}, so that the
 * released records need no further components.
 *
 * @param section the path of its keys, such as {@code subscriptions.crm.webhook}
 * @param http the URL, timeouts and headers
 * @param secret a text for {@link #signingKeys}; empty if requests are not signed
 * @param sendOrigin whether a request tells who caused the row
 */
public record WebhookSettings(
        String section, WebhookConfig http, Optional<Secret> secret, boolean sendOrigin, ServerErrors serverErrors) {

    private static final String SECRET_PREFIX = "whsec_";
    private static final int MAX_SECRETS = 3;

    // The range that Standard Webhooks gives.
    private static final int MIN_KEY_BYTES = 24;
    private static final int MAX_KEY_BYTES = 64;

    /** What an answer such as HTTP 500 means. */
    public enum ServerErrors {
        /** The job has run and failed. */
        FAIL,
        /** The endpoint may be down. */
        WAIT
    }

    /** Returns the webhooks by command name or pattern. */
    public static Map<String, WebhookSettings> ofCommands(TailraceConfig config) {
        Map<String, WebhookSettings> all = new TreeMap<>();
        Settings settings = Settings.of(config);
        config.executor()
                .webhooks()
                .forEach((name, http) -> all.put(name, read(settings, "executor.webhooks." + name, http)));
        return all;
    }

    /** Returns the webhooks by subscription name. */
    public static Map<String, WebhookSettings> ofSubscriptions(TailraceConfig config) {
        Map<String, WebhookSettings> all = new TreeMap<>();
        Settings settings = Settings.of(config);
        for (String name : config.subscriptionNames()) {
            String section = "subscriptions." + name + ".webhook";
            if (settings.find(section + ".url").isPresent()) {
                all.put(name, read(settings, section, httpOf(settings, section)));
            }
        }
        return all;
    }

    /**
     * Decodes the secrets of a text.
     *
     * @throws IllegalArgumentException with a message that follows the key's name, and does not quote the text
     */
    public static List<byte[]> signingKeys(String text) {
        String[] secrets = text.strip().split("\\s+", -1);
        if (secrets.length > MAX_SECRETS) {
            throw new IllegalArgumentException("has more than %d secrets; remove the oldest".formatted(MAX_SECRETS));
        }
        return Stream.of(secrets).map(WebhookSettings::signingKey).toList();
    }

    private static byte[] signingKey(String secret) {
        byte[] key;
        try {
            key = Base64.getDecoder()
                    .decode(secret.startsWith(SECRET_PREFIX) ? secret.substring(SECRET_PREFIX.length()) : "");
        } catch (IllegalArgumentException notBase64) {
            key = new byte[0];
        }
        if (key.length < MIN_KEY_BYTES || key.length > MAX_KEY_BYTES) {
            throw new IllegalArgumentException(
                    "must be whsec_ followed by %d to %d bytes in base64; make one with: echo whsec_$(openssl rand -base64 32)"
                            .formatted(MIN_KEY_BYTES, MAX_KEY_BYTES));
        }
        return key;
    }

    private static WebhookSettings read(Settings settings, String section, WebhookConfig http) {
        // The reader records a Secret only for a webhook that has one.
        Optional<Secret> secret = settings.find(section + "." + ConfigKeys.WEBHOOK_SECRET.name())
                .map(Setting::parsed)
                .filter(Secret.class::isInstance)
                .map(Secret.class::cast);
        // The default follows the record, which an application may have built or changed in code.
        boolean sendOrigin = settings.find(section + "." + ConfigKeys.WEBHOOK_SEND_ORIGIN.name())
                .filter(setting -> setting.origin().kind() != Origin.Kind.DEFAULT)
                .map(setting -> Boolean.TRUE.equals(setting.parsed()))
                .orElse(http.allowPrivate());
        return new WebhookSettings(
                section, http, secret, sendOrigin, value(settings, section, ConfigKeys.WEBHOOK_SERVER_ERRORS));
    }

    private static WebhookConfig httpOf(Settings settings, String section) {
        Map<String, Secret> headers = new HashMap<>();
        settings.below(section + ".headers").forEach((name, value) -> headers.put(name, Secret.of(value.toString())));
        return new WebhookConfig(
                Secret.of(value(settings, section, ConfigKeys.WEBHOOK_URL)),
                value(settings, section, ConfigKeys.WEBHOOK_TIMEOUT),
                value(settings, section, ConfigKeys.WEBHOOK_CONNECT_TIMEOUT),
                value(settings, section, ConfigKeys.WEBHOOK_RETRY_AFTER),
                value(settings, section, ConfigKeys.WEBHOOK_ALLOW_PRIVATE),
                headers);
    }

    private static <T extends Comparable<? super T>> T value(Settings settings, String section, ConfigKey<T> key) {
        return settings.get(key.withPath(section + "." + key.name()));
    }
}
