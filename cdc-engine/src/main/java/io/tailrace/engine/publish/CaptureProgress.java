package io.tailrace.engine.publish;

import io.tailrace.engine.source.SlotStats;
import io.tailrace.kafka.client.Throttling;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Tracks how far the engine has read the WAL and when it last received rows and heartbeats. Health checks, stall
 * detection, batching and metrics read it. Thread-safe.
 */
public final class CaptureProgress {

    private final Clock clock;
    private final Supplier<Optional<SlotStats>> slotStats;
    private final Throttling throttling = new Throttling("engine", System::nanoTime);
    private final DueTimes dueTimes = new DueTimes();
    private Optional<Long> positionLsn = Optional.empty();
    private long progressNanos = System.nanoTime();
    private boolean received;

    /** Since when this engine expects heartbeats; empty on a standby. */
    private Optional<Long> activeSinceNanos = Optional.empty();

    /** When the newest heartbeat was written; 0 if none has arrived. */
    private long heartbeatMicros;

    /** @param slotStats supplies the latest slot statistics from the server */
    public CaptureProgress(Clock clock, Supplier<Optional<SlotStats>> slotStats) {
        this.clock = clock;
        this.slotStats = slotStats;
    }

    /** Sets whether this engine is expected to stream. Deactivating clears the position and the heartbeat time. */
    public synchronized void setActive(boolean active) {
        if (!active) {
            activeSinceNanos = Optional.empty();
            positionLsn = Optional.empty();
            heartbeatMicros = 0;
        } else if (activeSinceNanos.isEmpty()) {
            activeSinceNanos = Optional.of(System.nanoTime());
        }
    }

    public synchronized void onRunStart() {
        progressNanos = System.nanoTime();
        received = false;
    }

    /** @param heartbeat when the last heartbeat of the batch was written; 0 if it had none */
    public synchronized void onCommit(BatchPublisher.BatchStats batch, long commitLsn, long heartbeat) {
        boolean hasNewData = batch.rows() > 0 || heartbeat != 0;
        if (hasNewData || batch.skipped() > 0 || !positionLsn.equals(Optional.of(commitLsn))) {
            progressNanos = System.nanoTime();
        }
        if (heartbeat != 0) {
            heartbeatMicros = heartbeat;
        }
        received |= hasNewData;
        positionLsn = Optional.of(commitLsn);
    }

    /** Whether the current run has received a row or a heartbeat. */
    public synchronized boolean hasReceived() {
        return received;
    }

    /** The last commit that is in Kafka. */
    public synchronized Optional<Long> positionLsn() {
        return positionLsn;
    }

    /** Time since the last progress, or since the start of the run. */
    public synchronized Duration timeSinceProgress() {
        return Duration.ofNanos(System.nanoTime() - progressNanos);
    }

    /** Time since the newest received heartbeat was written; empty on a standby. */
    public synchronized Optional<Duration> heartbeatAge() {
        return activeSinceNanos.map(since -> heartbeatMicros == 0
                ? Duration.ofNanos(System.nanoTime() - since)
                : Duration.of(Math.max(0, databaseNowMicros() - heartbeatMicros), ChronoUnit.MICROS));
    }

    /** How Kafka has delayed the engine, also in earlier runs. */
    public Throttling throttling() {
        return throttling;
    }

    /** They outlast a run, so that a restart of the stream need not scan the table again. */
    public DueTimes dueTimes() {
        return dueTimes;
    }

    public Optional<SlotStats> slotStats() {
        return slotStats.get();
    }

    /** Estimates the database's time from the local clock and the measured skew. */
    public long databaseNowMicros() {
        Duration ahead = slotStats().map(SlotStats::clockAhead).orElse(Duration.ZERO);
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant().plus(ahead));
    }
}
