package io.tailrace.executor.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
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
        registry.timer("tailrace.executor.duration", commonTags.and("name", names.label(name)))
                .record(duration);
    }

    public void recordOutcome(Enum<?> outcome) {
        String tagValue = outcome.name().toLowerCase(Locale.ROOT).replace('_', '-');
        registry.counter("tailrace.executor.fast.path", commonTags.and("outcome", tagValue))
                .increment();
    }
}
