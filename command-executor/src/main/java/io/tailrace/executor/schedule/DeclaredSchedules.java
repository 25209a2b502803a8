package io.tailrace.executor.schedule;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SchedulesReader;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.postgres.ScheduleSql;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Collects an executor's schedules from its configuration and its code. Each method throws {@link StartRefused} for a mistake. */
public final class DeclaredSchedules {

    private DeclaredSchedules() {}

    /** Checks that each schedule has its source. Call it before the configuration is split by source. */
    public static void requireSources(TailraceConfig config, Handlers handlers) {
        // The sources that the file names were checked when it was read, and --source may have left some out since.
        List<String> problems = Stream.concat(
                        config.schedules().stream()
                                .filter(schedule -> schedule.source().isEmpty()),
                        handlers.schedules().stream())
                .flatMap(schedule -> SchedulesReader.sourceProblem(schedule, config.sources())
                        .map(problem -> "schedule " + schedule.name() + " " + problem)
                        .stream())
                .toList();
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
    }

    /** Checks that the only source can store its schedules, if it has any. A database that is down or not migrated is left to the executor's own check. */
    public static void requireStorable(TailraceConfig config, Handlers handlers) {
        if (of(config, handlers).isEmpty()) {
            return;
        }
        SourceConfig source = config.source();
        try (Connection connection = Sessions.of(source, SessionPurpose.WORKER)
                .socketTimeout(Duration.ofSeconds(5))
                .openMigrated()) {
            new ScheduleTable(connection, source.tables()).measure(0);
        } catch (SQLException e) {
            ScheduleSql.setupProblem(e, source).ifPresent(problem -> {
                throw new StartRefused("schedules are declared, but " + problem);
            });
        }
    }

    /** Returns the schedules of the only source. */
    static List<Schedule> of(TailraceConfig config, Handlers handlers) {
        List<Schedule> all = Stream.concat(config.schedules().stream(), handlers.schedules().stream())
                .toList();
        Set<String> names = new HashSet<>();
        for (Schedule schedule : all) {
            if (!names.add(schedule.name())) {
                throw new StartRefused(
                        "schedule %s is declared twice; keep it either in the configuration or in the code"
                                .formatted(schedule.name()));
            }
        }
        String source = config.source().name();
        return all.stream()
                .filter(schedule -> schedule.source().orElse(source).equals(source))
                .toList();
    }
}
