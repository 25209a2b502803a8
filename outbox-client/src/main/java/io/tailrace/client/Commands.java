package io.tailrace.client;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Schedules commands and changes those that are pending. Uses the caller's connection only: never opens, commits, rolls back or
 * closes one. Thread-safe, as far as each thread brings its own connection.
 */
public final class Commands {

    /** When: an instant, else a delay from now, else now. The database's clock, as it is the one that is asked later. */
    private static final String WHEN = "coalesce(instant::timestamptz, clock_timestamp() + delay::interval, now())";

    /**
     * One round trip, and no privilege beyond INSERT and EXECUTE: RETURNING would need SELECT.
     * Locks: the new row. Indexes: the exclusion constraint on id is written.
     */
    private static final String INSERT = """
            WITH made AS (SELECT coalesce(id::uuid, %s.new_id()) AS made_id, * FROM :rows), written AS (
                INSERT INTO %s (id, command_name, max_attempts, %s, run_at)
                SELECT made_id, name, number::integer, %s, %s FROM made :order)
            SELECT made_id, 'SCHEDULED' FROM made :order""";

    /** PostgreSQL calls a volatile function of the select list in the order of ORDER BY. */
    private static final String SCHEDULE = """
            WITH made AS (
                SELECT n, %s.schedule_command(command_name => name, max_attempts => number::integer, dedup_key => dedup_key,
                    on_duplicate => on_duplicate, run_at => %s, %s) AS result FROM :rows :order)
            SELECT (result).scheduled, (result).outcome FROM made :order""";

    private record Scheduled(UUID id, String outcome) {}

    private final Origins origins;
    private final Batch.Sql insert;
    private final Batch.Sql schedule;
    private final String cancel;
    private final String reschedule;
    private final String runNow;

    Commands(TableNames tables, Origins origins) {
        String schema = TableNames.quoted(tables.schema());
        this.origins = origins;
        this.insert = Batch.Sql.of(
                INSERT, schema, tables.qualified(tables.internalCommand()), Batch.COLUMNS, Batch.VALUES, WHEN);
        this.schedule = Batch.Sql.of(SCHEDULE, schema, WHEN, Batch.ARGUMENTS);
        this.cancel = "SELECT " + schema + ".cancel_command(?::uuid)";
        this.reschedule = "SELECT " + schema + ".reschedule_command(?::uuid, " + WHEN
                + ") FROM (VALUES (?::text, ?::text)) AS r (instant, delay)";
        this.runNow = "SELECT " + schema + ".run_command_now(?::uuid)";
    }

    /**
     * Schedules a command to run at once, that is when the caller's transaction has committed.
     *
     * @return its id; with {@link OnDuplicate#IGNORE} that of the one that is pending
     * @throws DuplicateCommandException as {@link OnDuplicate} says
     * @throws IllegalStateException if the connection is in autocommit mode and the command does not stand alone
     * @throws IllegalArgumentException if the origin has a value that is too long
     * @throws SQLException from the driver; 22P02 if the payload is not JSON, 23P01 if there is a command of this id
     */
    public UUID schedule(Connection connection, Command command) throws SQLException {
        return scheduleAll(connection, List.of(command)).get(0);
    }

    /**
     * As {@link #schedule(Connection, Command)}, not before an instant.
     *
     * @param runAt of the database's clock, years −4711 to 294276; {@link Instant#MAX} for never, until it is rescheduled
     */
    public UUID schedule(Connection connection, Command command, Instant runAt) throws SQLException {
        return scheduleAll(connection, List.of(command), runAt).get(0);
    }

    /**
     * As {@link #schedule(Connection, Command)}, not before a time has passed from now on.
     *
     * @param delay 0 to 36,525 days
     */
    public UUID schedule(Connection connection, Command command, Duration delay) throws SQLException {
        return scheduleAll(connection, List.of(command), delay).get(0);
    }

    /**
     * Schedules commands as {@link #schedule(Connection, Command)} does, in the order of the list, with one round trip for 5,000 commands
     * or 4 MiB. In autocommit mode each round trip commits.
     *
     * @return their ids, in the same order
     * @throws DuplicateCommandException for the first refused duplicate; all commands that were not refused are scheduled unless the
     *     caller rolls back
     */
    public List<UUID> scheduleAll(Connection connection, List<Command> commands) throws SQLException {
        return write(connection, commands, Collections.nCopies(commands.size(), RunAt.ONCE));
    }

    /** As {@link #scheduleAll(Connection, List)}, not before an instant. */
    public List<UUID> scheduleAll(Connection connection, List<Command> commands, Instant runAt) throws SQLException {
        return write(connection, commands, Collections.nCopies(commands.size(), RunAt.at(runAt)));
    }

    /** As {@link #scheduleAll(Connection, List)}, after a delay. */
    public List<UUID> scheduleAll(Connection connection, List<Command> commands, Duration delay) throws SQLException {
        return write(connection, commands, Collections.nCopies(commands.size(), RunAt.after(delay)));
    }

    /** As {@link #scheduleAll(Connection, List)}, each command not before the instant at its index. */
    public List<UUID> scheduleAll(Connection connection, List<Command> commands, List<Instant> runAt)
            throws SQLException {
        if (runAt.size() != commands.size()) {
            throw new IllegalArgumentException(
                    "%s instants for %s commands: give one for each command".formatted(runAt.size(), commands.size()));
        }
        return write(connection, commands, runAt.stream().map(RunAt::at).toList());
    }

    /** Sees to it that a pending command never runs. */
    public CommandChange cancel(Connection connection, UUID id) throws SQLException {
        return change(connection, cancel, id, null);
    }

    /** Moves a pending command to another instant. If that is ahead, the other commands of its key do not wait for it. */
    public CommandChange reschedule(Connection connection, UUID id, Instant runAt) throws SQLException {
        return change(connection, reschedule, id, RunAt.at(runAt));
    }

    /** Moves a pending command to a time from now. */
    public CommandChange reschedule(Connection connection, UUID id, Duration delay) throws SQLException {
        return change(connection, reschedule, id, RunAt.after(delay));
    }

    /** Moves a pending command to now, also one that waits for its next attempt. */
    public CommandChange runNow(Connection connection, UUID id) throws SQLException {
        return change(connection, runNow, id, null);
    }

    private List<UUID> write(Connection connection, List<Command> commands, List<RunAt> times) throws SQLException {
        Batch batch = new Batch();
        Iterator<RunAt> time = times.iterator();
        for (Command command : commands) {
            batch.add(command.name(), command.maxAttempts(), command.content(), time.next(), command.dedup());
        }
        Batch.Sql sql = commands.stream().anyMatch(command -> command.dedup() != null) ? schedule : insert;
        List<Scheduled> results = batch.write(
                connection,
                sql,
                origins.current(),
                row -> new Scheduled(row.getObject(1, UUID.class), row.getString(2)));
        Iterator<Command> command = commands.iterator();
        for (Scheduled result : results) {
            Command.Dedup dedup = command.next().dedup();
            boolean running = result.outcome().equals("RUNNING");
            if (dedup != null && (running || result.outcome().equals("REJECTED"))) {
                throw new DuplicateCommandException(dedup.key(), result.id(), running);
            }
        }
        return results.stream().map(Scheduled::id).toList();
    }

    private static CommandChange change(Connection connection, String sql, UUID id, @Nullable RunAt runAt)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setObject(1, id);
            if (runAt != null) {
                statement.setString(2, runAt.instant());
                statement.setString(3, runAt.delay());
            }
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                return CommandChange.valueOf(row.getString(1));
            }
        }
    }
}
