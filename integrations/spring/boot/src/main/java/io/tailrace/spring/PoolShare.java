package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.Settings;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.handler.Handlers;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The handlers' share of the application's connection pool. If the workers could take the whole pool, those whose number
 * nobody has set are reduced until a fifth of it is left for requests.
 *
 * @param workers by channel
 * @param connections how many handlers may run together; fewer than the workers if one for each channel is too many
 */
record PoolShare(Map<String, Integer> workers, int connections) {

    /**
     * Divides a pool.
     *
     * @param isSet whether the configuration has a value at a path
     * @throws StartRefused if the workers that were set can take the whole pool
     */
    static PoolShare of(int size, TailraceConfig config, Handlers handlers, Predicate<List<String>> isSet) {
        Map<String, Integer> workers = new LinkedHashMap<>();
        config.subscriptions().stream()
                .filter(each -> handlers.events().subscriptions().contains(each.name()))
                .forEach(each -> workers.put(each.name(), each.workers()));
        workers.put(Topics.COMMANDS, config.executor().workers());
        if (sum(workers) < size) {
            return new PoolShare(workers, sum(workers));
        }
        List<String> unset = workers.keySet().stream()
                .filter(channel ->
                        !isSet.test(keyOf(channel)) && !handlers.declared().containsKey(keyOf(channel)))
                .toList();
        Map<String, Integer> set = new LinkedHashMap<>(workers);
        unset.forEach(set::remove);
        int needed = Math.max(1, sum(set));
        if (needed >= size) {
            throw new StartRefused(
                    ("%d workers can take all %d connections of the DataSource: set spring.datasource.hikari.maximum-pool-size"
                                    + " above %1$d, or lower the workers of the executor and its subscriptions. External handlers and webhooks"
                                    + " have executor.external-workers, which need none of these connections")
                            .formatted(needed, size));
        }
        int connections = Math.max(needed, size - Math.max(1, size / 5));
        for (int excess = sum(workers) - connections; excess > 0; excess--) {
            unset.stream()
                    .max(Comparator.comparingInt(channel -> workers.getOrDefault(channel, 0)))
                    .ifPresent(largest -> workers.computeIfPresent(largest, (_, count) -> Math.max(1, count - 1)));
        }
        return new PoolShare(workers, connections);
    }

    /** Whether the workers must take turns. */
    boolean isContended() {
        return sum(workers) > connections;
    }

    TailraceConfig applyTo(TailraceConfig config) {
        int commands = workers.getOrDefault(Topics.COMMANDS, config.executor().workers());
        TailraceConfig resized = config.with(config.executor().withWorkers(commands))
                .subscribing(config.subscriptions().stream().map(this::resize).toList());
        Map<String, Integer> byKey = new LinkedHashMap<>();
        if (commands != config.executor().workers()) {
            byKey.put(String.join(".", keyOf(Topics.COMMANDS)), commands);
        }
        for (SubscriptionConfig given : config.subscriptions()) {
            int count = resize(given).workers();
            if (count != given.workers()) {
                byKey.put(String.join(".", keyOf(given.name())), count);
            }
        }
        return Settings.fitted(resized, "the DataSource's pool", byKey);
    }

    private SubscriptionConfig resize(SubscriptionConfig given) {
        return given.withWorkers(workers.getOrDefault(given.name(), given.workers()));
    }

    private static List<String> keyOf(String channel) {
        return channel.equals(Topics.COMMANDS)
                ? List.of("executor", "workers")
                : List.of("subscriptions", channel, "workers");
    }

    private static int sum(Map<String, Integer> workers) {
        return workers.values().stream().mapToInt(Integer::intValue).sum();
    }
}
