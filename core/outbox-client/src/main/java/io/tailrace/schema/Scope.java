package io.tailrace.schema;

/** Selects whether a database gets the full Tailrace schema or only the inbox. */
public enum Scope {
    /** The full schema, for a database whose events and commands are captured. */
    ALL,
    /** Only the {@code delivery} table and its functions, without publication or slot. */
    INBOX;

    boolean contains(Scope part) {
        return this == ALL || part == INBOX;
    }
}
