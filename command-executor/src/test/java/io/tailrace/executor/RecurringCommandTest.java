package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.schedule.Occurrence;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.schedule.DeclaredSchedules;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Tests schedules in a whole executor. */
@RealParts
class RecurringCommandTest {

    private static final Schedule TICK =
            Schedule.every("tick", "tick", Duration.ofSeconds(1)).missed(Schedule.Missed.ALL);

    @Test
    void handlerKnowsEachOccurrence(Stack stack) throws Exception {
        List<Occurrence> seen = new CopyOnWriteArrayList<>();
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection connection = stack.connect()) {
            Schedule foreign = Schedule.cron("foreign", "a", "@daily").source("books");
            shop.executor(
                    shop.config.scheduling(List.of(foreign, TICK.json("[7]").tenantId("t"))),
                    new SimpleMeterRegistry(),
                    EffectHandlers.handler("tick", command -> {
                        command.occurrence().ifPresent(seen::add);
                        return Result.success();
                    }));
            String pending = " FROM tailrace.internal_command WHERE status = 'PENDING'";
            for (int run = 0; run < 2; run++) {
                shop.awaitCount("SELECT count(*)" + pending, 1);
                UUID id = Sql.one(connection, "SELECT id" + pending, row -> row.getObject(1, UUID.class));
                shop.sendDue(id, "tick", null, 0);
                assertThat(shop.awaitStatus(id, "COMPLETED"))
                        .containsEntry("payload", "[7]")
                        .containsEntry("tenant_id", "t");
            }

            Instant first = Instant.ofEpochSecond(
                    shop.count("SELECT extract(epoch FROM min(run_at))::bigint FROM tailrace.internal_command"));
            assertThat(seen)
                    .containsExactly(
                            new Occurrence("tick", first, false), new Occurrence("tick", first.plusSeconds(1), false));
            assertThat(shop.count("SELECT count(*) FROM tailrace.recurring_command"))
                    .isOne();
        }
    }

    @Test
    void refusesToStartWithAScheduleThatCouldNotRun(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            Handlers elsewhere = Handlers.builder().add(TICK.source("books")).build();
            assertThatThrownBy(() -> DeclaredSchedules.requireSources(shop.config, elsewhere))
                    .hasMessageContaining("set source to");

            Handlers handlers = Handlers.builder().add(TICK).build();
            assertThatThrownBy(() ->
                            shop.executor(shop.config.scheduling(List.of(TICK)), new SimpleMeterRegistry(), handlers))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("declared twice");
        }
    }
}
