package io.tailrace.contract.failure;

/** Classifies a failure to decide whether a part waits, alerts an operator or fails the row. */
public enum FailureKind {
    /** A transient outage. The part waits and logs once; no attempt is used. */
    TRANSIENT,
    /** A conflict with another transaction. The work can be repeated immediately; no attempt is used. */
    CONFLICT,
    /** The statement or transaction exceeded its time limit. */
    TIMEOUT,
    /** An operator must intervene. The part reports the server's message with the fix, and becomes unready. */
    OPERATOR,
    /** The row, or the code that handles it, is at fault. No other row is affected. */
    ROW
}
