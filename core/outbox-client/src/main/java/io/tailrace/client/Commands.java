package io.tailrace.client;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Schedules, reschedules and cancels commands in the caller's transaction, and reads their states.
 *
 * <p>Never opens, commits, rolls back or closes a connection. Thread-safe if each thread uses its own connection.
 */
public final class Commands {

    /** Delays use the database's clock, because that clock later decides whether the command is due. */
    private static final String RUN_AT = "coalesce(instant::timestamptz, clock_timestamp() + delay::interval, now())";

    /** Generates the ids first, because RETURNING would require the SELECT privilege. Locks only the new rows. */
    private static final String INSERT = """
            WITH made AS (SELECT coalesce(id::uuid, %s.new_id()) AS made_id, * FROM :rows), written AS (
                INSERT INTO %s (id, command_name, max_attempts, %s, run_at)
                SELECT made_id, name, number::integer, %s, %s FROM made :order)
            SELECT made_id FROM made :order""";

    /** PostgreSQL calls a volatile function of the select list in the order of ORDER BY. */
    private static final String SCHEDULE = """
            WITH made AS (
                SELECT n, %s.schedule_command(command_name => name, max_attempts => number::integer, dedup_key => dedup_key,
                    on_duplicate => on_duplicate, run_at => %s, %s) AS result FROM :rows :order)
            SELECT (result).scheduled, (result).outcome FROM made :order""";

    /** What {@code schedule_command} says to {@code queue} before schema version 20. */
    private static final String QUEUE_IS_UNKNOWN = "on_duplicate must be reject, ignore or replace";

    private static final String UNDEFINED_FUNCTION = "42883";

    private final RowWriter writer;
    private final JsonWriter json;
    private final RowBatch.BatchSql insert;
    private final RowBatch.BatchSql schedule;
    private final String cancel;
    private final String requestCancel;
    private final String reschedule;
    private final String runNow;
    private final String state;

    Commands(TableNames tables, RowWriter writer, JsonWriter json) {
        String schema = TableNames.quoted(tables.schema());
        this.writer = writer;
        this.json = json;
        this.insert = RowBatch.BatchSql.of(
                        INSERT,
                        schema,
                        tables.qualified(tables.internalCommand()),
                        RowBatch.COLUMNS,
                        RowBatch.VALUES,
                        RUN_AT)
                .with(new PlainInsert(
                        tables.qualified(tables.internalCommand()), "command_name", "max_attempts", true));
        this.schedule = RowBatch.BatchSql.of(SCHEDULE, schema, RUN_AT, RowBatch.ARGUMENTS);
        this.cancel = "SELECT " + schema + ".cancel_command(?::uuid)";
        this.requestCancel = "SELECT " + schema + ".request_cancel(?::uuid)";
        this.reschedule = "SELECT " + schema + ".reschedule_command(?::uuid, " + RUN_AT
                + ") FROM (VALUES (?::text, ?::text)) AS r (instant, delay)";
        this.runNow = "SELECT " + schema + ".run_command_now(?::uuid)";
        this.state = "SELECT * FROM " + schema + ".command_state(?::uuid)";
    }

    /**
     * Schedules a command to run as soon as the caller's transaction commits.
     *
     * @return the command's id, or the id of the pending duplicate with {@link OnDuplicate#IGNORE} and {@link
     *     OnDuplicate#QUEUE}
     * @throws DuplicateCommandException in the cases described by {@link OnDuplicate}
     * @throws IllegalStateException if the connection is in autocommit mode, unless {@link Row#standingAlone} was
     *     called
     * @throws IllegalArgumentException if a field of the origin is too long, or {@link OnDuplicate#QUEUE} lacks an
     *     ordering key
     * @throws SQLException with SQLSTATE 22P02 if the payload is not JSON, 23P01 if the id already exists, or 22023 if
     *     the command would be dropped as the duplicate of a command with another name
     */
    public UUID schedule(Connection connection, Command command) throws SQLException {
        return scheduleAll(connection, List.of(command)).getFirst();
    }

    /**
     * Schedules a command to run no earlier than the given instant. See {@link #schedule(Connection, Command)}.
     *
     * @param runAt by the database's clock, in the years −4711 to 294276; {@link Instant#MAX} to wait until rescheduled
     */
    public UUID schedule(Connection connection, Command command, Instant runAt) throws SQLException {
        return scheduleAll(connection, List.of(command), runAt).getFirst();
    }

