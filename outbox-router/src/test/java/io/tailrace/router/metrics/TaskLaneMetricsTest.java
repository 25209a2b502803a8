package io.tailrace.router.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class TaskLaneMetricsTest {

    @Test
    void oldestInstantIsRoundedDownOnlyAmongVeryManyKeys() {
        TaskLaneMetrics metrics = new TaskLaneMetrics(new SimpleMeterRegistry().timer("blocked"));
        for (long at = 0; at < 30_000; at++) {
            metrics.onKeyBlocked(at);
        }
        for (long at = 0; at < 30_000; at++) {
            assertThat(metrics.oldest()).isEqualTo(at < 10_000 ? at : at - at % 10_000);
            metrics.onKeyUnblocked(at, 30_000);
        }
        assertThat(metrics.oldest()).isEqualTo(Long.MAX_VALUE);
    }
}
