package io.tailrace.executor.run;

import io.tailrace.contract.OneLine;
import io.tailrace.executor.metric.ExecutorMetrics;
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
final class Unavailability {

    private static final Logger LOG = LoggerFactory.getLogger(Unavailability.class);

    static final Duration LONG = Duration.ofMinutes(15);

    /** A row that is overdue by this long is assumed to have moved to another executor. */
    static final Duration LOST = Duration.ofMinutes(5);

    /** More rows indicate an outage, which other metrics show. */
    private static final int MOST = 1_000;

    private final ExecutorMetrics metrics;
    private final LongSupplier nanos;
    private final Map<UUID, Row> rows = new ConcurrentHashMap<>();

    /**
     * @param since the time of the first report
     * @param next the time of the next expected retry
     */
    private record Row(String name, long since, long next, boolean told) {}

    /** @param nanos a monotonic clock */
    Unavailability(ExecutorMetrics metrics, LongSupplier nanos) {
        this.metrics = metrics;
        this.nanos = nanos;
    }

    /** Records that the row's handler reported an unavailable dependency. */
    void again(UUID id, String name, Duration wait, String because) {
        long now = nanos.getAsLong();
        rows.values().removeIf(row -> isLost(row, now));
        if (rows.size() >= MOST && !rows.containsKey(id)) {
            return;
        }
        metrics.unavailable(name, () -> oldestSeconds(name));
        long next = now + wait.toNanos();
        rows.compute(id, (same, row) -> {
            if (row == null) {
                return new Row(name, now, next, false);
            }
            boolean tell = !row.told() && now - row.since() >= LONG.toNanos();
            if (tell) {
                LOG.warn(
                        "A row keeps waiting for an unavailable dependency and blocks its key; no attempt is used: rowId={} "
                                + "name={} minutes={} because={}",
                        id,
                        OneLine.of(name),
                        Duration.ofNanos(now - row.since()).toMinutes(),
                        OneLine.whole(because));
            }
            return new Row(name, row.since(), next, row.told() || tell);
        });
    }

    /** Stops tracking a row that had any other outcome. */
    void over(UUID id) {
        Row row = rows.isEmpty() ? null : rows.remove(id);
        if (row != null && row.told()) {
            LOG.info(
                    "A row no longer waits for an unavailable dependency: rowId={} name={}",
                    id,
                    OneLine.of(row.name()));
        }
    }

    private double oldestSeconds(String name) {
        long now = nanos.getAsLong();
        return rows.values().stream()
                        .filter(row -> row.name().equals(name) && !isLost(row, now))
                        .mapToLong(row -> now - row.since())
                        .max()
                        .orElse(0)
                / 1e9;
    }

    private static boolean isLost(Row row, long now) {
        return now - row.next() > LOST.toNanos();
    }
}
