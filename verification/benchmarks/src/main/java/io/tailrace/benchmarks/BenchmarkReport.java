package io.tailrace.benchmarks;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A benchmark's report, built as JSON and as text at the same time. Not thread-safe. */
final class BenchmarkReport {

    final ObjectNode json = JsonNodeFactory.instance.objectNode();

    private final StringBuilder text = new StringBuilder();
    private final ObjectNode goals = json.objectNode();

    void line(String line) {
        text.append(line).append(System.lineSeparator());
    }

    /** @param format the format of a line: the row's name, then one text for each column */
    void table(String format, Map<String, Map<Figure, Double>> rows, Figure... columns) {
        row(format, "", Stream.of(columns).map(column -> column.heading));
        rows.forEach((name, values) ->
                row(format, name, Stream.of(columns).map(column -> Figure.text(values.get(column), column.digits))));
    }

    private void row(String format, String name, Stream<String> cells) {
        line(format.formatted(Stream.concat(Stream.of(name), cells).toArray()));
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

    /** Adds a goal, unless its figure was not measured. */
    void atLeast(String name, double bound, @Nullable Double measured) {
        if (measured != null) {
            goal(name, true, bound, measured);
        }
    }

    void atMost(String name, double bound, @Nullable Double measured) {
        if (measured != null) {
            goal(name, false, bound, measured);
        }
    }

    private void goal(String name, boolean atLeast, double bound, double measured) {
        boolean met = atLeast ? measured >= bound : measured <= bound;
        goals.putObject(name)
                .put(atLeast ? "atLeast" : "atMost", bound)
                .put("measured", measured)
                .put("met", met);
        String start = (met ? "met    " : "missed ") + name + (atLeast ? ": at least" : ": at most");
        String format = bound == Math.rint(bound) ? " %,.0f, measured %,.1f" : " %,.1f, measured %,.2f";
        line(start + String.format(Locale.ROOT, format, bound, measured));
    }

    void putGoalsAndRuns(BenchmarkResults results) {
        json.set("goals", goals);
        json.set("runs", results.runs);
    }

    String text() {
        return text.toString();
    }
}
