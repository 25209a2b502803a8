package io.tailrace.benchmarks;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.harness.Figure;
import io.tailrace.localservers.harness.Statistics;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A benchmark's report, built as JSON and as text at the same time. Not thread-safe. */
final class BenchmarkReport {

    final ObjectNode json = JsonNodeFactory.instance.objectNode();

    private final StringBuilder text = new StringBuilder();

    /** The median of each figure that one of the measurements has. */
    static Map<Figure, Double> medians(List<Map<Figure, Double>> measurements) {
        Map<Figure, Double> medians = new EnumMap<>(Figure.class);
        for (Figure figure : Figure.values()) {
            List<Double> values = measurements.stream()
                    .map(each -> each.get(figure))
                    .filter(Objects::nonNull)
                    .toList();
            Statistics.median(values).ifPresent(median -> medians.put(figure, median));
        }
        return medians;
    }

    void line(String line) {
        text.append(line).append(System.lineSeparator());
    }

    /** Adds a table with a row for each name. The JSON gets all figures, as {@code figures}. */
    void table(String heading, Map<String, Map<Figure, Double>> rows, Figure... columns) {
        json.putPOJO("figures", rows);
        List<List<String>> cells = new ArrayList<>();
        rows.forEach((name, values) -> cells.add(Stream.concat(
                        Stream.of(name), Stream.of(columns).map(column -> column.text(values.get(column))))
                .toList()));
        markdown(
                Stream.concat(Stream.of(heading), Stream.of(columns).map(column -> column.heading))
                        .toList(),
                cells);
    }

    /** Adds a Markdown table whose columns also line up as plain text, and an empty line. */
    void markdown(List<String> headings, List<List<String>> rows) {
        int[] widths = headings.stream().mapToInt(String::length).toArray();
        rows.forEach(row ->
                Arrays.setAll(widths, i -> Math.max(widths[i], row.get(i).length())));
        String format =
                IntStream.of(widths).mapToObj(width -> " %-" + width + "s |").collect(joining("", "|", ""));
        line(format.formatted(headings.toArray()));
        line(IntStream.of(widths).mapToObj(width -> "-".repeat(width + 2)).collect(joining("|", "|", "|")));
        rows.forEach(row -> line(format.formatted(row.toArray())));
        line("");
    }

    String text() {
        return text.toString();
    }
}
