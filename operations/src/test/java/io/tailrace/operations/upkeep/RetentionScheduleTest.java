package io.tailrace.operations.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

@RealParts
class RetentionScheduleTest {

    @Test
    void passThatCannotBeginCountsAsBlocked(Stack stack) throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        UpkeepMetrics metrics = new UpkeepMetrics(registry, "shop", List.of(), () -> true);
        RetentionSchedule schedule = new RetentionSchedule(Duration.ofHours(1), metrics, _ -> {
            throw new TimeoutException("the subscriptions are unknown");
        });

        try (Connection session = stack.connect()) {
            assertThatThrownBy(() -> schedule.runTurn(session)).isInstanceOf(TimeoutException.class);
        }

        assertThat(registry.get("tailrace.upkeep.purge.blocked").gauge().value())
                .isOne();
    }
}
