package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.engine.log.LogPoint;
import io.tailrace.engine.publish.BatchPublisher;
import io.tailrace.engine.publish.Progress;
import io.tailrace.engine.source.SlotFigures;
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
        Progress progress = new Progress(
                Clock.fixed(NOW, ZoneOffset.UTC),
                () -> Optional.of(new SlotFigures(
                        0, 0, 0, Optional.empty(), "reserved", true, true, Optional.empty(), Duration.ofHours(-1))));
        long written = ChronoUnit.MICROS.between(Instant.EPOCH, NOW.minus(Duration.ofHours(1))) - 2_000_000;

        BatchPublisher.Batch batch =
                new BatchPublisher.Batch(1, 0, 0, Duration.ZERO, List.of(new LogPoint(0, 1, 0, written)));
        progress.active(true);
        progress.committed(batch, 0, written);
        new EngineMetrics(registry, "slot", progress, () -> new Health(Health.State.NEW, "")).batch(batch);

        assertThat(registry.get("tailrace.engine.commit.to.raw").timer().totalTime(TimeUnit.SECONDS))
                .isEqualTo(2);
        assertThat(progress.heartbeatAge()).contains(Duration.ofSeconds(2));
    }
}
