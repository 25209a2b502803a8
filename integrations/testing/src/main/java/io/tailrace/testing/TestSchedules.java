package io.tailrace.testing;

import io.tailrace.client.Command;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.schedule.Occurrence;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.contract.schedule.SchedulePlan;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Inserts the commands of schedules in the test's transaction, by the same plan as an executor. The schedules' progress
 * stays in memory, so that parallel tests share no row. Not thread-safe.
 */
final class TestSchedules {

    /** A started schedule that is due again. */
    private record Cursor(Schedule schedule, Instant countedFrom, Instant next) {}

    private final Connection connection;
    private final TableNames tables;
    private final Rows rows;
    private final Map<String, Schedule> schedules = new TreeMap<>();
    private final Map<String, Cursor> cursors = new TreeMap<>();
    private final Map<String, List<UUID>> inserted = new HashMap<>();

    TestSchedules(Connection connection, TableNames tables, List<Schedule> declared) {
        this.connection = connection;
        this.tables = tables;
        this.rows = new Rows(tables);
        for (Schedule schedule : declared) {
            if (schedules.put(schedule.name(), schedule) != null) {
                throw new IllegalArgumentException(
                        "the schedule '%s' is declared twice; remove or rename one".formatted(schedule.name()));
            }
        }
    }

    void start(Instant now) {
        if (schedules.isEmpty()) {
            throw new IllegalStateException(
                    "no schedule is declared; add one to the Handlers, or pass it to the builder's schedules");
        }
        schedules
                .values()
                .forEach(schedule -> move(schedule, now, schedule.timing().next(now)));
    }

    void reset() {
        cursors.clear();
        inserted.clear();
    }

    /** Returns whether a command was inserted. */
    boolean insertDue(Instant now) throws SQLException {
        boolean hasInserted = false;
        for (Cursor cursor : List.copyOf(cursors.values())) {
            Schedule schedule = cursor.schedule();
            int pending = rows.countPending(connection, inserted.getOrDefault(schedule.name(), List.of()));
            SchedulePlan plan =
                    SchedulePlan.of(schedule, cursor.countedFrom(), Optional.of(cursor.next()), pending, now);
            for (Instant dueAt : plan.due()) {
                insert(new Occurrence(schedule.name(), dueAt, false));
                hasInserted = true;
            }
            move(schedule, cursor.countedFrom(), plan.next());
        }
        return hasInserted;
    }

    /** As in production, the command has the schedule's tenant, and neither user nor roles. */
    UUID insert(Occurrence occurrence) throws SQLException {
        Schedule schedule = schedules.get(occurrence.schedule());
        if (schedule == null) {
            throw new IllegalStateException("there is no schedule '%s'; declared names: %s"
                    .formatted(occurrence.schedule(), schedules.keySet()));
        }
        Command command = Command.of(schedule.command()).headers(occurrence.headers());
        command = schedule.key().map(command::key).orElse(command);
        command = schedule.json().map(command::json).orElse(command);
        UUID id = TailraceClient.builder()
                .tables(tables)
                .origin(() -> new Origin(schedule.tenantId().orElse(null), null, null, null, null, null))
                .build()
                .commands()
                .schedule(connection, command, occurrence.dueAt());
        inserted.computeIfAbsent(schedule.name(), _ -> new ArrayList<>()).add(id);
        return id;
    }

    private void move(Schedule schedule, Instant countedFrom, Optional<Instant> next) {
        next.ifPresentOrElse(
                at -> cursors.put(schedule.name(), new Cursor(schedule, countedFrom, at)),
                () -> cursors.remove(schedule.name()));
    }
}
