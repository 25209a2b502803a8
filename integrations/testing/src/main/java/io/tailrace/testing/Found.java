package io.tailrace.testing;

import java.util.AbstractList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * An immutable list of events, commands or runs, with assertions on its size. A failed assertion throws an
 * {@link AssertionError} that lists all entries, including those that were filtered out.
 *
 * @param <R> the entry type
 */
public final class Found<R extends Named> extends AbstractList<R> {

    private final String description;
    private final List<R> rows;
    private final List<R> unfiltered;

    Found(String description, List<R> unfiltered) {
        this(description, unfiltered, unfiltered);
    }

    private Found(String description, List<R> rows, List<R> unfiltered) {
        this.description = description;
        this.rows = List.copyOf(rows);
        this.unfiltered = List.copyOf(unfiltered);
    }

    /** Returns the entries with exactly this name. */
    public Found<R> named(String name) {
        return filter("named '" + name + "'", row -> row.name().equals(name));
    }

    Found<R> filter(String condition, Predicate<R> test) {
        return new Found<>(
                description + " " + condition, rows.stream().filter(test).toList(), unfiltered);
    }

    /**
     * Returns the only entry.
     *
     * @throws AssertionError unless there is exactly one entry
     */
    public R only() {
        if (rows.size() != 1) {
            throw new AssertionError(
                    "expected one " + description + ", there " + describeCount(rows.size()) + "." + describeAll());
        }
        return rows.getFirst();
    }

    /**
     * Asserts that the list is empty.
     *
     * @throws AssertionError if there is an entry
     */
    public void none() {
        if (!rows.isEmpty()) {
            throw new AssertionError(
                    "expected no " + description + ", there " + describeCount(rows.size()) + "." + describeAll());
        }
    }

    @Override
    public R get(int index) {
        if (index < 0 || index >= rows.size()) {
            throw new IndexOutOfBoundsException("there is no " + description + " at index " + index + ", there "
                    + describeCount(rows.size()) + "." + describeAll());
        }
        return rows.get(index);
    }

    @Override
    public int size() {
        return rows.size();
    }

    private static String describeCount(int rows) {
        return rows == 0 ? "is none" : rows == 1 ? "is one" : "are " + rows;
    }

    private String describeAll() {
        return unfiltered.isEmpty()
                ? " There are no other entries."
                : unfiltered.stream().map(row -> "\n  " + row).collect(Collectors.joining("", " All entries:", ""));
    }
}
