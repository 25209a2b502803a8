package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.FastPath;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RowContext;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that commands and events that a limit has parked come back through the engine and the router. */
@RealParts
@Tag("long")
class ParkedRowsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int KEYS = 8;
    private static final String ROWS =
            "SELECT count(*) FROM (SELECT hold, status, attempts FROM tailrace.internal_command"
                    + " UNION ALL SELECT hold, status, attempts FROM tailrace.delivery) r WHERE ";

    private final CountDownLatch released = new CountDownLatch(1);
    private final Map<String, List<Integer>> runs = new ConcurrentHashMap<>();

    @Test
    void parkedRowsRunOnceInOrderWithoutUsingAttempts(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        Handlers handlers = Handlers.builder()
                .add(CommandHandler.of("shop.call", Integer.class, this::run))
                .add(EventHandler.of("billing", "shop.paid", Integer.class, this::run))
                .build();
        try (TestPipeline pipeline = TestPipeline.migrated(
                        stack,
                        settings -> settings.subscription("billing", "shop.paid")
                                .route("shop.*")
                                .with("executor.handler-timeout", "3m")
                                .section(
                                        "limits.calls",
                                        Map.of("commands", List.of("shop.*"), "max-running", 1, "per", "tenant"))
                                .section(
                                        "limits.bills",
                                        Map.of("subscription", "billing", "max-running", 1, "rate", "10/s")));
                CommandExecutor executor =
                        new CommandExecutor(pipeline.config(), handlers, new SimpleMeterRegistry(), Clock.systemUTC());
                FastPath fast = new FastPath(
                        pipeline.config(), "billing", handlers, new SimpleMeterRegistry(), Clock.systemUTC())) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            executor.start();
            String insert = "INSERT INTO tailrace.%s, ordering_key, payload, tenant_id) SELECT '%s', k, to_json(n), 'a'"
                    + " FROM generate_series(1, 3) n, generate_series(1, %d) k ORDER BY n";
            stack.execute(
                    insert.formatted("internal_command (command_name", "shop.call", KEYS),
                    insert.formatted("outbox (event_name", "shop.paid", KEYS));
            // One key runs, and two are woken to be ready.
            for (String hold : List.of("limit calls shop.call a", "limit bills shop.paid a")) {
                await(hold).atMost(TIMEOUT).until(() -> app.queryLong(ROWS + "hold = '" + hold + "'") == KEYS - 3);
            }
            released.countDown();

            await().atMost(TIMEOUT)
                    .until(() -> app.queryLong(ROWS + "status = 'COMPLETED' AND attempts = 0") == 2L * 3 * KEYS);
            assertThat(runs)
                    .hasSize(2 * KEYS)
                    .allSatisfy((_, numbers) -> assertThat(numbers).containsExactly(1, 2, 3));

            pipeline.stop(PipelineStage.ENGINE);
            DataSource database = Sessions.of(pipeline.config().source(), SessionPurpose.WORKER)
                    .dataSource();
            assertThat(fast.dispatch(database, List.of(app.insertEvent("shop.paid", null, 1))))
                    .map(FastPath.Dispatched::outcome)
                    .containsExactly(FastPath.Outcome.WAITING);
        }
    }

    private Result run(Integer number, RowContext row) throws InterruptedException {
        runs.computeIfAbsent(row.name() + row.orderingKey().orElse(""), _ -> new CopyOnWriteArrayList<>())
                .add(number);
        released.await();
        return Result.success();
    }
}
