package io.tailrace.operations.replay;

/** The status of the command row that belongs to a dead letter. The names match the values of the status query. */
enum CommandRowStatus {
    /** The row does not exist. */
    GONE,
    PENDING,
    COMPLETED,
    CANCELLED,
    DEAD,
    /** Dead and locked by another transaction. */
    DEAD_AND_TAKEN
}
