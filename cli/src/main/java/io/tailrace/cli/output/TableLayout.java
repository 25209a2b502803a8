package io.tailrace.cli.output;

import io.tailrace.cli.output.Table.Column;
import io.tailrace.cli.output.Table.Kind;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Aligns the cells of one list, and fits them to a terminal. It stores no cells, because a list can be very long. */
final class TableLayout<T> {

    private static final String GAP = "  ";

    /** Optional columns go before a name is cut below this width. */
    private static final int READABLE_NAME = 24;

    private static final int NARROWEST_NAME = 10;

    /** With less room than this, a note moves below its row. */
    private static final int READABLE_NOTE = 50;

    /** A longer cell pushes the rest of its own line aside, instead of widening every line. */
    private static final int WIDEST_PADDING = 200;

    private final List<T> items;
    private final Function<@Nullable Object, String> format;
    private final List<Placed> beside = new ArrayList<>();
    private final List<Placed> below = new ArrayList<>();
    private final List<String> omitted = new ArrayList<>();

    TableLayout(Table<T> table, List<T> items, Function<@Nullable Object, String> format) {
        this.items = items;
        this.format = format;
        table.columns().forEach(column -> beside.add(new Placed(column)));
    }

    /** Prints every column and character, with one line for each item. */
    void printInFull(PrintWriter out) {
        out.println(line(Placed::heading));
        items.forEach(item -> out.println(line(placed -> placed.text(item))));
    }

    /** Prints within the width, and returns the headings of the columns that had no room. */
    List<String> printWithin(int width, PrintWriter out) {
        beside.removeIf(placed -> placed.widestCell == 0);
        List<Placed> filled = List.copyOf(beside);
        makeRoom(width);
        if (total(placed -> placed.widthWithNamesOf(NARROWEST_NAME)) > width) {
            printStacked(filled, width, out);
            return List.of();
        }
        shrinkTo(width);
        out.println(line(Placed::heading));
        for (T item : items) {
            out.println(line(placed -> placed.cut(item, placed.width)));
            below.forEach(note -> printBelow(note.text(item), width - GAP.length(), out));
        }
        return omitted;
    }

    /** A note gets up to two lines, because an error often names its cause last. */
    private static void printBelow(String note, int room, PrintWriter out) {
        String first = TextWidth.wrap(note, room).getFirst();
        Stream.of(first, note.substring(first.length()).strip())
                .filter(line -> !line.isEmpty())
                .forEach(line -> out.println(GAP + TextWidth.cut(line, room)));
    }

    private void makeRoom(int width) {
        for (int i = beside.size() - 1; i > 0 && isCrowded(width); i--) {
            if (beside.get(i).column.kind() == Kind.NOTE) {
                below.add(0, beside.remove(i));
            }
        }
        List<Placed> wanted = List.copyOf(beside);
        beside.removeIf(placed -> placed.column.isOptional());
        for (Placed placed :
                wanted.stream().filter(each -> each.column.isOptional()).toList()) {
            beside.add(placed);
            if (isCrowded(width)) {
                beside.remove(placed);
                omitted.add(placed.heading());
            }
        }
        beside.sort(Comparator.comparingInt(wanted::indexOf));
    }

    private boolean isCrowded(int width) {
        return total(placed -> placed.widthWithNamesOf(READABLE_NAME)) > width;
    }

    private void shrinkTo(int width) {
        while (total(placed -> placed.width) > width) {
            Placed widest = beside.stream()
                    .filter(placed -> placed.width > placed.widthWithNamesOf(NARROWEST_NAME))
                    .max(Comparator.comparingInt(placed -> placed.width))
                    .orElseThrow();
            widest.width--;
        }
    }

    /** Gives each cell a line of its own, on a terminal that is too narrow for a table. */
    private void printStacked(List<Placed> columns, int width, PrintWriter out) {
        int indent = GAP.length()
                + columns.stream().mapToInt(Placed::headingWidth).max().orElse(0);
        for (T item : items) {
            for (Placed placed : columns) {
                if (!placed.text(item).isEmpty()) {
                    List<String> lines = TextWidth.wrap(placed.cut(item, width - indent), width - indent);
                    out.println(
                            TextWidth.pad(placed.heading(), indent) + String.join("\n" + " ".repeat(indent), lines));
                }
            }
            out.println();
        }
    }

    private int total(ToIntFunction<Placed> width) {
        return beside.stream().mapToInt(width).sum() + GAP.length() * (beside.size() - 1);
    }

    private String line(Function<Placed, String> cell) {
        return beside.stream()
                .map(placed -> TextWidth.pad(cell.apply(placed), placed.width))
                .collect(Collectors.joining(GAP))
                .stripTrailing();
    }

    /** A column with the width that it has been given. */
    private final class Placed {
        final Column<T> column;
        final int widestCell;
        int width;

        Placed(Column<T> column) {
            this.column = column;
            widestCell =
                    items.stream().map(this::text).mapToInt(TextWidth::of).max().orElse(0);
            width = Math.max(headingWidth(), Math.min(widestCell, WIDEST_PADDING));
        }

        String heading() {
            return column.heading().toUpperCase(Locale.ROOT);
        }

        int headingWidth() {
            return TextWidth.of(heading());
        }

        String text(T item) {
            return format.apply(column.cell().of(item));
        }

        String cut(T item, int room) {
            return switch (column.kind()) {
                case WHOLE -> text(item);
                case NAME -> TextWidth.cutMiddle(text(item), room);
                case NOTE -> TextWidth.cut(text(item), room);
            };
        }

        int widthWithNamesOf(int nameWidth) {
            int needed = switch (column.kind()) {
                case WHOLE -> widestCell;
                case NAME -> Math.min(widestCell, nameWidth);
                case NOTE -> Math.min(widestCell, READABLE_NOTE);
            };
            return Math.max(headingWidth(), needed);
        }
    }
}
