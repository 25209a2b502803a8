package io.tailrace.executor.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Locale;

/**
 * Records outcomes and durations of events that the publishing process handles directly. The duration timer is shared
 * with an executor in the same process.
 */
public final class FastPathMetrics {

    private final MeterRegistry registry;
    private final Tags commonTags;
    private final NameTagLimiter names = new NameTagLimiter();

    public FastPathMetrics(MeterRegistry registry, String source, String subscription) {
        this.registry = registry;
        this.commonTags = Tags.of("source", source, "subscription", subscription);
    }

    public void recordDuration(String name, Duration duration) {
        Timer.builder("tailrace.executor.duration")
                .tags(commonTags.and("name", names.label(name)))
                .register(registry)
                .record(duration);
    }

    public void recordOutcome(Enum<?> outcome) {
        String tagValue = outcome.name().toLowerCase(Locale.ROOT).replace('_', '-');
        Counter.builder("tailrace.executor.fast.path")
                .tags(commonTags.and("outcome", tagValue))
                .register(registry)
                .increment();
    }
}
