package io.tailrace.cli.output;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.tailrace.contract.SafeText;
import io.tailrace.operations.TimeText;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Prints a verb's result for people or as JSON, according to the {@code --output} option. Only a terminal gets relative
 * times and shortened tables. A pipe or a file gets every row and character.
 */
public final class ResultPrinter {

    enum OutputFormat {
        TABLE,
        JSON
    }

    /** A terminal shows this many rows of a list. */
    private static final int MAX_ROWS = 30;

    /** With these options, the user has already said how many rows to show. */
    private static final List<String> LENGTH_OPTIONS = List.of("--limit", "--count");

    /** Loads Jackson, which is slow, only when JSON is printed. */
    private static final class Json {
        /** Prints an empty list as {@code []}, which scripts expect, instead of {@code [ ]}. */
        private static final ObjectWriter WRITER = new ObjectMapper()
                .registerModule(new SimpleModule().addSerializer(Instant.class, ToStringSerializer.instance))
                .writer(new DefaultPrettyPrinter(Separators.createDefaultInstance()
                        .withArrayEmptySeparator("")
                        .withObjectEmptySeparator("")));
    }

    @Option(
            names = {"-o", "--output"},
            paramLabel = "<form>",
            defaultValue = "table",
            description = "The output format: table (default), or json for scripts.")
    @SuppressWarnings("NullAway.Init") // by picocli
    private OutputFormat form;

    @Option(names = "--full", description = "Shorten nothing on a terminal, and print exact times.")
    private boolean isFull;

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    private final Clock clock = Clock.system(ZoneId.systemDefault());

    /** Zero until it is needed, because measuring starts a process. */
    private int width;

    /** The cells of one output row, in column order. Empty optionals are null in JSON and blank in tables. */
    public static final class OutputRow extends LinkedHashMap<String, @Nullable Object> {
        private static final long serialVersionUID = 1L;

