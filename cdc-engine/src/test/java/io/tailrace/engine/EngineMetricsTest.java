package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.engine.debezium.WalLocation;
import io.tailrace.engine.publish.BatchPublisher;
import io.tailrace.engine.publish.CaptureProgress;
import io.tailrace.engine.source.SlotStats;
import io.tailrace.kafka.history.Activity;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class EngineMetricsTest {

    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

    @Test
    void correctsAgesForClockSkew() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        CaptureProgress progress = new CaptureProgress(
                Clock.fixed(NOW, ZoneOffset.UTC),
                () -> Optional.of(new SlotStats(
                        0, 0, 0, Optional.empty(), "reserved", true, true, Optional.empty(), Duration.ofHours(-1))));
        long written = ChronoUnit.MICROS.between(Instant.EPOCH, NOW.minus(Duration.ofHours(1))) - 2_000_000;

        BatchPublisher.BatchStats batch =
                new BatchPublisher.BatchStats(1, 0, 0, 0, Duration.ZERO, List.of(new WalLocation(0, 1, 0, written)));
        progress.setActive(true);
        progress.onCommit(batch, 0, written);
        new EngineMetrics(registry, "slot", progress, () -> new Health(Health.State.NEW, ""), new Activity())
                .recordBatch(batch);

        assertThat(registry.get("tailrace.engine.commit.to.raw").timer().totalTime(TimeUnit.SECONDS))
                .isEqualTo(2);
        assertThat(progress.heartbeatAge()).contains(Duration.ofSeconds(2));
    }
}
