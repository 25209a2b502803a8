package io.tailrace.benchmarks;

import static io.tailrace.benchmarks.Figure.rounded;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.LatencySummary;
import io.tailrace.embedded.harness.Statistics;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Collects measurements and computes their medians. A figure that was not measured is absent. Not thread-safe. */
final class BenchmarkResults {

    /** Every single measurement. */
    final ArrayNode runs = JsonNodeFactory.instance.arrayNode();

    private final Map<String, Map<Figure, List<Double>>> samples = new HashMap<>();

    void add(String subject, Figure figure, double value) {
        samples.computeIfAbsent(subject, any -> new EnumMap<>(Figure.class))
                .computeIfAbsent(figure, any -> new ArrayList<>())
                .add(value);
    }

    /** Adds an entry to {@link #runs}, for the caller to fill. */
    ObjectNode newRun(Contender contender) {
        return runs.addObject().put("contender", contender.text());
    }

    /** Adds the figures of a run to the subject's samples and to a new entry of {@link #runs}, which it returns. */
    ObjectNode addRun(String subject, int run, Map<Figure, Double> figures) {
        ObjectNode entry = runs.addObject().put("subject", subject).put("run", run);
        new EnumMap<>(figures).forEach((figure, value) -> {
            add(subject, figure, value);
            entry.put(figure.key, rounded(value, figure.digits));
        });
        return entry;
    }

    void addDrain(Contender contender, int run, ResourceUsage drain) {
        add(contender.text(), Figure.ROWS_PER_SECOND, drain.rowsPerSecond());
        add(contender.text(), Figure.CPU_PER_ROW, drain.cpuMicrosPerRow());
        add(contender.text(), Figure.ALL_CPU_PER_ROW, drain.allCpuMicrosPerRow());
        add(contender.text(), Figure.HEAP, drain.maxHeapMiB());
        ObjectNode entry = newRun(contender)
                .put("run", run)
                .put("rows", drain.rows())
                .put("seconds", rounded(drain.seconds(), 3))
                .put("rowsPerSecond", rounded(drain.rowsPerSecond(), 0))
                .put("startSeconds", rounded(drain.startSeconds(), 2));
        putCost(entry, Figure.CPU_PER_ROW, drain);
        entry.put("gcMs", drain.gcMillis());
    }

    /** Adds the median and the 99th percentile to the subject's samples and to a run's entry. */
    void addLatency(String subject, ObjectNode entry, LatencySummary latency) {
        addMillis(subject, entry, Figure.P50, latency.p50Millis());
        addMillis(subject, entry, Figure.P99, latency.p99Millis());
    }

    void addMillis(String subject, ObjectNode entry, Figure figure, double millis) {
        add(subject, figure, millis);
        entry.put(figure.key, rounded(millis, 2));
    }

    static void putCost(ObjectNode entry, Figure cpu, ResourceUsage measured) {
        entry.put(cpu.key, rounded(measured.cpuMicrosPerRow(), 1))
                .putPOJO(cpu.key + "ByThread", rounded(measured.cpuMicrosPerRowByThread()))
                .putPOJO(cpu.key + "ByNeighbour", rounded(measured.cpuMicrosPerRowByNeighbour()))
                .put(Figure.HEAP.key, rounded(measured.maxHeapMiB(), 1));
    }

    /** The values of the runs, in their order. */
    List<Double> values(String subject, Figure figure) {
        return samples.getOrDefault(subject, Map.of()).getOrDefault(figure, List.of());
    }

    Map<Figure, Double> medians(String subject) {
        Map<Figure, Double> medians = new EnumMap<>(Figure.class);
        samples.getOrDefault(subject, Map.of()).forEach((figure, values) -> {
            double median = Statistics.median(values).orElseThrow();
            medians.put(figure, rounded(median, figure.digits));
        });
        return medians;
    }

    Map<String, Map<Figure, Double>> medians(List<Contender> contenders) {
        Map<String, Map<Figure, Double>> all = new LinkedHashMap<>();
        contenders.forEach(contender -> all.put(contender.text(), medians(contender.text())));
        return all;
    }

    Optional<Double> ratio(Figure figure, Contender own, Contender other) {
        Double dividend = medians(own.text()).get(figure);
        Double divisor = medians(other.text()).get(figure);
        return dividend == null || divisor == null ? Optional.empty() : Optional.of(rounded(dividend / divisor, 2));
    }

    /** Writes each contender's medians, and its rows per second relative to the baselines. Returns both as table rows. */
    Map<String, Map<Figure, Double>> putWithRatios(
            ObjectNode json, List<Contender> contenders, Map<Figure, Contender> baselines) {
        ObjectNode allRatios = json.putPOJO("contenders", medians(contenders)).putObject("ratios");
        Map<String, Map<Figure, Double>> rows = new LinkedHashMap<>();
        for (Contender own : contenders) {
            Map<Figure, Double> ratios = new EnumMap<>(Figure.class);
            baselines.forEach((figure, other) ->
                    ratio(Figure.ROWS_PER_SECOND, own, other).ifPresent(ratio -> ratios.put(figure, ratio)));
            allRatios.putPOJO(own.text(), ratios);
            rows.computeIfAbsent(own.text(), this::medians).putAll(ratios);
        }
        return rows;
    }
}
