package io.tailrace.contract.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/**
 * The address, timeouts and headers of a webhook, which runs a row by sending its payload in an HTTP POST.
 *
 * @param url an http or https URL; secret because it may contain a token
 * @param timeout time limit from sending the request to receiving the response status
 * @param connectTimeout time limit for connecting
 * @param retryAfter the delay if the endpoint is unavailable and sends no {@code Retry-After}
 * @param allowPrivate whether the endpoint may have a non-public address
 * @param headers sent with each request
 */
public record WebhookConfig(
        Secret url,
        Duration timeout,
        Duration connectTimeout,
        Duration retryAfter,
        boolean allowPrivate,
        Map<String, Secret> headers) {

    public WebhookConfig {
        Objects.requireNonNull(url, "url");
        headers = Map.copyOf(headers);
        ConfigKeys.WEBHOOK_TIMEOUT.validate(timeout);
        ConfigKeys.WEBHOOK_CONNECT_TIMEOUT.validate(connectTimeout);
        ConfigKeys.WEBHOOK_RETRY_AFTER.validate(retryAfter);
        parseUrl(url);
    }

    /** Creates a webhook with default settings. */
    public WebhookConfig(String url) {
        this(Secret.of(url), Duration.ofSeconds(10), Duration.ofSeconds(5), Duration.ofSeconds(10), false, Map.of());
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
}
