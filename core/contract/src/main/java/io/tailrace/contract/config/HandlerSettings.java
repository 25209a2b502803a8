package io.tailrace.contract.config;

import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The entries of a configuration that handlers may also declare, each by its name.
 *
 * @param incomplete what an entry lacks unless handlers declare it, by section and name; the other maps omit it
 */
record HandlerSettings(
        Map<String, RetryPolicy> retryByName,
        Map<String, OnDeadLetter> onDeadLetterByName,
        Map<String, SubscriptionConfig> subscriptions,
        Map<String, LimitConfig> limits,
        Map<List<String>, Problem> incomplete) {
    static final HandlerSettings NONE = new HandlerSettings(Map.of(), Map.of(), Map.of(), Map.of(), Map.of());

    static HandlerSettings of(TailraceConfig config) {
        Map<String, SubscriptionConfig> subscriptions = new TreeMap<>();
        config.subscriptions().forEach(each -> subscriptions.put(each.name(), each));
        Map<String, LimitConfig> limits = new TreeMap<>();
        config.limits().forEach(each -> limits.put(each.name(), each));
        ExecutorConfig executor = config.executor();
        return new HandlerSettings(
                executor.retryByName(), executor.onDeadLetter().byName(), subscriptions, limits, Map.of());
    }

    /** Whether this has the subscription or limit that a key of {@link #incomplete} names. */
    boolean has(List<String> entry) {
        return (entry.get(0).equals("limits") ? limits : subscriptions).containsKey(entry.get(1));
    }

    /** Returns the entries that the other lacks or has with other values. */
    HandlerSettings without(HandlerSettings other) {
        return new HandlerSettings(
                difference(retryByName, other.retryByName),
                difference(onDeadLetterByName, other.onDeadLetterByName),
                difference(subscriptions, other.subscriptions),
                difference(limits, other.limits),
                Map.of());
    }

    private static <T> Map<String, T> difference(Map<String, T> entries, Map<String, T> others) {
        Map<String, T> rest = new TreeMap<>(entries);
        others.forEach(rest::remove);
        return rest;
    }

    TailraceConfig applyTo(TailraceConfig config) {
        ExecutorConfig executor = config.executor();
        return config.subscribing(List.copyOf(subscriptions.values()))
                .limiting(List.copyOf(limits.values()))
                .with(new ExecutorConfig(
                        executor.workers(),
                        executor.retry(),
                        retryByName,
                        executor.handlerTimeout(),
                        executor.onMissingHandler(),
                        executor.stopTimeout(),
                        executor.switchedOff(),
                        executor.externalLease(),
                        executor.webhooks(),
                        new DeadLetterPolicy(executor.onDeadLetter().common(), onDeadLetterByName),
                        executor.missingHandlerTimeout(),
                        executor.externalWorkers()));
    }
}
