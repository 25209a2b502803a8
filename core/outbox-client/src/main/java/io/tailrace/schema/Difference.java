package io.tailrace.schema;

import java.util.Objects;

/**
 * A mismatch between the expected and the actual database schema, with its fix.
 *
 * @param where the qualified table name, or the publication
 * @param what the column, index, constraint, function or property
 * @param expected the expected definition, or {@link #ABSENT}
 * @param actual the actual definition, or {@link #ABSENT}
 * @param fix a statement or instruction for the operator
 */
public record Difference(String where, String what, String expected, String actual, String fix) {

    public static final String ABSENT = "absent";

    public Difference {
        Objects.requireNonNull(where, "where");
        Objects.requireNonNull(what, "what");
        Objects.requireNonNull(expected, "expected");
        Objects.requireNonNull(actual, "actual");
        Objects.requireNonNull(fix, "fix");
    }

    @Override
    public String toString() {
        return "schema mismatch in %s: %s is %s, expected %s. Fix: %s".formatted(where, what, actual, expected, fix);
    }
}
