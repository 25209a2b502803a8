package io.tailrace.executor.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.Health.State;
import org.junit.jupiter.api.Test;

/** Tests the detail of the consumer's health. */
class ConsumerHealthTest {
    @Test
    void reportsLatestReasonForWaiting() {
        ConsumerHealth consumer = new ConsumerHealth();
        consumer.setState(State.WAITING, "unreachable");
        consumer.setState(State.WAITING, "not authorized");
        assertThat(consumer.health().detail()).isEqualTo("not authorized");
    }
}
