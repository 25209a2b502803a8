package io.tailrace.contract.config;

import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.util.List;

/** Of each subscription. */
final class SubscriptionKeys {

    static final Key<String> EVENTS = Key.of("subscriptions.*.events", ValueType.NAMES, "Event patterns.");
    static final Key<From> FROM = Key.of(
                    "subscriptions.*.from", ValueType.oneOf(From.class), "Where a new subscription starts.")
            .byDefault(From.EARLIEST);
    static final Key<Integer> WORKERS = Key.of("subscriptions.*.workers", ValueType.NUMBER, "Concurrent handlers.")
            .between(1, 1000)
            .byDefault(4);

    static final Key<MissingHandler> ON_MISSING_HANDLER = Key.of(
                    "subscriptions.*.on-missing-handler",
                    ValueType.oneOf(MissingHandler.class),
                    "Treatment of events without a handler.")
            .byDefault(MissingHandler.DEAD);
    static final Key<String> SWITCHED_OFF = Key.of(
                    "subscriptions.*.switched-off.*",
                    ValueType.TEXT,
                    "Disables an event name here; the value is the reason.")
            .byDefault("");

    // Not made of that of the routes: all keys are made of these, and neither class could be begun before the other.
    static final Key<OnDeadLetter> ON_DEAD_LETTER = Key.of(
                    "subscriptions.*.on-dead-letter",
                    ValueType.oneOf(OnDeadLetter.class),
                    "Whether dead letters stop their key.")
            .byDefault(OnDeadLetter.CONTINUE);

    static final RetryKeys RETRY = new RetryKeys("subscriptions.*.retry", RetryPolicy.EVENTS, RetryKeys.MAX_ATTEMPTS);

    private SubscriptionKeys() {}

    /** In the order of the reference page. */
    static List<Key<?>> all() {
        return List.of(
                EVENTS,
                FROM,
                WORKERS,
                RETRY.base,
                RETRY.cap,
                RETRY.maxAttempts,
                ON_DEAD_LETTER,
                ON_MISSING_HANDLER,
                SWITCHED_OFF);
    }
}
