package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.tailrace.benchmarks.harness.Figure;
import io.tailrace.benchmarks.harness.Turn;
import io.tailrace.localservers.harness.Statistics;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Collects the rounds of {@code run table}, and prints them as Markdown tables and as JSON. Not thread-safe. */
final class TableResults {

    private final List<Map<Subject, Turn>> rounds = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    /** A row of the table, with its medians and the ratio of each round. */
    private record Comparison(TableRow row, double baseline, double own, List<Double> ratios) {

        double ratio() {
            return Statistics.median(ratios).orElseThrow();
        }

        List<String> cells() {
            return List.of(
                    row.work(),
                    row.beside() + " " + row.text(baseline),
                    row.text(own),
                    text(ratio()),
                    text(Collections.min(ratios)) + " to " + text(Collections.max(ratios)),
                    Integer.toString(ratios.size()));
        }

        /** Rounds against Tailrace. */
        private String text(double ratio) {
            return BigDecimal.valueOf(ratio)
                    .setScale(2, row.isHigherBetter() ? RoundingMode.FLOOR : RoundingMode.CEILING)
                    .toPlainString();
        }
    }

    /** Adds the measured rounds of a line, and returns the lines of the table that they make. */
    List<String> add(List<Map<Subject, Turn>> measured) {
        rounds.addAll(measured);
        return comparisons(measured).stream()
                .map(each -> "| " + String.join(" | ", each.cells()) + " |")
                .toList();
    }

    /** Adds a sentence for the end of the report, and returns it. */
    @SuppressWarnings("AnnotateFormatMethod") // The annotation would need a library.
    String note(String format, Object... values) {
        String note = String.format(Locale.ROOT, format, values);
        notes.add(note);
        return note;
    }

    void putInto(BenchmarkReport report) {
        List<Comparison> comparisons = comparisons(rounds);
        report.markdown(
                List.of("work", "beside", "measured", "ratio", "range", "rounds"),
                comparisons.stream().map(Comparison::cells).toList());
        ArrayNode table = report.json.putArray("table");
        comparisons.forEach(each -> table.addObject()
                .put("work", each.row().work())
                .put("beside", each.row().beside())
                .put("baseline", each.baseline())
                .put("measured", each.own())
                .put("ratio", each.ratio())
                .putPOJO("ratios", each.ratios()));
        Map<String, Map<Figure, Double>> medians = new LinkedHashMap<>();
        for (Subject subject : Subject.values()) {
            List<Map<Figure, Double>> turns = turns(rounds, subject);
            if (!turns.isEmpty()) {
                medians.put(subject.toString(), BenchmarkReport.medians(turns));
            }
        }
        report.table(
                "for each row",
                medians,
                Figure.CPU_PER_ROW,
                Figure.POSTGRES_CPU_PER_ROW,
                Figure.BROKER_CPU_PER_ROW,
                Figure.WAL_PER_ROW,
                Figure.HEAP,
                Figure.BUSY_CORES,
                Figure.WAITING_CORES);
        notes.forEach(report::line);
        report.json.putPOJO("notes", notes).putPOJO("rounds", rounds);
    }

    /** The rows that these rounds have measured. */
    private static List<Comparison> comparisons(List<Map<Subject, Turn>> rounds) {
        List<Comparison> all = new ArrayList<>();
        for (TableRow row : TableRow.ALL) {
            List<Double> baseline = values(rounds, row.baseline(), row.baselineFigure());
            List<Double> own = values(rounds, row.subject(), row.figure());
            List<Double> ratios = new ArrayList<>();
            for (int i = 0; i < own.size(); i++) {
                ratios.add(own.get(i) / baseline.get(i));
            }
            if (!ratios.isEmpty()) {
                all.add(new Comparison(
                        row,
                        Statistics.median(baseline).orElseThrow(),
                        Statistics.median(own).orElseThrow(),
                        ratios));
            }
        }
        return all;
    }

    private static List<Double> values(List<Map<Subject, Turn>> rounds, Subject subject, Figure figure) {
        return turns(rounds, subject).stream()
                .map(figures -> Objects.requireNonNull(figures.get(figure)))
                .toList();
    }

    private static List<Map<Figure, Double>> turns(List<Map<Subject, Turn>> rounds, Subject subject) {
        return rounds.stream()
                .map(round -> round.get(subject))
                .filter(Objects::nonNull)
                .map(Turn::figures)
                .toList();
    }
}
