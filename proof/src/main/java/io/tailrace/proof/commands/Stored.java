package io.tailrace.proof.commands;

import io.tailrace.embedded.harness.Sql;
import io.tailrace.proof.child.Job;
import io.tailrace.proof.load.RowId;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the database at the end of the executor's crash test.
 *
 * @param effects in the order in which they were written
 * @param notes how often each command snoozed or reported an unavailable dependency
 */
record Stored(List<Command> commands, List<Effect> effects, Map<Note, Integer> notes) {

    /** The values of the {@code status} column. */
    enum Status {
        PENDING,
        COMPLETED,
        DEAD,
        CANCELLED
    }

    /**
     * A row of the command table.
     *
     * @param number the row's sequence number within its writer
     * @param inCommitOrder whether its key must run in commit order
     * @param runAtMicros microseconds since the epoch
     * @param ahead whether it is due only long after the run
     */
    record Command(
            String id,
            @Nullable String key,
            long number,
            boolean inCommitOrder,
            Status status,
            long runAtMicros,
            boolean ahead,
            int attempts,
            Job job) {

        /** Whether the command may correctly have no effect. */
        boolean mayWait() {
            return status == Status.CANCELLED || (status == Status.PENDING && ahead);
        }
    }

    /** A row that a handler wrote, with the database's time in microseconds since the epoch. */
    record Effect(String id, long atMicros) {}

    /** A run that used no attempt: the command's id, and {@code snooze} or {@code unavailable}. */
    record Note(String id, String what) {}

    static Stored read(Sql sql) throws SQLException {
        List<Command> commands = sql.list("""
                SELECT id, ordering_key, status, trunc(extract(epoch FROM run_at) * 1000000)::bigint,
                       run_at > now() + interval '1 hour', attempts,
                       (payload->>'snooze')::int, (payload->>'unavailable')::int, (payload->>'fail')::int, payload->>'end'
                FROM tailrace.internal_command""", Stored::command);
        List<Effect> effects = sql.list(
                "SELECT command_id, trunc(extract(epoch FROM at) * 1000000)::bigint FROM proof_effect ORDER BY n",
                row -> new Effect(row.getString(1), row.getLong(2)));
        Map<Note, Integer> notes = new HashMap<>();
        sql.list("SELECT command_id, what FROM proof_note", row -> new Note(row.getString(1), row.getString(2)))
                .forEach(note -> notes.merge(note, 1, Integer::sum));
        return new Stored(commands, effects, notes);
    }

    private static Command command(ResultSet row) throws SQLException {
        return new Command(
                row.getString(1),
                row.getString(2),
                RowId.numberOf(row.getString(1)),
                Load.isInCommitOrder(row.getString(2)),
                Status.valueOf(row.getString(3)),
                row.getLong(4),
                row.getBoolean(5),
                row.getInt(6),
                new Job(row.getInt(7), row.getInt(8), row.getInt(9), Job.End.valueOf(row.getString(10))));
    }
}
