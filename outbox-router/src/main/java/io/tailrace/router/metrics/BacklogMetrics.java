package io.tailrace.router.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;

/**
 * Gauges for each source's backlog: the rows in the raw topics that the router has not processed yet. They are NaN
 * until the first measurement. Written by one thread, read by any.
 */
public final class BacklogMetrics {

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

    private static final class Measurement {
        private volatile Backlog backlog = Backlog.EMPTY;
        private volatile boolean known;
    }

    /** By {@code ce_source}. */
    private final Map<String, Measurement> sources = new HashMap<>();

    /**
     * Registers the gauges.
     *
     * @param names the source names, by {@code ce_source}
     */
    public BacklogMetrics(MeterRegistry registry, InstantSource clock, Map<String, String> names) {
        names.forEach((ceSource, name) -> {
            Measurement measurement = new Measurement();
            sources.put(ceSource, measurement);
            Gauge.builder("tailrace.pending.rows", measurement, each -> each.known ? each.backlog.rows() : Double.NaN)
                    .description("Captured rows that the router has not processed yet")
                    .tag("source", name)
                    .strongReference(true)
                    .register(registry);
            Gauge.builder("tailrace.oldest.pending.age", measurement, each -> age(each, clock.millis()))
                    .description("Time since the commit of the oldest unprocessed row")
                    .tag("source", name)
                    .baseUnit("seconds")
                    .strongReference(true)
                    .register(registry);
        });
    }

    /** Sets the measured backlogs, by {@code ce_source}. An absent source has no pending rows. */
    public void update(Map<String, Backlog> backlogs) {
        sources.forEach((source, measurement) -> {
            measurement.backlog = backlogs.getOrDefault(source, Backlog.EMPTY);
            measurement.known = true;
        });
    }

    /** Records a failed measurement. A known backlog keeps ageing; an empty one becomes unknown. */
    public void onMeasurementFailed() {
        sources.values().stream()
                .filter(measurement -> measurement.backlog.oldestMs() == NONE)
                .forEach(measurement -> measurement.known = false);
    }

    private static double age(Measurement measurement, long now) {
        return measurement.known ? RouterMetrics.age(measurement.backlog.oldestMs(), now) : Double.NaN;
    }
}
