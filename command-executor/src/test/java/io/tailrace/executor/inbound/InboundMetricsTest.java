package io.tailrace.executor.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Map;
import org.junit.jupiter.api.Test;

class InboundMetricsTest {

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final InboundStatus status = new InboundStatus(registry, "billing", Map.of("orders", "shop"));

    @Test
    void aRefusalOutlastsAnOutageButNotTheLossOfTheLock() {
        status.report("orders", TopicState.refused("copied", "shop", "orders"), 7);
        status.fail("the database is down");
        assertThat(status.detail()).contains("is a copy", "subscriptions seek shop --topic orders --to latest");
        assertThat(registry.get("tailrace.inbound.refused").gauge().value()).isOne();

        status.standBy();
        assertThat(status.detail()).isEmpty();
        assertThat(registry.getMeters())
                .allMatch(meter -> meter.measure().iterator().next().getValue() == 0);
    }
}
