package io.tailrace.executor.webhook;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.WebhookConfig;
import java.security.GeneralSecurityException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Signs requests as Standard Webhooks specifies, with each secret that the configuration has now. Thread-safe. */
final class WebhookSigner {

    static final Duration REREAD_INTERVAL = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(WebhookSigner.class);

    private static final String ALGORITHM = "HmacSHA256";

    private final String section;
    private final Secret secret;
    private final Clock clock;

    private List<byte[]> keys;
    private String lastRead;
    private Instant readAt;

    /** @throws IllegalArgumentException if the secret is invalid */
    WebhookSigner(String section, Secret secret, Clock clock) {
        this.section = section;
        this.secret = secret;
        this.clock = clock;
        this.lastRead = secret.reveal();
        this.keys = WebhookConfig.signingKeys(lastRead);
        // The file may have changed since the configuration was read.
        this.readAt = clock.instant().minus(REREAD_INTERVAL);
    }

    /** Returns the headers for a request that is sent now. */
    Map<String, String> sign(UUID id, byte[] body) {
        Instant now = clock.instant();
        byte[] prefix = (id + "." + now.getEpochSecond() + ".").getBytes(US_ASCII);
        String signatures = keysAt(now).stream()
                .map(key -> "v1," + Base64.getEncoder().encodeToString(hmac(key, prefix, body)))
                .collect(Collectors.joining(" "));
        return Map.of(
                "webhook-id", id.toString(),
                "webhook-timestamp", Long.toString(now.getEpochSecond()),
                "webhook-signature", signatures);
    }

    /** Returns the secrets as a receiver might quote them, which need not include their prefix or padding. */
    synchronized List<String> secrets() {
        return keys.stream()
                .map(Base64.getEncoder().withoutPadding()::encodeToString)
                .flatMap(text -> Stream.of(text, text.replace("/", "\\/")))
                .toList();
    }

    private synchronized List<byte[]> keysAt(Instant now) {
        if (Duration.between(readAt, now).abs().compareTo(REREAD_INTERVAL) >= 0) {
            readAt = now;
            String current = secret.current();
            if (!current.equals(lastRead)) {
                lastRead = current;
                replaceKeys(current);
            }
        }
        return keys;
    }

    private void replaceKeys(String text) {
        try {
            keys = WebhookConfig.signingKeys(text);
            LOG.info("{}.secret has changed; requests are now signed with {} secret(s)", section, keys.size());
        } catch (IllegalArgumentException e) {
            LOG.warn(
                    "{}.secret has changed and is invalid, so the previous one still signs: it {}",
                    section,
                    e.getMessage());
        }
    }

    private static byte[] hmac(byte[] key, byte[] prefix, byte[] body) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(key, ALGORITHM));
            mac.update(prefix);
            return mac.doFinal(body);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JVM must offer " + ALGORITHM, e);
        }
    }
}
