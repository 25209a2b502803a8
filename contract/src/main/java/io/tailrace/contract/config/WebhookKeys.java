package io.tailrace.contract.config;

import java.time.Duration;
import java.util.List;

/** What the executor does outside of the database. */
final class WebhookKeys {

    static final Key<Duration> EXTERNAL_LEASE = Key.of(
                    "executor.external-lease", ValueType.DURATION, "Lease of an external handler.")
            .between(Duration.ofSeconds(1), Duration.ofHours(1))
            .byDefault(ExecutorConfig.EXTERNAL_LEASE);

    static final Key<String> URL = Key.of("executor.webhooks.*.url", ValueType.TEXT, "Receiver. Never printed.")
            .asSecret();
    static final Key<Duration> TIMEOUT = Key.of("executor.webhooks.*.timeout", ValueType.DURATION, "Response timeout.")
            .between(Duration.ofMillis(100), Duration.ofHours(1))
            .byDefault(Duration.ofSeconds(10));
    static final Key<Duration> CONNECT_TIMEOUT = Key.of(
                    "executor.webhooks.*.connect-timeout", ValueType.DURATION, "Connection timeout.")
            .between(Duration.ofMillis(100), Duration.ofMinutes(1))
            .byDefault(Duration.ofSeconds(5));
    static final Key<Duration> RETRY_AFTER = Key.of(
                    "executor.webhooks.*.retry-after", ValueType.DURATION, "Delay while the receiver is unavailable.")
            .between(Duration.ofMillis(100), Duration.ofHours(1))
            .byDefault(Duration.ofSeconds(10));
    static final Key<Boolean> ALLOW_PRIVATE = Key.of(
                    "executor.webhooks.*.allow-private", ValueType.SWITCH, "Allows private addresses.")
            .byDefault(false);
    static final Key<String> HEADERS = Key.of(
                    "executor.webhooks.*.headers.*", ValueType.TEXT, "Request headers. Never printed.")
            .byDefault("")
            .asSecret();

    private WebhookKeys() {}

    static List<Key<?>> all() {
        return List.of(EXTERNAL_LEASE, URL, TIMEOUT, CONNECT_TIMEOUT, RETRY_AFTER, ALLOW_PRIVATE, HEADERS);
    }
}
