package io.tailrace.router.observe;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;

/**
 * Gauges for each source's backlog: the rows in the raw topics that the router has not processed yet. They are NaN
 * until the first measurement. Written by one thread, read by any.
 */
public final class PendingRows {

    /** The value of {@link Backlog#oldestMs()} if no row is pending. */
    private static final long NONE = Long.MAX_VALUE;

    /**
     * The pending rows of one source.
     *
     * @param oldestMs the commit time of the oldest row, in epoch milliseconds
     */
    public record Backlog(long rows, long oldestMs) {

        private static final Backlog EMPTY = new Backlog(0, NONE);

        public Backlog plus(Backlog other) {
            return new Backlog(rows + other.rows, Math.min(oldestMs, other.oldestMs));
        }
    }

    private static final class Seen {
        private volatile Backlog backlog = Backlog.EMPTY;
        private volatile boolean known;
    }

    /** By {@code ce_source}. */
    private final Map<String, Seen> sources = new HashMap<>();

    /**
     * Registers the gauges.
     *
     * @param names the source names, by {@code ce_source}
     */
    public PendingRows(MeterRegistry registry, InstantSource clock, Map<String, String> names) {
        names.forEach((ceSource, name) -> {
            Seen seen = new Seen();
            sources.put(ceSource, seen);
            Gauge.builder("tailrace.pending.rows", seen, each -> each.known ? each.backlog.rows() : Double.NaN)
                    .description("Captured rows that the router has not processed yet")
                    .tag("source", name)
                    .strongReference(true)
                    .register(registry);
            Gauge.builder("tailrace.oldest.pending.age", seen, each -> age(each, clock.millis()))
                    .description("Time since the commit of the oldest unprocessed row")
                    .tag("source", name)
                    .baseUnit("seconds")
                    .strongReference(true)
                    .register(registry);
        });
    }

    /** Sets the measured backlogs, by {@code ce_source}. An absent source has no pending rows. */
    public void saw(Map<String, Backlog> backlogs) {
        sources.forEach((source, seen) -> {
            seen.backlog = backlogs.getOrDefault(source, Backlog.EMPTY);
            seen.known = true;
        });
    }

    /** Records a failed measurement. A known backlog keeps ageing; an empty one becomes unknown. */
    public void sawNothing() {
        sources.values().stream()
                .filter(seen -> seen.backlog.oldestMs() == NONE)
                .forEach(seen -> seen.known = false);
    }

    private static double age(Seen seen, long now) {
        return seen.known ? RouterMetrics.age(seen.backlog.oldestMs(), now) : Double.NaN;
    }
}
