package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.InsertForm;
import io.tailrace.benchmarks.harness.InsertTrial.Cost;
import io.tailrace.benchmarks.harness.SustainedEvents.Period;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects the measurements of {@code run table}, and prints them as Markdown tables and as JSON. Not thread-safe. */
final class TableResults {

    /** Ends the name of a subject whose single run is the lead-in of a cold JVM. */
    static final String COLD = ", cold";

    private static final List<Figure> COSTS = List.of(
            Figure.CPU_PER_ROW,
            Figure.POSTGRES_CPU_PER_ROW,
            Figure.BROKER_CPU_PER_ROW,
            Figure.HEAP,
            Figure.WAL_PER_ROW);

    private final BenchmarkResults results = new BenchmarkResults();

    /** The figures whose runs are listed for each subject. */
    private final Map<String, List<Figure>> listed = new LinkedHashMap<>();

    /** One row of the table with its medians. */
    private record Comparison(TableRow row, double ofPeer, double own) {

        double ratio() {
            return row.ratio(ofPeer, own);
        }

        boolean meets(double goal) {
            return row.isHigherBetter() ? ratio() >= goal : ratio() <= goal;
        }

        List<String> cells() {
            return List.of(row.work, row.peer + " " + row.text(ofPeer), row.text(own), Figure.text(ratio(), 2));
        }

        List<String> cellsWithGoal() {
            List<String> cells = new ArrayList<>(cells());
            Double goal = row.goal;
            cells.add(goal == null ? "" : (row.isHigherBetter() ? "at least " : "at most ") + goal);
            cells.add(goal == null ? "" : meets(goal) ? "met" : "missed");
            return cells;
        }

        ObjectNode putInto(ObjectNode rows) {
            return rows.putObject(row.key())
                    .put("work", row.work)
                    .put("figure", row.figure.key)
                    .put("peerName", row.peer)
                    .put("peer", ofPeer)
                    .put("tailrace", own)
                    .put("ratio", ratio());
        }
    }

    void addRate(String subject, int run, ResourceUsage usage) {
        add(subject, run, usage, Map.of(Figure.ROWS_PER_SECOND, usage.rowsPerSecond()));
        listed.put(subject, List.of(Figure.ROWS_PER_SECOND));
    }

    void addLatency(String subject, int run, Period period) {
        Map<Figure, Double> figures = Map.of(
                Figure.P50, period.latency().p50Millis(),
                Figure.P99, period.latency().p99Millis(),
                Figure.MAX, period.latency().maxMillis(),
                Figure.ROWS_PER_SECOND, period.latency().rowsPerSecond());
        add(subject, run, period.usage(), figures);
        listed.put(subject, List.of(Figure.P50, Figure.P99, Figure.ROWS_PER_SECOND));
    }

    void addInsert(InsertForm form, int run, Cost cost) {
        String subject = TableLine.INSERT.subject(form.text());
        Map<Figure, Double> figures = new EnumMap<>(Map.of(
                Figure.MICROS_PER_ROW, cost.micros(),
                Figure.CPU_PER_ROW, cost.clientCpuMicros(),
                Figure.WAL_PER_ROW, cost.walBytes()));
        if (cost.postgresCpuMicros() > 0) {
            figures.put(Figure.POSTGRES_CPU_PER_ROW, cost.postgresCpuMicros());
        }
        results.addRun(subject, run, figures);
        listed.put(subject, List.of(Figure.MICROS_PER_ROW));
    }

    /** Compares a period with the mean of those before and after it, which cancels a steady drift in speed. */
    void addHeldBack(String subject, int run, ResourceUsage before, ResourceUsage heldBack, ResourceUsage after) {
        double usual = (before.rowsPerSecond() + after.rowsPerSecond()) / 2;
        double rate = heldBack.rowsPerSecond();
        add(subject, run, heldBack, Map.of(Figure.PERCENT_KEPT, 100 * rate / usual, Figure.ROWS_PER_SECOND, rate));
        listed.put(subject, List.of(Figure.PERCENT_KEPT, Figure.ROWS_PER_SECOND));
    }

    void addWal(String subject, double bytesPerRow) {
        results.add(subject, Figure.WAL_PER_ROW, bytesPerRow);
    }

