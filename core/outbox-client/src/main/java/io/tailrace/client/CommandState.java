package io.tailrace.client;

import io.tailrace.contract.record.Reason;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Optional;

/**
 * What has become of a command, as {@link Commands#state} reads it.
 *
 * @param attempts the number of attempts that have failed; a replay begins at 0 again
 * @param cancelRequested whether the command will be cancelled unless its current run succeeds
 * @param reason why the command died; also present once its dead letter has been discarded or has expired
 * @param dueAt when an unfinished command is or was due; empty if it waits until it is rescheduled
 * @param finishedAt when the command completed, died or was cancelled
 */
public record CommandState(
        State state,
        int attempts,
        boolean cancelRequested,
        Optional<Reason> reason,
        Optional<Instant> dueAt,
        Optional<Instant> finishedAt) {

    /** The states that an application can tell apart. */
    public enum State {
        /** The command is scheduled or due, or waits for a retry, its key, a limit or the end of a pause. */
        WAITING,
        /** A handler or webhook runs the command, or it is due and another transaction has locked it. */
        RUNNING,
        /** The handler has succeeded. */
        COMPLETED,
        /** The command was cancelled or replaced, or its dead letter was discarded or has expired. */
        CANCELLED,
        /** The command is a dead letter, and runs again only if somebody replays it. */
        DEAD
    }

    static CommandState read(ResultSet row) throws SQLException {
        return new CommandState(
                State.valueOf(row.getString("state")),
                row.getInt("attempts"),
                row.getBoolean("cancel_requested"),
                // A newer executor may know more reasons.
                Optional.ofNullable(row.getString("reason"))
                        .map(text -> Reason.of(text).orElse(Reason.REJECTED)),
                instant(row, "due_at"),
                instant(row, "finished_at"));
    }

    private static Optional<Instant> instant(ResultSet row, String column) throws SQLException {
        return Optional.ofNullable(row.getObject(column, OffsetDateTime.class)).map(OffsetDateTime::toInstant);
    }
}
