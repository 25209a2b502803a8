package io.tailrace.executor.schedule;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.testkit.MetricsReference;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Compares the schedules' metrics with the metrics reference. */
class MetricNamesTest {

    @Test
    void theReferenceListsEveryMetric() throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        new ScheduleMetrics(registry, "shop").update(Map.of("report", new ScheduleTable.Measure(false, 0, 0)));

        MetricsReference.assertListed("Schedules", registry);
    }
}
