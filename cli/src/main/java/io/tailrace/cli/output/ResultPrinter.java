package io.tailrace.cli.output;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.tailrace.contract.SafeText;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints a verb's result as a table or as JSON, according to the {@code --output} option. */
public final class ResultPrinter {

    enum OutputFormat {
        TABLE,
        JSON
    }

    /** Longer table cells are truncated, but only on a terminal. */
    private static final int MAX_CELL_WIDTH = 60;

    /** Loads Jackson, which is slow, only when JSON is printed. */
    private static final class Json {
        /** Prints an empty list as {@code []}, which scripts expect, instead of {@code [ ]}. */
        private static final ObjectWriter WRITER = new ObjectMapper()
                .writer(new DefaultPrettyPrinter(Separators.createDefaultInstance()
                        .withArrayEmptySeparator("")
                        .withObjectEmptySeparator("")));
    }

    @Option(
            names = {"-o", "--output"},
            paramLabel = "<form>",
            defaultValue = "table",
            description = "The form of the result: table (default), or json for scripts.")
    @SuppressWarnings("NullAway.Init") // by picocli
    private OutputFormat form;

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    /** The cells of one output row, in column order. Empty optionals are null in JSON and blank in tables. */
    public static final class OutputRow extends LinkedHashMap<String, @Nullable Object> {
        private static final long serialVersionUID = 1L;

        public OutputRow with(String column, @Nullable Object value) {
            put(column, value instanceof Optional<?> optional ? optional.orElse(null) : value);
            return this;
        }
    }

    public boolean isJson() {
        return form == OutputFormat.JSON;
    }

    public PrintWriter out() {
        return spec.commandLine().getOut();
    }

    public PrintWriter err() {
        return spec.commandLine().getErr();
    }

    /** Prints the rows. An empty list prints {@code []} in JSON, and otherwise the given message. */
    public void printList(Collection<OutputRow> rows, String emptyMessage) {
        if (isJson()) {
            printJson(rows);
        } else if (rows.isEmpty()) {
            // Use standard error, so that a script that counts lines gets zero.
            err().println(emptyMessage);
        } else {
            printTable(rows);
        }
    }

    /** Prints a long list. Each row is built when it is needed, to save memory. */
    public <T> void printList(List<T> items, Function<T, OutputRow> toRow, String emptyMessage) {
        printList(
                new AbstractList<>() {
                    @Override
                    public OutputRow get(int index) {
                        return toRow.apply(items.get(index));
                    }

                    @Override
                    public int size() {
                        return items.size();
                    }
                },
                emptyMessage);
    }

    /** Prints a single row as a JSON object, or with one line per column. */
    public void printRow(OutputRow row) {
        if (isJson()) {
            printJson(row);
        } else {
            int width = row.keySet().stream().mapToInt(String::length).max().orElse(0);
            row.forEach((column, value) ->
                    out().println((pad(column, width) + "  " + indented(text(value), width + 2)).stripTrailing()));
        }
    }

    public void printJson(Object value) {
        try {
            Json.WRITER.without(JsonGenerator.Feature.AUTO_CLOSE_TARGET).writeValue(out(), value);
            out().println();
        } catch (IOException e) {
            throw new IllegalStateException(
                    "cannot print the result, which is not a tree of maps, lists and values: " + value.getClass(), e);
        }
    }

    private void printTable(Collection<OutputRow> rows) {
        List<String> columns = List.copyOf(rows.iterator().next().keySet());
        List<List<String>> lines = new ArrayList<>();
        lines.add(
                columns.stream().map(column -> column.toUpperCase(Locale.ROOT)).toList());
        for (OutputRow row : rows) {
            lines.add(columns.stream()
                    .map(column -> formatCell(text(row.get(column))))
                    .toList());
        }
        StringBuilder format = new StringBuilder();
        for (int i = 0; i < columns.size(); i++) {
            int width = 0;
            for (List<String> line : lines) {
                width = Math.max(width, line.get(i).length());
            }
            format.append("%-").append(width + 2).append('s');
        }
        lines.forEach(line ->
                out().println(format.toString().formatted(line.toArray()).stripTrailing()));
    }

    /** Reduces the text to one line without control characters. */
    private static String formatCell(String text) {
        String line = SafeText.singleLine(text).strip();
        return line.length() <= MAX_CELL_WIDTH || !isTerminal() ? line : line.substring(0, MAX_CELL_WIDTH - 1) + "…";
    }

    /** Prefers the launcher's property, because Java only detects a terminal that is both standard input and output. */
    @SuppressWarnings("SystemConsoleNull") // The launcher sets the property on JDKs where this is wrong.
    static boolean isTerminal() {
        String property = System.getProperty("tailrace.terminal");
        return property == null ? System.console() != null : Boolean.parseBoolean(property);
    }

    private static String indented(String text, int indent) {
        return SafeText.multiLine(text).strip().replace("\n", "\n" + " ".repeat(indent));
    }

    private static String text(@Nullable Object value) {
        return value == null ? "" : value.toString();
    }

    private static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