    private void add(String subject, int run, ResourceUsage usage, Map<Figure, Double> own) {
        Map<Figure, Double> figures = new EnumMap<>(own);
        Map<String, Double> servers = usage.cpuMicrosPerRowByNeighbour();
        figures.put(Figure.CPU_PER_ROW, usage.cpuMicrosPerRow());
        figures.put(Figure.POSTGRES_CPU_PER_ROW, servers.getOrDefault("postgresql", 0.0));
        figures.put(Figure.BROKER_CPU_PER_ROW, servers.getOrDefault("broker", 0.0));
        figures.put(Figure.HEAP, usage.maxHeapMiB());
        results.addRun(subject, run, figures)
                .put("rows", usage.rows())
                .put("seconds", Figure.rounded(usage.seconds(), 3))
                .putPOJO("cpuMicrosPerRowByThread", Figure.rounded(usage.cpuMicrosPerRowByThread()));
    }

    /** The rows of these lines that are measured, without a heading. */
    List<String> rows(List<TableLine> lines) {
        return comparisons(lines, "").stream()
                .map(each -> "| " + String.join(" | ", each.cellsWithGoal()) + " |")
                .toList();
    }

    void putInto(BenchmarkReport report, List<TableLine> lines, int leadInSeconds) {
        List<Comparison> warm = comparisons(lines, "");
        ObjectNode rows = report.json.putObject("table");
        for (Comparison each : warm) {
            ObjectNode row = each.putInto(rows);
            Double goal = each.row().goal;
            if (goal != null) {
                row.put(each.row().isHigherBetter() ? "atLeast" : "atMost", goal)
                        .put("met", each.meets(goal));
            }
        }
        report.markdown(
                List.of("work", "peer", "Tailrace", "ratio", "goal", "result"),
                warm.stream().map(Comparison::cellsWithGoal).toList());
        List<Comparison> cold = comparisons(lines, COLD);
        ObjectNode coldRows = report.json.putObject("cold");
        cold.forEach(each -> each.putInto(coldRows));
        if (!cold.isEmpty()) {
            report.markdown(
                    List.of("the first %d s of a cold JVM".formatted(leadInSeconds), "peer", "Tailrace", "ratio"),
                    cold.stream().map(Comparison::cells).toList());
        }
        putDetails(report);
    }

    private void putDetails(BenchmarkReport report) {
        ObjectNode medians = report.json.putObject("medians");
        List<List<String>> rows = new ArrayList<>();
        listed.entrySet().stream().sorted(Map.Entry.comparingByKey()).forEach(entry -> {
            String subject = entry.getKey();
            Map<Figure, Double> figures = results.medians(subject);
            medians.putPOJO(subject, figures);
            List<String> cells = new ArrayList<>(List.of(subject, runsOf(subject, entry.getValue())));
            COSTS.forEach(cost -> cells.add(Figure.text(figures.get(cost), cost.digits)));
            rows.add(cells);
        });
        report.markdown(
                Stream.concat(Stream.of("measured", "runs"), COSTS.stream().map(cost -> cost.heading))
                        .toList(),
                rows);
        report.json.set("runs", results.runs);
    }

    private String runsOf(String subject, List<Figure> figures) {
        return figures.stream()
                .map(figure -> figure.heading + " "
                        + results.values(subject, figure).stream()
                                .map(value -> Figure.text(value, figure.digits))
                                .collect(Collectors.joining(" / ")))
                .collect(Collectors.joining("; "));
    }

    private List<Comparison> comparisons(List<TableLine> lines, String suffix) {
        return Stream.of(TableRow.values())
                .filter(row -> lines.contains(row.line))
                .flatMap(row -> compare(row, suffix).stream())
                .toList();
    }

    /** Empty unless both sides are measured. A peer's figure of 0 has no ratio, and shows only among the runs. */
    private Optional<Comparison> compare(TableRow row, String suffix) {
        Double ofPeer = results.medians(row.peerSubject() + suffix).get(row.figure);
        Double own = results.medians(row.ownSubject() + suffix).get(row.figure);
        return ofPeer == null || own == null || (ofPeer == 0 && row != TableRow.VACUUM)
                ? Optional.empty()
                : Optional.of(new Comparison(row, ofPeer, own));
    }
}