    /**
     * Schedules a command to run after a delay. See {@link #schedule(Connection, Command)}.
     *
     * @param delay from now, 0 to 36,525 days
     */
    public UUID schedule(Connection connection, Command command, Duration delay) throws SQLException {
        return scheduleAll(connection, List.of(command), delay).getFirst();
    }

    /** Schedules an object with {@link TailraceCommand} to run after the commit and returns the command's id. */
    public UUID schedule(Connection connection, Object command) throws SQLException {
        return schedule(connection, command(command));
    }

    /** Schedules an object with {@link TailraceCommand} to run after the delay and returns the command's id. */
    public UUID schedule(Connection connection, Object command, Duration delay) throws SQLException {
        return schedule(connection, command(command), delay);
    }

    /** Schedules an object with {@link TailraceCommand} to run at the given time and returns the command's id. */
    public UUID schedule(Connection connection, Object command, Instant runAt) throws SQLException {
        return schedule(connection, command(command), runAt);
    }

    /** Converts an object with {@link TailraceCommand}, so that it can get a deduplication key. */
    public Command command(Object command) {
        return RowType.toCommand(command, json);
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
        return write(connection, commands, Collections.nCopies(commands.size(), RunAt.NOW));
    }

    /** Schedules commands to run no earlier than the given instant. See {@link #scheduleAll(Connection, List)}. */
    public List<UUID> scheduleAll(Connection connection, List<Command> commands, Instant runAt) throws SQLException {
        return write(connection, commands, Collections.nCopies(commands.size(), RunAt.at(runAt)));
    }

    /** Schedules commands to run after a delay. See {@link #scheduleAll(Connection, List)}. */
    public List<UUID> scheduleAll(Connection connection, List<Command> commands, Duration delay) throws SQLException {
        return write(connection, commands, Collections.nCopies(commands.size(), RunAt.after(delay)));
    }

    /** Schedules each command for the instant at the same index. See {@link #scheduleAll(Connection, List)}. */
    public List<UUID> scheduleAll(Connection connection, List<Command> commands, List<Instant> runAt)
            throws SQLException {
        if (runAt.size() != commands.size()) {
            throw new IllegalArgumentException(
                    "scheduleAll got %s instants for %s commands: give one due time for each command"
                            .formatted(runAt.size(), commands.size()));
        }
        return write(connection, commands, runAt.stream().map(RunAt::at).toList());
    }

    /** Schedules objects with {@link TailraceCommand} as one batch. */
    public List<UUID> scheduleAll(Connection connection, Collection<?> commands) throws SQLException {
        return scheduleAll(connection, commands.stream().map(this::command).toList());
    }

    /** Schedules objects with {@link TailraceCommand} as one batch, to run after the delay. */
    public List<UUID> scheduleAll(Connection connection, Collection<?> commands, Duration delay) throws SQLException {
        return scheduleAll(connection, commands.stream().map(this::command).toList(), delay);
    }

    /** Schedules objects with {@link TailraceCommand} as one batch, to run at the given time. */
    public List<UUID> scheduleAll(Connection connection, Collection<?> commands, Instant runAt) throws SQLException {
        return scheduleAll(connection, commands.stream().map(this::command).toList(), runAt);
    }

    /** Cancels a pending command, so that it never runs. A running command is unchanged; see {@link #requestCancel}. */
    public CommandChange cancel(Connection connection, UUID id) throws SQLException {
        return executeChange(connection, cancel, id, null);
    }

    /**
     * Cancels a pending command, and remembers the cancellation if the command is running. That run is not interrupted.
     * If it fails, the command is cancelled, and is neither retried nor becomes a dead letter.
     */
    public CancelResult requestCancel(Connection connection, UUID id) throws SQLException {
        try {
            return CancelResult.valueOf(call(connection, requestCancel, id, null));
        } catch (SQLException e) {
            throw UNDEFINED_FUNCTION.equals(e.getSQLState()) ? needsMigration("requestCancel", e) : e;
        }
    }

    /** Changes when a pending command is due. A command moved into the future does not block its ordering key. */
    public CommandChange reschedule(Connection connection, UUID id, Instant runAt) throws SQLException {
        return executeChange(connection, reschedule, id, RunAt.at(runAt));
    }

