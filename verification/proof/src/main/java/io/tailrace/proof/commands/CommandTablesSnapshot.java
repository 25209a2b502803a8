package io.tailrace.proof.commands;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.proof.child.HandlerScript;
import io.tailrace.proof.child.ScriptedHandler;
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
 * @param deferrals how often each command snoozed or reported an unavailable dependency
 */
record CommandTablesSnapshot(List<Command> commands, List<Effect> effects, Map<Deferral, Integer> deferrals) {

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
     * @param farAhead whether it is due only long after the run
     */
    record Command(
            String id,
            @Nullable String key,
            long number,
            boolean inCommitOrder,
            Status status,
            long runAtMicros,
            boolean farAhead,
            int attempts,
            HandlerScript script) {

        /** Whether the command may correctly have no effect. */
        boolean mayWait() {
            return status == Status.CANCELLED || (status == Status.PENDING && farAhead);
        }
    }

    /** A row that a handler wrote, with the database's time in microseconds since the epoch. */
    record Effect(String id, long atMicros) {}

    /** A run that used no attempt: the command's id, and {@code snooze} or {@code unavailable}. */
    record Deferral(String id, String kind) {}

    static CommandTablesSnapshot read(SqlRunner sql) throws SQLException {
        List<Command> commands =
                sql.list("""
                SELECT id, ordering_key, status, trunc(extract(epoch FROM run_at) * 1000000)::bigint,
                       run_at > now() + interval '1 hour', attempts,
                       (payload->>'snooze')::int, (payload->>'unavailable')::int, (payload->>'fail')::int, payload->>'end'
                FROM tailrace.internal_command WHERE %s""".formatted(ScriptedHandler.IS_SCRIPTED), CommandTablesSnapshot::readCommand);
        List<Effect> effects = sql.list(
                "SELECT command_id, trunc(extract(epoch FROM at) * 1000000)::bigint FROM proof_effect ORDER BY n",
                row -> new Effect(row.getString(1), row.getLong(2)));
        Map<Deferral, Integer> deferrals = new HashMap<>();
        sql.list("SELECT command_id, what FROM proof_note", row -> new Deferral(row.getString(1), row.getString(2)))
                .forEach(deferral -> deferrals.merge(deferral, 1, Integer::sum));
        return new CommandTablesSnapshot(commands, effects, deferrals);
    }

    private static Command readCommand(ResultSet row) throws SQLException {
        return new Command(
                row.getString(1),
                row.getString(2),
                RowId.numberOf(row.getString(1)),
                CommandsWorkload.isInCommitOrder(row.getString(2)),
                Status.valueOf(row.getString(3)),
                row.getLong(4),
                row.getBoolean(5),
                row.getInt(6),
                new HandlerScript(
                        row.getInt(7),
                        row.getInt(8),
                        row.getInt(9),
                        HandlerScript.FinalOutcome.valueOf(row.getString(10))));
    }
}
