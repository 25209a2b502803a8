package io.tailrace.client;

import java.util.UUID;

/**
 * Thrown when a command is not scheduled because a pending command has the same deduplication key. The caller's
 * transaction remains usable.
 */
public final class DuplicateCommandException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final UUID pending;
    private final boolean running;

    DuplicateCommandException(String dedupKey, UUID pending, boolean running) {
        super("the new command is a duplicate and was not scheduled: command %s is pending under dedup_key '%s'%s"
                .formatted(
                        pending,
                        dedupKey,
                        running
                                ? " and is running now, so it may miss this transaction's changes; roll back and try again"
                                : ""));
        this.pending = pending;
        this.running = running;
    }

    /** Returns the id of the pending command. */
    public UUID pending() {
        return pending;
    }

    /** Returns whether a worker is running the pending command. */
    public boolean running() {
        return running;
    }
}
