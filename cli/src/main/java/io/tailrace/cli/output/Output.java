package io.tailrace.cli.output;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.tailrace.contract.OneLine;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints a verb's result as a table or as JSON, according to the {@code --output} option. */
public final class Output {

    enum Form {
        TABLE,
        JSON
    }

    /** Longer table cells are truncated, but only on a terminal. */
    private static final int WIDEST_CELL = 60;

    /** Prints an empty list as {@code []}, which scripts expect, instead of {@code [ ]}. */
    private static final ObjectWriter JSON = new ObjectMapper()
            .writer(new DefaultPrettyPrinter(Separators.createDefaultInstance()
                    .withArrayEmptySeparator("")
                    .withObjectEmptySeparator("")));

    @Option(
            names = {"-o", "--output"},
            paramLabel = "<form>",
            defaultValue = "table",
            description = "table (default) or json.")
    @SuppressWarnings("NullAway.Init") // by picocli
    private Form form;

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    /** The cells of one output row, in column order. Empty optionals are null in JSON and blank in tables. */
    public static final class Row extends LinkedHashMap<String, @Nullable Object> {
        private static final long serialVersionUID = 1L;

        public Row with(String column, @Nullable Object value) {
            put(column, value instanceof Optional<?> optional ? optional.orElse(null) : value);
            return this;
        }
    }

    public boolean isJson() {
        return form == Form.JSON;
    }

    public PrintWriter out() {
        return spec.commandLine().getOut();
    }

    public PrintWriter err() {
        return spec.commandLine().getErr();
    }

    /** Prints the rows. An empty list prints {@code []} in JSON, and otherwise the given message. */
    public void list(Collection<Row> rows, String nothing) {
        if (isJson()) {
            json(rows);
        } else if (rows.isEmpty()) {
            // Use standard error, so that a script that counts lines gets zero.
            err().println(nothing);
        } else {
            table(rows);
        }
    }

    /** Prints a single row as a JSON object, or with one line per column. */
    public void one(Row row) {
        if (isJson()) {
            json(row);
        } else {
            int width = row.keySet().stream().mapToInt(String::length).max().orElse(0);
            row.forEach((column, value) ->
                    out().println((pad(column, width) + "  " + indented(text(value), width + 2)).stripTrailing()));
        }
    }

    public void json(Object value) {
        try {
            out().println(JSON.writeValueAsString(value));
        } catch (JsonProcessingException bug) {
            throw new IllegalStateException("not a tree of maps, lists and values: " + value.getClass(), bug);
        }
    }

    private void table(Collection<Row> rows) {
        List<String> columns = List.copyOf(rows.iterator().next().keySet());
        List<List<String>> lines = new ArrayList<>();
        lines.add(
                columns.stream().map(column -> column.toUpperCase(Locale.ROOT)).toList());
        for (Row row : rows) {
            lines.add(
                    columns.stream().map(column -> cell(text(row.get(column)))).toList());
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
    private static String cell(String text) {
        String line = OneLine.whole(text).strip();
        return line.length() <= WIDEST_CELL || !isTerminal() ? line : line.substring(0, WIDEST_CELL - 1) + "…";
    }

    /** Prefers the launcher's property, because Java only detects a terminal that is both standard input and output. */
    static boolean isTerminal() {
        String told = System.getProperty("tailrace.terminal");
        return told == null ? System.console() != null : Boolean.parseBoolean(told);
    }

    private static String indented(String text, int by) {
        return OneLine.lines(text).strip().replace("\n", "\n" + " ".repeat(by));
    }

    private static String text(@Nullable Object value) {
        return value == null ? "" : value.toString();
    }

    private static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
