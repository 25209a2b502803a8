package io.tailrace.operations.schedule;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.contract.schedule.ScheduleColumns;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.postgres.ScheduleSql;
import io.tailrace.postgres.Sql;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Reads and changes the schedules of one source. Methods throw {@link OperationFailedException}. Thread-safe. */
public final class ScheduleAdmin {

    public enum Change {
        OK,
        UNCHANGED,
        NOT_FOUND,
        /** An executor declared the schedule in the last 90 seconds, and would create it again. */
        STILL_DECLARED,
        /** An earlier command is pending, and the schedule allows no overlap. */
        PENDING
    }

    /** The result of {@link #runNow}, with the new command, or with the one that is {@link Change#PENDING}. */
    public record Started(Change change, Optional<UUID> command) {}

    private static final int MAX_STALLED = 1_000;

    private static final String STALLED = """
            (SELECT * FROM %s() WHERE state = 'INVALID' OR (state IN ('UNDECLARED', 'NEW', 'ACTIVE')
                AND coalesce(next_at, counted_from) < read_at - interval '1 minute')
                OR (state = 'ACTIVE' AND greatest(counted_from, last_due_at) > read_at + interval '1 minute') LIMIT ?)""";

    private final SourceConfig source;
    private final OperatorDatabase reader;
    private final OperatorDatabase writer;

    public ScheduleAdmin(SourceConfig source) {
        this(source, new OperatorDatabase(source));
    }

    /** Reads through the given database. Each change opens a connection of its own. */
    public ScheduleAdmin(SourceConfig source, OperatorDatabase reader) {
        this.source = source;
        this.reader = reader;
        this.writer = new OperatorDatabase(source);
    }

    /** Returns the first schedules by name. */
    public List<ScheduleInfo> list(int max) {
        return select(function("list_schedules") + "(NULL, ?)", max);
    }

    public Optional<ScheduleInfo> find(String name) {
        return select(function("list_schedules") + "(ARRAY[?::text])", name).stream()
                .findFirst();
    }

    /**
     * Returns the schedules that are invalid, have been due for over a minute without an earlier command to wait for,
     * or were taken into the future by a wrong clock. Returns none if the role may not list them.
     */
    public List<ScheduleInfo> stalled() {
        String mayList = "SELECT has_function_privilege(to_regprocedure(?), 'EXECUTE')"
                + " AND has_function_privilege(to_regprocedure(?), 'EXECUTE')";
        String schedules = function("list_schedules");
        if (!reader.call(
                "listing schedules",
                connection -> Sql.isTrue(
                        connection,
                        mayList,
                        schedules + "(text[], integer)",
                        function("list_occurrences") + "(text, integer)"))) {
            return List.of();
        }
        return select(STALLED.formatted(schedules), MAX_STALLED);
    }

    /** Returns the latest occurrences, newest first. */
    public List<OccurrenceInfo> history(String name, int max) {
        String sql = "SELECT * FROM %s(?, ?)".formatted(function("list_occurrences"));
        return query(reader, "listing occurrences", sql, ScheduleAdmin::occurrence, name, max);
    }

    /** Stops inserting commands. Those already inserted still run. */
    public Change pause(String name, String by, String note) {
        return change("pausing a schedule", function("pause_schedule") + "(?, ?, ?)", name, by, note);
    }

    /** Continues with the next instant. Those of the pause are not made up. */
    public Change resume(String name) {
        return change("resuming a schedule", function("resume_schedule") + "(?)", name);
    }

    public Change remove(String name) {
        return change("removing a schedule", function("drop_schedule") + "(?)", name);
    }

    /** Inserts an extra command, also during a pause. */
    public Started runNow(String name) {
        String sql = "SELECT * FROM %s(?)".formatted(function("run_schedule_now"));
        Sql.RowMapper<Started> started = row -> new Started(
                Change.valueOf(row.getString("outcome")), Optional.ofNullable(row.getObject("command_id", UUID.class)));
        return query(writer, "running a schedule", sql, started, name).getFirst();
    }

    private List<ScheduleInfo> select(String schedules, Object parameter) {
        String sql = "SELECT %s, o.* FROM %s s LEFT JOIN %s(s.name, 1) o ON true ORDER BY s.name"
                .formatted(ScheduleSql.COLUMNS, schedules, function("list_occurrences"));
        return query(reader, "listing schedules", sql, ScheduleAdmin::schedule, parameter);
    }

    private Change change(String operation, String call, Object... parameters) {
        return query(writer, operation, "SELECT " + call, row -> Change.valueOf(row.getString(1)), parameters)
                .getFirst();
    }

    private <T> List<T> query(
            OperatorDatabase database, String operation, String sql, Sql.RowMapper<T> mapper, Object... parameters) {
        return database.call(operation, connection -> {
            try {
                return Sql.list(connection, sql, mapper, parameters);
            } catch (SQLException e) {
                Optional<String> advice = "55P03".equals(e.getSQLState())
                        ? Optional.of("another transaction has locked the schedule; try again when it has ended")
                        : ScheduleSql.setupProblem(e, source);
                throw advice.map(text -> new SQLException(text, e.getSQLState(), e))
                        .orElse(e);
            }
        });
    }

    private String function(String name) {
        return source.tables().qualified(name);
    }

    private static ScheduleInfo schedule(ResultSet row) throws SQLException {
        ScheduleColumns columns = ScheduleSql.definition(row);
        Optional<String> problem = ScheduleSql.text(row, "problem");
        Optional<Schedule> definition = Optional.empty();
        try {
            definition = Optional.of(columns.parse());
        } catch (IllegalArgumentException e) {
            problem = problem.or(() -> Optional.ofNullable(e.getMessage()));
        }
        String storedTiming = columns.cron()
                .map(cron -> cron + " (" + columns.zone().orElse("UTC") + ")")
                .orElse("every " + row.getLong("every_seconds") + "s");
        String by = ScheduleSql.text(row, "paused_by").orElse("");
        String note = ScheduleSql.text(row, "pause_note").orElse("");
        Optional<ScheduleInfo.Pause> pause =
                ScheduleSql.instant(row, "paused_at").map(since -> new ScheduleInfo.Pause(since, by, note));
        return new ScheduleInfo(
                columns.name(),
                columns.command(),
                definition.map(valid -> valid.timing().describe()).orElse(storedTiming),
                definition,
                ScheduleInfo.State.valueOf(row.getString("state")),
                row.getString("declared_by"),
                problem,
                pause,
                pause.isPresent() ? Optional.empty() : ScheduleSql.instant(row, "next_at"),
                row.getObject("command_id") == null ? Optional.empty() : Optional.of(occurrence(row)),
                ScheduleSql.instant(row, "last_success_at"),
                Duration.ofMillis(row.getLong("overdue_ms")),
                row.getLong("skips"));
    }

    private static OccurrenceInfo occurrence(ResultSet row) throws SQLException {
        return new OccurrenceInfo(
                row.getObject("command_id", UUID.class),
                ScheduleSql.instant(row, "due_at").orElseThrow(),
                row.getBoolean("manual"),
                OccurrenceInfo.Status.valueOf(row.getString("status")),
                ScheduleSql.instant(row, "finished_at"));
    }
}
