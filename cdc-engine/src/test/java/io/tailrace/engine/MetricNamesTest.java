package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.engine.publish.CaptureProgress;
import io.tailrace.kafka.history.Activity;
import io.tailrace.testkit.MetricsReference;
import java.time.Clock;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that the metrics reference lists exactly the engine's metrics. */
class MetricNamesTest {

    @Test
    void referenceListsEveryMetric() throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        var _ = new EngineMetrics(
                registry,
                "slot",
                new CaptureProgress(Clock.systemUTC(), Optional::empty),
                () -> new Health(Health.State.NEW, ""),
                new Activity());

        MetricsReference.assertListed("Engine", registry);
        assertThat(MetricsReference.meters(registry))
                .allSatisfy(
                        id -> assertThat(id.getDescription()).as(id.getName()).isNotBlank());
    }
}
