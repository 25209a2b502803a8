package io.tailrace.executor.inbound;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.testkit.MetricsReference;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The commands that record a release and rewrite the reference select this class by its name. */
class MetricNamesTest {

    @Test
    void theReferenceListsEveryMetric() throws Exception {
        MeterRegistry registry = new SimpleMeterRegistry();
        new InboundStatus(registry, "billing", Map.of("orders", "shop")).standBy();

        MetricsReference.assertListed("Receiver", registry);
    }
}
