package io.tailrace.client;

import java.util.Locale;

/**
 * The action to take when a new command has the same deduplication key as a pending command.
 *
 * <p>If a worker is still running the pending command after half a second, every mode throws {@link
 * DuplicateCommandException}. That run may have missed the changes of the caller's transaction.
 */
public enum OnDuplicate {
    /** Throw {@link DuplicateCommandException}; the transaction stays usable. */
    REJECT,
    /** Keep the pending command and return its id. It starts only after this transaction ends, so it sees the changes. */
    IGNORE,
    /** Cancel the pending command and schedule the new one. */
    REPLACE;

    String sqlValue() {
        return name().toLowerCase(Locale.ROOT);
    }
}
