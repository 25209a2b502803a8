package io.tailrace.operations.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.testkit.MetricsReference;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Compares the upkeep metrics with the metrics reference. */
class MetricNamesTest {

    @Test
    void theReferenceListsEveryMetric() throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        UpkeepMetrics metrics = new UpkeepMetrics(registry, "shop", List.of("events"), () -> true);
        metrics.recordPurged("outbox", 0);
        metrics.recordTableSize("outbox", 0);

        MetricsReference.assertListed("Upkeep", registry);
    }

    /** Prometheus renames a scraped label {@code job}. */
    @Test
    void passesAndFailuresHaveTheLabelTask() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        new UpkeepMetrics(registry, "shop", List.of("events"), () -> true).recordPurged("outbox", 0);

        assertThat(registry.getMeters())
                .map(Meter::getId)
                .filteredOn(id -> id.getTag("job") != null)
                .isNotEmpty()
                .allSatisfy(id -> assertThat(id.getTag("task")).isEqualTo(id.getTag("job")));
    }
}
