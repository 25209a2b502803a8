package io.tailrace.postgres;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.contract.schedule.ScheduleColumns;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Locale;
import java.util.Optional;

/** Reads the rows of {@code list_schedules}, and explains errors of the schedules' functions, for executors and operators. */
public final class ScheduleSql {

    /** The select list that {@link #definition} needs, for the alias {@code s}. */
    public static final String COLUMNS = "s.*, extract(epoch FROM s.every)::bigint AS every_seconds";

    private ScheduleSql() {}

    public static ScheduleColumns definition(ResultSet row) throws SQLException {
        return new ScheduleColumns(
                row.getString("name"),
                row.getString("command_name"),
                text(row, "cron"),
                Optional.ofNullable(Sql.nullableLong(row, "every_seconds")).map(Duration::ofSeconds),
                text(row, "zone"),
                text(row, "ordering_key"),
                text(row, "payload"),
                text(row, "tenant_id"),
                Schedule.Missed.valueOf(row.getString("missed").toUpperCase(Locale.ROOT)),
                Schedule.Overlap.valueOf(row.getString("overlap").toUpperCase(Locale.ROOT)));
    }

    public static Optional<String> text(ResultSet row, String column) throws SQLException {
        return Optional.ofNullable(row.getString(column));
    }

    /** Returns empty for NULL and for infinity. */
    public static Optional<Instant> instant(ResultSet row, String column) throws SQLException {
        return Optional.ofNullable(row.getObject(column, OffsetDateTime.class))
                .filter(time -> !time.equals(OffsetDateTime.MAX))
                .map(OffsetDateTime::toInstant);
    }

    /** Returns cause and fix if a call failed because the role lacks a privilege. */
    public static Optional<String> setupProblem(SQLException error, SourceConfig source) {
        if (!"42501".equals(error.getSQLState())) {
            return Optional.empty();
        }
        return Optional.of(("the role %2$s may not call the functions for schedules;"
                        + " for an executor or operator, run GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA %1$s TO %2$s;"
                        + " a role that only reads needs list_schedules and list_occurrences")
                .formatted(TableNames.quoted(source.tables().schema()), TableNames.quoted(source.user())));
    }
}
