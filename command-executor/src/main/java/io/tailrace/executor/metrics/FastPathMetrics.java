package io.tailrace.executor.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;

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
        Tags tags = commonTags.and("name", names.label(name));
        Timer.builder(ExecutorMetrics.PREFIX + "duration")
                .tags(tags)
                .register(registry)
                .record(duration);
    }

    public void recordOutcome(Enum<?> outcome) {
        Tags tags = commonTags.and("outcome", ExecutorMetrics.tagValue(outcome));
        Counter.builder(ExecutorMetrics.PREFIX + "fast.path")
                .tags(tags)
                .register(registry)
                .increment();
    }
}
