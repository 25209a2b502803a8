package io.tailrace.executor.schedule;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.Schedules;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.executor.ExecutorTestConfigs;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A migrated database whose keepers poll only when a test tells them to. Tests make a schedule due by moving its cursor back. */
abstract class KeeperFixture {

    /** Has three instants in the past and one far ahead, so none passes during a test. */
    static final Schedule REPORT = Schedule.cron("report", "reports.yearly", "0 0 0 1 1 ? 2001-2003,2099");

    static final Schedules CLIENT = TailraceClient.create().schedules();

    final MeterRegistry registry = new SimpleMeterRegistry();
    Stack stack;
    SourceConfig source;
    Connection connection;
    private long nanos;

    @BeforeEach
    void migrate(Stack given) throws SQLException {
        stack = given;
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        TailraceConfig config = ExecutorTestConfigs.of(
                stack.namespace(),
                stack.postgres().port(),
                stack.database(),
                "unused.invalid:9092",
                ExecutorTestConfigs.executor(1));
        source = config.source();
        connection = stack.connect();
        Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, Ownership.of(config.namespace(), stack.database()));
    }

    @AfterEach
    void disconnect() throws SQLException {
        connection.close();
    }

    /** Returns a keeper after its first poll. */
    ScheduleKeeper keeper(Schedule... declared) {
        DataSource pool = Sessions.of(source, SessionPurpose.WORKER).dataSource();
        ScheduleKeeper keeper = new ScheduleKeeper(source, List.of(declared), pool, registry, () -> nanos);
        keeper.poll();
        return keeper;
    }

    void pollAfter(int seconds, ScheduleKeeper keeper) {
        nanos += Duration.ofSeconds(seconds).toNanos();
        keeper.poll();
    }

    void makeDue() throws SQLException {
        Sql.run(
                connection,
                "UPDATE tailrace.recurring_command SET counted_from = '2000-06-01Z', next_at = '2001-01-01Z'");
    }

    void setStatus(String from, String to) throws SQLException {
        Sql.run(connection, "UPDATE tailrace.internal_command SET status = ? WHERE status = ?", to, from);
    }

    /** Returns the year for which each command runs. */
    List<Integer> years() throws SQLException {
        return Sql.list(
                connection,
                "SELECT extract(year FROM run_at AT TIME ZONE 'UTC')::int FROM tailrace.internal_command ORDER BY 1",
                row -> row.getInt(1));
    }

    String select(String rest) throws SQLException {
        return String.join(",", Sql.list(connection, "SELECT " + rest, row -> String.valueOf(row.getString(1))));
    }

    String listed(String column) throws SQLException {
        return select(column + " FROM tailrace.list_schedules()");
    }

    double gauge(String name) {
        return registry.get("tailrace.schedule." + name).gauge().value();
    }
}
