package io.tailrace.client;

/** The result of cancelling or rescheduling a command. */
public enum CommandChange {
    /** The change takes effect when the transaction commits. */
    OK,
    /** A worker is running the command, or another transaction is changing it. Nothing was changed. */
    RUNNING,
    /** No command has this id. */
    NOT_FOUND,
    /** The command is completed, cancelled or dead. Nothing was changed. */
    NOT_PENDING
}
