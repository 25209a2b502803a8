package io.tailrace.executor.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * The meters of handler runs, which the fast path shares with an executor in the same process. Each has the tags {@code
 * source} and {@code subscription}, because a process may run several executors. Thread-safe.
 */
public class HandlerMetrics {

    /** The prefix of all meter names. */
    public static final String PREFIX = "tailrace.executor.";

    /** Further values of the {@code name} tag become {@value #OTHERS}: an event pattern can match any number of names. */
    static final int MAX_NAMES = 500;

    static final String OTHERS = "(others)";

    final MeterRegistry registry;
    final Tags commonTags;
    private final Set<String> names = ConcurrentHashMap.newKeySet();

    /** Avoids a registry lookup for every row. */
    private final ConcurrentMap<String, Timer> durations = new ConcurrentHashMap<>();

    /** @param subscription a subscription's name, or {@code commands} */
    public HandlerMetrics(MeterRegistry registry, String source, String subscription) {
        this.registry = registry;
        this.commonTags = Tags.of("source", source, "subscription", subscription);
    }

    public void recordDuration(String name, Duration duration) {
        durations
                .computeIfAbsent(
                        label(name),
                        tag -> Timer.builder(PREFIX + "duration")
                                .tags(commonTags.and("name", tag))
                                .register(registry))
                .record(duration);
    }

    /** Reports, for a configured subscription, whether this process can handle it. */
    public void registerHasHandlers(boolean hasHandlers) {
        Gauge.builder(PREFIX + "has.handlers", () -> hasHandlers ? 1 : 0)
                .description("1 if this process has handlers for the subscription")
                .tags(commonTags)
                .register(registry);
    }

    public void recordFastPath(Enum<?> outcome) {
        count("fast.path", 1, "outcome", tagValue(outcome));
    }

    /** The value of the {@code name} tag. A race may slightly exceed the limit. */
    final String label(String name) {
        if (!names.contains(name) && names.size() < MAX_NAMES) {
            names.add(name);
        }
        return names.contains(name) ? name : OTHERS;
    }

    final void count(String name, int amount, String... tags) {
        Counter.builder(PREFIX + name)
                .tags(commonTags.and(tags))
                .register(registry)
                .increment(amount);
    }

    static String tagValue(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
