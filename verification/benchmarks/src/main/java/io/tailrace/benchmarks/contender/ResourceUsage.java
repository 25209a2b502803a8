package io.tailrace.benchmarks.contender;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;

/**
 * The time, CPU and heap that a contender used between its first and last delivery. The rows of the first delivery are
 * excluded.
 *
 * @param startSeconds the time from the pipeline's start to its first delivery
 * @param cpuMicrosPerRow CPU time of the whole JVM
 * @param maxHeapMiB the peak heap usage after a garbage collection, or the final usage if none ran
 * @param cpuMicrosPerRowByThread includes {@code (compiler)} and {@code (collector)} where available
 * @param cpuMicrosPerRowByNeighbour CPU time of {@code broker} and {@code postgresql}
 */
public record ResourceUsage(
        long rows,
        double seconds,
        double startSeconds,
        double cpuMicrosPerRow,
        double maxHeapMiB,
        double gcMillis,
        Map<String, Double> cpuMicrosPerRowByThread,
        Map<String, Double> cpuMicrosPerRowByNeighbour) {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Parses the result of {@link #json()}. */
    public static ResourceUsage of(String json) {
        try {
            return JSON.readValue(json, ResourceUsage.class);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("cannot parse a benchmark's JSON measurement: " + json, e);
        }
    }

    public String json() {
        try {
            return JSON.writeValueAsString(this);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    /** CPU time per row of the contender and both servers. It bounds the throughput of the machine. */
    @JsonIgnore
    public double allCpuMicrosPerRow() {
        return cpuMicrosPerRow
                + cpuMicrosPerRowByNeighbour.values().stream()
                        .mapToDouble(Double::doubleValue)
                        .sum();
    }

    @JsonIgnore
    public double rowsPerSecond() {
        return rows / seconds;
    }

    /** The wall clock in microseconds since the epoch, which all processes of a run share. */
    public static long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now(Clock.systemUTC()));
    }
}
