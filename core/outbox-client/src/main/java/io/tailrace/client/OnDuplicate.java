package io.tailrace.client;

import java.util.Locale;

/**
 * The action to take when a new command has the same deduplication key as a pending command of its tenant.
 *
 * <p>If a worker is still running the pending command after half a second, every mode but {@link #QUEUE} throws
 * {@link DuplicateCommandException}. That run may have missed the changes of the caller's transaction.
 *
 * <p>{@link #IGNORE} and {@link #QUEUE} fail with an {@link java.sql.SQLException} if the waiting command has another name,
 * because the new command's work would never be done. Versions of one name count as that name.
 */
public enum OnDuplicate {
    /** Throw {@link DuplicateCommandException}; the transaction stays usable. */
    REJECT,
    /** Keep the pending command and return its id. It starts only after this transaction ends, so it sees the changes. */
    IGNORE,
    /** Cancel the pending command and schedule the new one. */
    REPLACE,
    /**
     * Like {@link #IGNORE} while the pending command waits. While it runs or awaits a retry, schedule one more, which
     * later calls then find waiting. So a run always starts after this transaction. The command needs an
     * ordering key, and the transaction must be READ COMMITTED. Use one mode for each deduplication key.
     */
    QUEUE;

    String sqlValue() {
        return name().toLowerCase(Locale.ROOT);
    }
}
