package io.tailrace.engine;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.tailrace.contract.Health;
import io.tailrace.engine.StartupTimer.StartupStep;
import io.tailrace.engine.publish.BatchPublisher;
import io.tailrace.engine.publish.CaptureProgress;
import io.tailrace.engine.source.SlotStats;
import io.tailrace.kafka.history.Activity;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Registers and updates the engine's metrics. Every name starts with {@code tailrace.engine.} ({@code tailrace_engine_}
 * in Prometheus) and has the tag {@code slot}. A gauge is NaN while its value is unknown. Thread-safe.
 */
public final class EngineMetrics {

    public static final String PREFIX = "tailrace.engine.";

    private final CaptureProgress progress;
    private final MeterRegistry registry;
    private final Tags tags;
    private final Activity activity;
    private final Counter rows;
    private final Counter batches;
    private final Counter restarts;
    private final Counter skipped;
    private final Counter omitted;
    private final Counter refused;
    private final DistributionSummary batchSize;
    private final Timer batchDuration;
    private final Timer commitToRaw;
    private final Map<StartupStep, Timer> startSteps = new EnumMap<>(StartupStep.class);

    private final Supplier<Health> health;

    private volatile boolean leaseHeld;
    private volatile Supplier<OptionalInt> brokenMovedTables = OptionalInt::empty;

    EngineMetrics(
            MeterRegistry registry, String slot, CaptureProgress progress, Supplier<Health> health, Activity activity) {
        this.activity = activity;
        this.progress = progress;
        this.health = health;
        this.registry = registry;
        this.tags = Tags.of("slot", slot);
        rows = counter("rows", "Rows and control messages committed to the raw topics");
        batches = counter("batches", "Batches processed, including those with nothing to write to Kafka");
        restarts = counter("restarts", "Restarts of the stream after a failure");
        skipped =
                counter("skipped.at.start", "Rows skipped after a restart because they were already in the raw topics");
        omitted = counter(
                "payloads.omitted",
                "Rows too large for Kafka, which were sent without their payload and become dead letters");
        refused = counter("messages.refused", "WAL messages without a valid signature");
        batchSize = DistributionSummary.builder(PREFIX + "batch.size")
                .description("Rows per Kafka transaction")
                .baseUnit("rows")
                .tags(tags)
                .register(registry);
        batchDuration = Timer.builder(PREFIX + "batch.duration")
                .description("Time from the first row of a Kafka transaction to its commit")
                .tags(tags)
                .publishPercentileHistogram()
                .register(registry);
        commitToRaw = Timer.builder(PREFIX + "commit.to.raw")
                .description("Time from the commit in PostgreSQL to the commit in Kafka, corrected for clock skew")
                .tags(tags)
                .publishPercentileHistogram()
                .register(registry);
        for (StartupStep step : StartupStep.values()) {
            startSteps.put(
                    step,
                    Timer.builder(PREFIX + "start.step")
                            .description(
                                    "Duration of each startup step, from acquiring the lease to the first row or heartbeat")
                            .tags(tags.and("step", step.text()))
                            .register(registry));
        }
        registerProgressGauges();
        registerSlotGauges();
    }

    private void registerProgressGauges() {
        gauge(
                "heartbeat.age",
                "seconds",
                "Age of the newest heartbeat received from the WAL; NaN on a standby",
                metrics -> metrics.progress
                        .heartbeatAge()
                        .map(EngineMetrics::seconds)
                        .orElse(Double.NaN));
        gauge(
                "progress.age",
                "seconds",
                "Time since the last progress in the WAL; determines readiness",
                metrics -> seconds(metrics.progress.timeSinceProgress()));
        gauge(
                "position.lsn",
                null,
                "LSN of the last commit published to Kafka, as a number",
                metrics -> metrics.progress.positionLsn().map(Long::doubleValue).orElse(Double.NaN));
        gauge("lease.held", null, "1 while this engine holds the lease", metrics -> metrics.leaseHeld ? 1 : 0);
        gauge(
                "moved.tables.broken",
                null,
                "Tables taken over from Debezium whose rows are not published, or may not have been",
                metrics -> metrics.brokenMovedTables.get().stream()
                        .asDoubleStream()
                        .findAny()
                        .orElse(Double.NaN));
        for (Health.State state : Health.State.values()) {
            Gauge.builder(
                            PREFIX + "state",
                            this,
                            metrics -> metrics.health.get().state() == state ? 1 : 0)
                    .description("1 for the engine's current state")
                    .tags(tags.and("state", state.name().toLowerCase(Locale.ROOT)))
                    .register(registry);
        }
    }

    private void registerSlotGauges() {
        slotGauge("slot.retained", "bytes", "WAL that the server retains for the slot", SlotStats::retainedBytes);
        slotGauge("slot.unconfirmed", "bytes", "WAL after the slot's confirmed LSN", SlotStats::unconfirmedBytes);
        slotGauge(
                "slot.safe.wal",
                "bytes",
                "WAL that can still be written before the slot may be invalidated; NaN if unlimited",
                stats -> stats.safeBytes().map(Long::doubleValue).orElse(Double.NaN));
        slotGauge("slot.active", null, "1 while a client streams from the slot", stats -> stats.active() ? 1 : 0);
        slotGauge(
                "slot.lost",
                null,
                "1 if the server has removed WAL that the slot still needed",
                stats -> stats.isLost() ? 1 : 0);
        slotGauge(
                "position.lag",
                "bytes",
                "WAL written after the last commit published to Kafka; NaN on a standby",
                stats -> progress.positionLsn()
                        .map(lsn -> Math.max(0.0, (double) (stats.endLsn() - lsn)))
                        .orElse(Double.NaN));
        slotGauge(
                "clock.ahead",
                "seconds",
                "How far the database's clock is ahead of the engine's",
                stats -> seconds(stats.clockAhead()));
    }

    void recordBatch(BatchPublisher.BatchStats batch) {
        batches.increment();
        skipped.increment(batch.skipped());
        omitted.increment(batch.omitted());
        if (batch.rows() > 0) {
            rows.increment(batch.rows());
            activity.passedOn(batch.rows() - batch.controls());
            batchSize.record(batch.rows());
            batchDuration.record(batch.duration());
            long now = progress.databaseNowMicros();
            batch.commits()
                    .forEach(commit ->
                            commitToRaw.record(Math.max(0, now - commit.commitMicros()), TimeUnit.MICROSECONDS));
        }
    }

    void recordStartupStep(StartupStep step, Duration duration) {
        Objects.requireNonNull(startSteps.get(step)).record(duration);
    }

    void recordRefusedMessage() {
        refused.increment();
    }

    void recordRestart() {
        restarts.increment();
    }

    void watchMovedTables(Supplier<OptionalInt> broken) {
        brokenMovedTables = broken;
    }

    void setLeaseHeld(boolean held) {
        leaseHeld = held;
    }

    private Counter counter(String name, String description) {
        return Counter.builder(PREFIX + name)
                .description(description)
                .tags(tags)
                .register(registry);
    }

    private void gauge(String name, @Nullable String unit, String description, ToDoubleFunction<EngineMetrics> value) {
        Gauge.builder(PREFIX + name, this, value)
                .description(description)
                .baseUnit(unit)
                .tags(tags)
                .register(registry);
    }

    private void slotGauge(String name, @Nullable String unit, String description, ToDoubleFunction<SlotStats> value) {
        gauge(
                name,
                unit,
                description,
                metrics ->
                        metrics.progress.slotStats().map(value::applyAsDouble).orElse(Double.NaN));
    }

    private static double seconds(Duration duration) {
        return duration.toMillis() / 1000.0;
    }
}
