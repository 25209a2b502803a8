package io.tailrace.contract.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Settings of a webhook, which runs a row by sending its payload in an HTTP POST.
 *
 * @param section the path of its keys, for messages; such as {@code subscriptions.crm.webhook}
 * @param url an http or https URL; secret because it may contain a token
 * @param timeout time limit from sending the request to receiving the response status
 * @param connectTimeout time limit for connecting
 * @param retryAfter the delay if the endpoint is unavailable and sends no {@code Retry-After}
 * @param allowPrivate whether the endpoint may have a non-public address
 * @param headers sent with each request
 * @param secret a text for {@link #signingKeys}; empty if requests are not signed
 * @param sendOrigin whether a request tells who caused the row
 */
public record WebhookConfig(
        String section,
        Secret url,
        Duration timeout,
        Duration connectTimeout,
        Duration retryAfter,
        boolean allowPrivate,
        Map<String, Secret> headers,
        Optional<Secret> secret,
        boolean sendOrigin,
        ServerErrors serverErrors) {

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

    public WebhookConfig {
        Objects.requireNonNull(url, "url");
        headers = Map.copyOf(headers);
        ConfigKeys.WEBHOOK_TIMEOUT.validate(timeout);
        ConfigKeys.WEBHOOK_CONNECT_TIMEOUT.validate(connectTimeout);
        ConfigKeys.WEBHOOK_RETRY_AFTER.validate(retryAfter);
        parseUrl(url);
    }

    /** Returns a copy with a file-backed secret reread, as the next request will use it. */
    public WebhookConfig current() {
        Optional<Secret> reread = secret.map(each -> Secret.of(each.current()));
        return new WebhookConfig(
                section,
                url,
                timeout,
                connectTimeout,
                retryAfter,
                allowPrivate,
                headers,
                reread,
                sendOrigin,
                serverErrors);
    }

    public URI uri() {
        return parseUrl(url);
    }

    /** Error messages must not quote the URL, which may contain a token. */
    private static URI parseUrl(Secret url) {
        URI uri;
        try {
            uri = new URI(url.reveal());
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("url is not a URL: " + e.getReason());
        }
        boolean isHttp = "http".equalsIgnoreCase(uri.getScheme()) || "https".equalsIgnoreCase(uri.getScheme());
        if (isHttp && uri.getHost() == null && uri.getRawAuthority() != null) {
            throw new IllegalArgumentException(
                    "the host in url may contain only letters, digits, '-' and '.'; give a host with '_', such as a Compose "
                            + "service, an alias");
        }
        if (!isHttp || uri.getHost() == null || uri.getUserInfo() != null || uri.getFragment() != null) {
            throw new IllegalArgumentException(
                    "url must be http://host… or https://host…, without a user or fragment; put credentials under headers");
        }
        return uri;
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
        return Stream.of(secrets).map(WebhookConfig::signingKey).toList();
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
}
