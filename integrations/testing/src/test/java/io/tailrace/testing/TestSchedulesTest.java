package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.schedule.Occurrence;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

@RealParts
class TestSchedulesTest {

    private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
    private static final Schedule HOURLY = Schedule.cron("report", "report", "@hourly");

    private final List<Occurrence> seen = new ArrayList<>();
    private Result result = Result.success();

    @Test
    void drainFollowsTheClockBetweenStartAndReset(Stack stack) throws Exception {
        try (Connection connection = open(stack)) {
            TailraceTesting testing = testing(connection, HOURLY);
            drainAt(testing, 1).none();
            testing.startSchedules();
            drainAt(testing, 1).none();
            drainAt(testing, 2);
            drainAt(testing, 2).none();
            drainAt(testing, 5);
            testing.reset();
            drainAt(testing, 9).none();

            assertThat(seen)
                    .containsExactly(
                            new Occurrence("report", hour(2), false), new Occurrence("report", hour(5), false));
        }
    }

    @Test
    void backlogWaitsForAPendingOccurrenceAndOutlivesDeadOnes(Stack stack) throws Exception {
        try (Connection connection = open(stack)) {
            TailraceTesting testing = testing(connection, HOURLY.missed(Schedule.Missed.ALL));
            testing.startSchedules();
            result = Result.snooze(hour(2).plus(Duration.ofMinutes(30)));
            drainAt(testing, 1);
            drainAt(testing, 2).none();
            result = Result.rejected("no data");
            drainAt(testing, 3);

            assertThat(seen).extracting(Occurrence::dueAt).containsExactly(hour(1), hour(1), hour(2), hour(3));
        }
    }

    @Test
    void runScheduleInsertsTheDeclaredCommand(Stack stack) throws Exception {
        try (Connection connection = open(stack)) {
            TailraceTesting testing =
                    testing(connection, HOURLY.key("k").json("7").tenantId("north"));

            assertThat(testing.runSchedule("report").key()).contains("k");

            assertThat(seen).containsExactly(new Occurrence("report", START, true));
            assertThat(testing.scheduled().only().payloadAs(Integer.class)).isEqualTo(7);
            assertThat(testing.scheduled().only().origin().tenantId()).isEqualTo("north");
            assertThatThrownBy(() -> testing.runSchedule("other")).hasMessageContaining("declared names: [report]");
            assertThatThrownBy(() -> testing(connection, HOURLY, HOURLY)).hasMessageContaining("declared twice");
            assertThatThrownBy(testing(connection)::startSchedules).hasMessageContaining("no schedule is declared");
        }
    }

    private TailraceTesting testing(Connection connection, Schedule... schedules) throws SQLException {
        CommandHandler handler = new CommandHandler() {
            @Override
            public Set<String> names() {
                return Set.of("report");
            }

            @Override
            public Result handle(CommandContext command) {
                seen.add(command.occurrence().orElseThrow());
                return result;
            }
        };
        TailraceTesting testing = TailraceTesting.builder(connection)
                .handlers(Handlers.of(handler))
                .schedules(List.of(schedules))
                .build();
        testing.setClock(START);
        return testing;
    }

    private static Found<Run> drainAt(TailraceTesting testing, int hour) throws SQLException {
        testing.setClock(hour(hour));
        return testing.drain();
    }

    private static Instant hour(int hour) {
        return START.plus(Duration.ofHours(hour));
    }

    private static Connection open(Stack stack) throws SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        Connection connection = stack.connect();
        Schema.migrate(
                connection,
                TableNames.DEFAULT,
                Scope.ALL,
                Ownership.of(new Namespace(stack.namespace()), stack.database()));
        connection.setAutoCommit(false);
        return connection;
    }
}
