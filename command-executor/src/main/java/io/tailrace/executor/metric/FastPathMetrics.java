package io.tailrace.executor.metric;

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
    private final Tags own;
    private final Names names = new Names();

    public FastPathMetrics(MeterRegistry registry, String source, String subscription) {
        this.registry = registry;
        this.own = Tags.of("source", source, "subscription", subscription);
    }

    public void ran(String name, Duration duration) {
        registry.timer("tailrace.executor.duration", own.and("name", names.label(name)))
                .record(duration);
    }

    public void dispatched(Enum<?> outcome) {
        String word = outcome.name().toLowerCase(Locale.ROOT).replace('_', '-');
        registry.counter("tailrace.executor.fast.path", own.and("outcome", word))
                .increment();
    }
}
