package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.executor.metrics.ExecutorMetrics;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks how long rows have waited for an unavailable dependency, for a metric and a warning. Such retries use no
 * attempt and never end by themselves, and a single row does not open the circuit breaker. The time restarts when a row
 * moves to another executor. Thread-safe.
 */
final class UnavailabilityTracker {

    private static final Logger LOG = LoggerFactory.getLogger(UnavailabilityTracker.class);

    static final Duration WARN_AFTER = Duration.ofMinutes(15);

    /** A row that is overdue by this long is assumed to have moved to another executor. */
    static final Duration EXPIRY = Duration.ofMinutes(5);

    /** More rows indicate an outage, which other metrics show. */
    private static final int MAX_ROWS = 1_000;

    private final ExecutorMetrics metrics;
    private final LongSupplier nanoClock;
    private final Map<UUID, TrackedRow> rows = new ConcurrentHashMap<>();

    /**
     * @param sinceNanos the time of the first report
     * @param nextRetryNanos the time of the next expected retry
     */
    private record TrackedRow(String name, long sinceNanos, long nextRetryNanos, boolean logged) {}

    /** @param nanoClock a monotonic clock */
    UnavailabilityTracker(ExecutorMetrics metrics, LongSupplier nanoClock) {
        this.metrics = metrics;
        this.nanoClock = nanoClock;
    }

    /** Records that the row's handler reported an unavailable dependency. */
    void record(UUID id, String name, Duration wait, String reason) {
        long now = nanoClock.getAsLong();
        rows.values().removeIf(row -> isExpired(row, now));
        if (rows.size() >= MAX_ROWS && !rows.containsKey(id)) {
            return;
        }
        metrics.registerUnavailableAge(name, () -> oldestSeconds(name));
        long nextRetryNanos = now + wait.toNanos();
        rows.compute(id, (_, row) -> {
            if (row == null) {
                return new TrackedRow(name, now, nextRetryNanos, false);
            }
            boolean shouldLog = !row.logged() && now - row.sinceNanos() >= WARN_AFTER.toNanos();
            if (shouldLog) {
                LOG.warn(
                        "A row keeps waiting for an unavailable dependency and blocks its key; no attempt is used: rowId={} "
                                + "name={} minutes={} because={}",
                        id,
                        SafeText.of(name),
                        Duration.ofNanos(now - row.sinceNanos()).toMinutes(),
                        SafeText.singleLine(reason));
            }
            return new TrackedRow(name, row.sinceNanos(), nextRetryNanos, row.logged() || shouldLog);
        });
    }

    /** Stops tracking a row that had any other outcome. */
    void clear(UUID id) {
        TrackedRow row = rows.isEmpty() ? null : rows.remove(id);
        if (row != null && row.logged()) {
            LOG.info(
                    "A row no longer waits for an unavailable dependency: rowId={} name={}",
                    id,
                    SafeText.of(row.name()));
        }
    }

    private double oldestSeconds(String name) {
        long now = nanoClock.getAsLong();
        return rows.values().stream()
                        .filter(row -> row.name().equals(name) && !isExpired(row, now))
                        .mapToLong(row -> now - row.sinceNanos())
                        .max()
                        .orElse(0)
                / 1e9;
    }

    private static boolean isExpired(TrackedRow row, long now) {
        return now - row.nextRetryNanos() > EXPIRY.toNanos();
    }
}
