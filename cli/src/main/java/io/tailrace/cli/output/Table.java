package io.tailrace.cli.output;

import io.tailrace.contract.SafeText;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The columns in which people see a list, and how each gives way on a narrow terminal. Immutable.
 *
 * @param <T> the type of the list's items
 */
public final class Table<T> {

    /** Reads a cell: text, a number, an {@code Instant}, a {@code Duration} or a boolean, or an optional one. */
    @FunctionalInterface
    public interface Cell<T> {
        @Nullable
        Object of(T item);
    }

    enum Kind {
        WHOLE,
        NAME,
        NOTE
    }

    record Column<T>(String heading, Kind kind, boolean isOptional, Cell<T> cell) {}

    private final List<Column<T>> columns;

    public Table() {
        this(List.of());
    }

    private Table(List<Column<T>> columns) {
        this.columns = columns;
    }

    /** Adds a column that is never cut, for ids, numbers, times and states. */
    public Table<T> whole(String heading, Cell<T> cell) {
        return with(new Column<>(heading, Kind.WHOLE, false, cell));
    }

    /** Adds a column that may be cut in the middle, for names and keys. */
    public Table<T> name(String heading, Cell<T> cell) {
        // A line break is part of a name, so it is marked and not turned into a blank.
        Cell<T> marked = item -> {
            Object value = ValueText.unwrap(cell.of(item));
            return value instanceof String text ? SafeText.whole(text) : value;
        };
        return with(new Column<>(heading, Kind.NAME, false, marked));
    }

    /** Adds a column for a sentence, such as an error. It moves below its row if it has no room beside it. */
    public Table<T> note(String heading, Cell<T> cell) {
        return with(new Column<>(heading, Kind.NOTE, false, cell));
    }

    /** Lets a narrow terminal omit the column that was added last. Such columns get room from left to right. */
    public Table<T> optional() {
        Column<T> last = columns.getLast();
        return new Table<>(columns.subList(0, columns.size() - 1))
                .with(new Column<>(last.heading(), last.kind(), true, last.cell()));
    }

    List<Column<T>> columns() {
        return columns;
    }

    private Table<T> with(Column<T> column) {
        return new Table<>(Stream.concat(columns.stream(), Stream.of(column)).toList());
    }
}
