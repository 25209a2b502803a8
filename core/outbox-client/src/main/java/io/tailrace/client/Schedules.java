package io.tailrace.client;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.contract.schedule.ScheduleColumns;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.List;
import java.util.Optional;

/**
 * Declares and removes recurring commands in the caller's transaction, for example one for each customer. Such a schedule
 * lasts until it is removed, and every executor advances it. Thread-safe.
 */
public final class Schedules {

    /** The SQLSTATE of the warning of {@code declare_schedule}. */
    private static final String TENANT_ADDED = "01T01";

    private final String declareSql;
    private final String removeSql;

    Schedules(TableNames tables) {
        this.declareSql = "SELECT %s(%s) <> 'UNCHANGED'"
                .formatted(tables.qualified("declare_schedule"), ScheduleColumns.PLACEHOLDERS);
        this.removeSql = "SELECT %s(?)".formatted(tables.qualified("remove_schedule"));
    }

    /**
     * Creates the schedule, or changes the one with its name. The connection decides the database, not {@link Schedule#source()}.
     *
     * @return false if it already had this definition
     * @throws SQLException also if an executor declares that name, or another tenant's schedule has it
     */
    public boolean declare(Connection connection, Schedule schedule) throws SQLException {
        return call(connection, declareSql, ScheduleColumns.arguments(schedule));
    }

    /**
     * Removes a schedule. The commands that it has inserted still run.
     *
     * @return false if there was none
     * @throws SQLException also if an executor declares that name
     */
    public boolean remove(Connection connection, String name) throws SQLException {
        return call(connection, removeSql, List.of(Optional.of(TextValidator.checkStorable("name", name))));
    }

    private static boolean call(Connection connection, String sql, List<Optional<String>> arguments)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < arguments.size(); i++) {
                statement.setString(i + 1, arguments.get(i).orElse(null));
            }
            try (ResultSet row = statement.executeQuery()) {
                for (SQLWarning warning = statement.getWarnings();
                        warning != null;
                        warning = warning.getNextWarning()) {
                    if (TENANT_ADDED.equals(warning.getSQLState())) {
                        System.getLogger(Schedules.class.getName())
                                .log(System.Logger.Level.WARNING, warning.getMessage());
                    }
                }
                return row.next() && row.getBoolean(1);
            }
        }
    }
}
