package io.tailrace.testing;

import java.util.AbstractList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * An immutable list of events, commands or command runs, with assertions on its size. A failed assertion throws an
 * {@link AssertionError} that lists all entries, including those that were filtered out.
 *
 * @param <R> the entry type
 */
public final class Found<R extends Named> extends AbstractList<R> {

    private final String what;
    private final List<R> rows;
    private final List<R> all;

    Found(String what, List<R> all) {
        this(what, all, all);
    }

    private Found(String what, List<R> rows, List<R> all) {
        this.what = what;
        this.rows = List.copyOf(rows);
        this.all = List.copyOf(all);
    }

    /** Returns the entries with exactly this name. */
    public Found<R> named(String name) {
        return new Found<>(
                what + " named '" + name + "'",
                rows.stream().filter(row -> row.name().equals(name)).toList(),
                all);
    }

    /**
     * Returns the only entry.
     *
     * @throws AssertionError unless there is exactly one entry
     */
    public R only() {
        if (rows.size() != 1) {
            throw new AssertionError("expected one " + what + ", there " + count(rows.size()) + "." + listed());
        }
        return rows.get(0);
    }

    /**
     * Asserts that the list is empty.
     *
     * @throws AssertionError if there is an entry
     */
    public void none() {
        if (!rows.isEmpty()) {
            throw new AssertionError("expected no " + what + ", there " + count(rows.size()) + "." + listed());
        }
    }

    @Override
    public R get(int index) {
        if (index < 0 || index >= rows.size()) {
            throw new IndexOutOfBoundsException(
                    "there is no " + what + " at index " + index + ", there " + count(rows.size()) + "." + listed());
        }
        return rows.get(index);
    }

    @Override
    public int size() {
        return rows.size();
    }

    private static String count(int rows) {
        return rows == 0 ? "is none" : rows == 1 ? "is one" : "are " + rows;
    }

    private String listed() {
        return all.isEmpty()
                ? " There are no other entries."
                : all.stream().map(row -> "\n  " + row).collect(Collectors.joining("", " All entries:", ""));
    }
}
