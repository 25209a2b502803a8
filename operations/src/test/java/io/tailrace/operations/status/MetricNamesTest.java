package io.tailrace.operations.status;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.testkit.MetricsReference;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Compares the gauge of stalls with the reference and the releases. */
class MetricNamesTest {

    @Test
    void theReferenceListsEveryMetric() throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        TailraceConfig config = ConfigReader.readOrThrow(Map.of(
                "namespace", "shop",
                "source", Map.of("host", "unused.invalid", "database", "shop", "user", "app"),
                "kafka", Map.of("bootstrap-servers", "unused.invalid:9092")));
        // The watch opens no connection before its first look, which is a day away.
        try (StallWatch watch =
                new StallWatch(new IdlePart(), config, registry, Clock.systemUTC(), Duration.ofDays(1))) {
            watch.start();

            MetricsReference.assertListed("Stalls", registry);
        }
    }

    private static final class IdlePart implements Part {
        @Override
        public String name() {
            return "executor";
        }

        @Override
        public void start() {}

        @Override
        public Health health() {
            return new Health(Health.State.READY, "", false);
        }

        @Override
        public void close() {}
    }
}