    /** Makes a pending command due after the given delay from now. */
    public CommandChange reschedule(Connection connection, UUID id, Duration delay) throws SQLException {
        return executeChange(connection, reschedule, id, RunAt.after(delay));
    }

    /** Makes a pending command due now, even if it is waiting for a retry. */
    public CommandChange runNow(Connection connection, UUID id) throws SQLException {
        return executeChange(connection, runNow, id, null);
    }

    /**
     * Reads a command's state. Takes no lock, and also works in autocommit mode or a read-only transaction.
     *
     * @return empty if no command has this id, for example because it was purged or deleted
     */
    public Optional<CommandState> state(Connection connection, UUID id) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(state)) {
            statement.setObject(1, id);
            try (ResultSet row = statement.executeQuery()) {
                return row.next() ? Optional.of(CommandState.read(row)) : Optional.empty();
            }
        } catch (SQLException e) {
            throw UNDEFINED_FUNCTION.equals(e.getSQLState()) ? needsMigration("A command's state", e) : e;
        }
    }

    private List<UUID> write(Connection connection, List<Command> commands, List<RunAt> times) throws SQLException {
        RowBatch batch = batchOf(commands, times);
        return run(connection, commands, given -> writer.write(given, batch, statementFor(commands))).stream()
                .map(RowBatch.Written::id)
                .toList();
    }

    RowWriter.Insert defer(Command command, RunAt time) {
        List<Command> one = List.of(command);
        RowWriter.Insert statement = writer.defer(batchOf(one, List.of(time)), statementFor(one));
        return connection -> run(connection, one, statement);
    }

    private static RowBatch batchOf(List<Command> commands, List<RunAt> times) {
        RowBatch batch = new RowBatch();
        Iterator<RunAt> time = times.iterator();
        for (Command command : commands) {
            requireKeyToQueue(command);
            batch.add(command.name(), command.maxAttempts(), command.content(), time.next(), command.dedup());
        }
        return batch;
    }

    private RowBatch.BatchSql statementFor(List<Command> commands) {
        return commands.stream().anyMatch(command -> command.dedup() != null) ? schedule : insert;
    }

    private static List<RowBatch.Written> run(Connection connection, List<Command> commands, RowWriter.Insert statement)
            throws SQLException {
        List<RowBatch.Written> results;
        try {
            results = statement.into(connection);
        } catch (SQLException e) {
            if (String.valueOf(e.getMessage()).contains(QUEUE_IS_UNKNOWN)) {
                throw needsMigration("OnDuplicate.QUEUE", e);
            }
            // An id that exists has one SQLSTATE, whether a unique index or an exclusion constraint guards it.
            boolean idExists = "23505".equals(e.getSQLState())
                    && String.valueOf(e.getMessage()).contains("tailrace_command_id");
            throw idExists ? new SQLException(e.getMessage(), "23P01", e) : e;
        }
        Iterator<Command> command = commands.iterator();
        for (RowBatch.Written result : results) {
            Command.Dedup dedup = command.next().dedup();
            boolean running = "RUNNING".equals(result.outcome());
            if (dedup != null && (running || "REJECTED".equals(result.outcome()))) {
                throw new DuplicateCommandException(dedup.key(), result.id(), running);
            }
        }
        return results;
    }

    /** The function checks this too, but its error would abort the caller's transaction. */
    private static void requireKeyToQueue(Command command) {
        Command.Dedup dedup = command.dedup();
        if (dedup != null
                && dedup.onDuplicate() == OnDuplicate.QUEUE
                && command.content().key() == null) {
            throw new IllegalArgumentException(
                    "command %s has OnDuplicate.QUEUE but no ordering key, so its runs could overlap: give it a key"
                            .formatted(command.name().text()));
        }
    }

    private static SQLException needsMigration(String feature, SQLException cause) {
        return new SQLException(
                feature + " needs a newer schema: " + StartRefused.MIGRATION_ADVICE, cause.getSQLState(), cause);
    }

    private static CommandChange executeChange(Connection connection, String sql, UUID id, @Nullable RunAt runAt)
            throws SQLException {
        return CommandChange.valueOf(call(connection, sql, id, runAt));
    }

    private static String call(Connection connection, String sql, UUID id, @Nullable RunAt runAt) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setObject(1, id);
            if (runAt != null) {
                statement.setString(2, runAt.instant());
                statement.setString(3, runAt.delay());
            }
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                return row.getString(1);
            }
        }
    }
}
