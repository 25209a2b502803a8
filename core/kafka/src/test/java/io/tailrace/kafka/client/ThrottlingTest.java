package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.Health;
import io.tailrace.kafka.client.Throttling.Traffic;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ThrottlingTest {

    private long nanos;
    private final Throttling throttling = new Throttling("engine", () -> nanos);

    @Test
    void healthKeepsItsStateAndNamesTheQuotaForAMinute() {
        throttling.report(Traffic.WRITES, 0);
        assertThat(throttling.addTo(Health.ready())).isEqualTo(Health.ready());

        throttling.report(Traffic.WRITES, 700);
        assertThat(throttling.addTo(Health.ready()).isReady()).isTrue();
        assertThat(throttling
                        .addTo(new Health(Health.State.WAITING, "timed out"))
                        .detail())
                .startsWith("timed out; Kafka throttles the engine's writes")
                .contains("producer_byte_rate");
        assertThat(throttling.areWritesSlow()).isTrue();

        nanos += Duration.ofSeconds(61).toNanos();
        assertThat(throttling.addTo(Health.ready())).isEqualTo(Health.ready());
        assertThat(throttling.areWritesSlow()).isFalse();
    }

    @Test
    void slowCommitIsRememberedButNotCalledThrottling() {
        throttling.onCommit(Duration.ofSeconds(1).toNanos());
        assertThat(throttling.areWritesSlow()).isFalse();

        throttling.onCommit(Duration.ofSeconds(30).toNanos());
        assertThat(throttling.areWritesSlow()).isTrue();
        assertThat(throttling.addTo(Health.ready())).isEqualTo(Health.ready());
    }
}
