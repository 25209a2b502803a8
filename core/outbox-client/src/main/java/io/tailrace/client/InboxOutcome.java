package io.tailrace.client;

/** The result of {@link Inbox#once}: whether the event was handled, or why it was skipped. */
public enum InboxOutcome {
    /** The work ran. The event counts as handled when the transaction commits. */
    RAN,
    /** Skipped, because the event was already handled. */
    DUPLICATE,
    /** Skipped, because another transaction is handling the event. Retry unless that transaction is known to commit. */
    RUNNING,
    /** Skipped, because the event failed in an executor and is waiting for a retry or is a dead letter. */
    WAITING;

    static InboxOutcome of(String sqlResult) {
        return switch (sqlResult) {
            case "RUN" -> RAN;
            case "DONE" -> DUPLICATE;
            default -> valueOf(sqlResult);
        };
    }
}
