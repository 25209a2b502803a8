package io.tailrace.proof.router;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.proof.delivery.CommittedRow;
import io.tailrace.proof.delivery.DeliveryChecker;
import io.tailrace.proof.load.RowId;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The contents of the outbox and the command table at the end of the router's crash test. */
record RouterTablesSnapshot(List<Event> events, List<Command> commands) {

    /** A row of the outbox. */
    record Event(String id, String name, @Nullable String key, boolean large) {

        CommittedRow row() {
            return new CommittedRow(id, key, RowId.numberOf(id), false);
        }

        int expectedFailures() {
            return RouterProofNames.expectedFailures(name, large);
        }
    }

    /**
     * A row of the command table.
     *
     * @param runAt milliseconds since the epoch
     * @param due whether the command becomes due during the run
     * @param fails the number of scripted failures
     */
    record Command(String id, @Nullable String key, long runAt, boolean due, int attempts, int fails) {

        CommittedRow row() {
            return new CommittedRow(id, key, RowId.numberOf(id), !due);
        }
    }

    static RouterTablesSnapshot read(SqlRunner sql) throws SQLException {
        List<Event> events = sql.list(
                "SELECT id, event_name, ordering_key, length(payload::text) > 2000 FROM tailrace.outbox",
                row -> new Event(row.getString(1), row.getString(2), row.getString(3), row.getBoolean(4)));
        List<Command> commands = sql.list("""
                SELECT id, ordering_key, trunc(extract(epoch FROM run_at) * 1000)::bigint,
                       run_at < now() + interval '1 hour', attempts, (payload->>'fail')::int
                FROM tailrace.internal_command""", RouterTablesSnapshot::readCommand);
        return new RouterTablesSnapshot(events, commands);
    }

    private static Command readCommand(ResultSet row) throws SQLException {
        return new Command(
                row.getString(1), row.getString(2), row.getLong(3), row.getBoolean(4), row.getInt(5), row.getInt(6));
    }

    /** Returns the ids of the rows that must be delivered or become dead letters. */
    List<String> dueIds(boolean withStoppingKeys) {
        return Stream.concat(
                        events.stream().map(Event::row),
                        commands.stream().filter(Command::due).map(Command::row))
                .filter(row -> withStoppingKeys || !String.valueOf(row.key()).startsWith(DeliveryChecker.STOPPING_KEYS))
                .map(CommittedRow::id)
                .toList();
    }
}