        public OutputRow with(String column, @Nullable Object value) {
            put(column, ValueText.unwrap(value));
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

    /** Whether the result is shortened for a terminal. */
    public boolean isFitted() {
        return !isFull && !isJson() && out() instanceof TerminalWriter;
    }

    /** Returns the columns that a line may take, which is {@link Integer#MAX_VALUE} unless the result is fitted. */
    public int width() {
        if (width == 0) {
            width = isFitted() ? TerminalWriter.sizeOf(out()).orElseThrow().columns() : Integer.MAX_VALUE;
        }
        return width;
    }

    /** Returns a value as a table shows it: on one line, without control characters, and a time as its age. */
    public String text(@Nullable Object value) {
        return text(value, clock.instant());
    }

    private String text(@Nullable Object value, Instant now) {
        Object present = ValueText.unwrap(value);
        return present instanceof Instant time && isFitted()
                ? ValueText.relative(time, now)
                : SafeText.singleLine(ValueText.of(present)).strip();
    }

    /** Lets a terminal show a time that PostgreSQL has written as text. JSON and pipes keep the text. */
    public Object time(String stored) {
        try {
            return isFitted() ? Instant.parse(stored) : stored;
        } catch (DateTimeParseException infinity) {
            return stored;
        }
    }

    /** Prints a list as JSON or as the table. An empty one prints {@code []} in JSON, and otherwise the message. */
    public <T> void printList(List<T> items, Function<T, OutputRow> toJson, Table<T> table, String emptyMessage) {
        if (isJson()) {
            // Each row is built when it is needed, to save memory.
            printJson(items.stream().map(toJson).iterator());
        } else if (items.isEmpty()) {
            printSummary(emptyMessage);
        } else {
            printTable(items, table);
        }
    }

    /** Prints a list whose table has the fields of its JSON. No row or cell is cut, so it suits an action's outcomes. */
    public void printList(Collection<OutputRow> rows, String emptyMessage) {
        printList(List.copyOf(rows), row -> row, emptyMessage);
    }

    /** Like {@link #printList(Collection, String)}, for items that are not rows yet. */
    public <T> void printList(List<T> items, Function<T, OutputRow> toRow, String emptyMessage) {
        Table<T> table = new Table<>();
        if (isJson() || items.isEmpty()) {
            printList(items, toRow, table, emptyMessage);
            return;
        }
        for (String field : toRow.apply(items.getFirst()).keySet()) {
            table = table.whole(
                    ValueText.label(field), item -> toRow.apply(item).get(field));
        }
        printTable(items, table, items.size());
    }

    /** Prints a table. A terminal gets the first rows of a long one, unless the user has chosen their number. */
    public <T> void printTable(List<T> items, Table<T> table) {
        boolean isLengthChosen =
                LENGTH_OPTIONS.stream().anyMatch(spec.commandLine().getParseResult()::hasMatchedOption);
        printTable(items, table, isLengthChosen ? items.size() : MAX_ROWS);
    }

    /** Prints a table of which a terminal gets at most {@code maxRows}, and says what was left out. */
    public <T> void printTable(List<T> items, Table<T> table, int maxRows) {
        Instant now = clock.instant();
        List<T> shown = isFitted() ? items.subList(0, Math.min(items.size(), maxRows)) : items;
        TableLayout<T> layout = new TableLayout<>(table, shown, value -> text(value, now));
        if (!isFitted()) {
            layout.printInFull(out());
            return;
        }
        List<String> omitted = new ArrayList<>(layout.printWithin(width(), out()));
        int more = items.size() - shown.size();
        if (more > 0) {
            omitted.add(0, ValueText.number(more) + (more == 1 ? " more row" : " more rows"));
        }
        if (!omitted.isEmpty()) {
            printSummary("Not shown: " + String.join(", ", omitted) + ". Use --full to see all.");
        }
    }

    /** Prints a sentence after a table. It goes to standard error, so that a script counts only rows. JSON has none. */
    public void printSummary(String sentence) {
        if (!isJson() && !sentence.isEmpty()) {
            TextWidth.wrap(SafeText.singleLine(sentence), width()).forEach(err()::println);
        }
    }

    /** Like {@link #printRow}, for an irreversible action. JSON gets the counts in the field {@code names}. */
    public void printRowWithNames(OutputRow row, String what, Map<String, Long> counts) {
        if (isJson()) {
            row.with(
                    "names",
                    new TreeMap<>(counts)
                            .entrySet().stream()
                                    .map(each -> new OutputRow()
                                            .with("name", each.getKey())
                                            .with("rows", each.getValue()))
                                    .toList());
        }
        printRow(row);
        printCountsByName(what, counts);
    }

    /** Prints what an irreversible action selects, as a summary with a line for each name. */
    public void printCountsByName(String what, Map<String, Long> counts) {
        if (!counts.isEmpty()) {
            printSummary(what + " by name:");
            new TreeMap<>(counts).forEach((name, count) -> printSummary(ValueText.number(count) + " " + name));
        }
    }

    /** Prints the text after the prefix. Further lines, which include those wrapped on a terminal, align with it. */
    public void printWrapped(String prefix, String text) {
        printLines(prefix, text, width() - TextWidth.of(prefix));
    }

    /** Prints a single row as a JSON object, or with one line per field. A terminal omits the empty fields. */
    public void printRow(OutputRow row) {
        if (isJson()) {
            printJson(row);
            return;
        }
        var fields = new LinkedHashMap<String, String>();
        row.forEach((field, value) -> fields.put(ValueText.label(field), detail(value)));
        fields.values().removeIf(text -> text.isEmpty() && isFitted());
        int indent = fields.keySet().stream().mapToInt(TextWidth::of).max().orElse(0) + 2;
        fields.forEach((label, text) -> printLines(
                TextWidth.pad(label, indent), text, isDocument(label, text) ? Integer.MAX_VALUE : width() - indent));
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

    /** A line break in a payload would change what the user copies. */
    private static boolean isDocument(String label, String text) {
        return label.equals("payload") || text.startsWith("{\"");
    }

    private String detail(@Nullable Object value) {
        return value instanceof Instant time && isFitted()
                ? "%s (%s)".formatted(text(time), TimeText.format(time, clock.getZone()))
                : ValueText.of(value);
    }

    private void printLines(String prefix, String text, int room) {
        String start = prefix;
        for (String paragraph : SafeText.multiLine(text).strip().split("\n", -1)) {
            for (String line : TextWidth.wrap(paragraph, room)) {
                out().println((start + line).stripTrailing());
                start = " ".repeat(TextWidth.of(prefix));
            }
        }
    }
}
