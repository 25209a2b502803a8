package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands that share a transaction still take effect once, in order and never early. */
@RealParts
class SharedTransactionTest {

    private static final String TRANSACTIONS = "SELECT count(DISTINCT note) FROM effect WHERE note <> ''";

    private final CountDownLatch blocking = new CountDownLatch(1);
    private final CountDownLatch queued = new CountDownLatch(1);
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final Map<UUID, EffectHandlers.AfterEffect> scripts = new ConcurrentHashMap<>();

    @Test
    void backlogSharesTransactionsAndDuplicateRecordRunsOnce(Stack stack) throws Exception {
        try (ExecutorFixture fixture = blockedExecutor(stack, Handlers.builder())) {
            UUID twice = fixture.sendDue("ship", null);
            fixture.sendDue(twice, "ship", null, 0);
            List<UUID> first = send(fixture, "a", 10);
            List<UUID> second = send(fixture, "b", 10);
            drain(fixture, 22);

            assertThat(fixture.effects(twice)).isEqualTo(1);
            assertEffects(fixture, "a", first);
            assertEffects(fixture, "b", second);
            assertThat(fixture.count(TRANSACTIONS)).isLessThan(21);
            assertThat(fixture.count("SELECT count(*) FROM tailrace.internal_command WHERE status = 'PENDING'"))
                    .isZero();
        }
    }

    @Test
    void failureUsesOneAttemptAndBlocksOnlyItsKey(Stack stack) throws Exception {
        try (ExecutorFixture fixture = blockedExecutor(stack, Handlers.builder())) {
            List<UUID> healthy = send(fixture, "a", 3);
            List<UUID> failing = send(fixture, "b", 3);
            scripts.put(failing.get(1), _ -> Result.failure("declined"));
            drain(fixture, 6);

            assertEffects(fixture, "a", healthy);
            assertEffects(fixture, "b", failing.subList(0, 1));
            assertThat(fixture.count("SELECT sum(attempts) FROM tailrace.internal_command"))
                    .isEqualTo(1);
        }
    }

    @Test
    void rowsBeforeAFailureShareOneMoreTransaction(Stack stack) throws Exception {
        try (ExecutorFixture fixture = blockedExecutor(stack, Handlers.builder())) {
            List<UUID> ids = send(fixture, "a", 10);
            scripts.put(ids.get(8), _ -> Result.failure("declined"));

            drain(fixture, 10);

            assertEffects(fixture, "a", ids.subList(0, 8));
            assertThat(fixture.count(TRANSACTIONS)).isOne();
        }
    }

    @Test
    void rowThatFailsOnlyWhenItIsRepeatedLetsTheOthersRunAlone(Stack stack) throws Exception {
        try (ExecutorFixture fixture = blockedExecutor(stack, Handlers.builder())) {
            List<UUID> ids = send(fixture, "a", 6);
            AtomicInteger runs = new AtomicInteger();
            scripts.put(ids.get(2), _ -> runs.incrementAndGet() == 2 ? Result.failure("declined") : Result.success());
            scripts.put(ids.get(5), _ -> Result.failure("declined"));

            drain(fixture, 6);

            assertEffects(fixture, "a", ids.subList(0, 5));
            assertThat(runs).hasValue(3);
            assertThat(fixture.count("SELECT sum(attempts) FROM tailrace.internal_command"))
                    .isOne();
        }
    }

    /** Their records state no size, so only the claim can keep its bound. */
    @Test
    void largeCommandsShareOnlyWithinTheBoundOfAClaim(Stack stack) throws Exception {
        try (ExecutorFixture fixture = blockedExecutor(stack, Handlers.builder())) {
            List<UUID> fitting = send(fixture, "a", 5);
            List<UUID> tooLarge = send(fixture, "b", 5);
            stack.execute("""
                    UPDATE tailrace.internal_command
                       SET payload = to_json(repeat('x', CASE ordering_key WHEN 'a' THEN 20000 ELSE 500000 END))
                     WHERE ordering_key IS NOT NULL""");

            drain(fixture, 10);

            assertEffects(fixture, "a", fitting);
            assertEffects(fixture, "b", tooLarge);
            assertThat(fixture.count(TRANSACTIONS)).isEqualTo(1 + tooLarge.size());
        }
    }

    @Test
    void commandThatAnEarlierHandlerReschedulesDoesNotRun(Stack stack) throws Exception {
        try (ExecutorFixture fixture = blockedExecutor(stack, Handlers.builder())) {
            List<UUID> ids = send(fixture, "a", 2);
            scripts.put(ids.get(0), command -> {
                Sql.run(
                        command.connection(),
                        "SELECT tailrace.reschedule_command(?, now() + interval '1 day')",
                        ids.get(1));
                return Result.success();
            });
            drain(fixture, 2);

            assertEffects(fixture, "a", ids.subList(0, 1));
        }
    }

    @Test
    void commandDoesNotOvertakeOneThatCannotBeSharedOrWaits(Stack stack) throws Exception {
        try (ExecutorFixture fixture = blockedExecutor(stack, Handlers.builder())) {
            List<UUID> ids = send(fixture, "a", 3);
            stack.execute("UPDATE tailrace.internal_command SET dedup_key = 'd' WHERE id = '" + ids.get(1) + "'");
            UUID waiting = fixture.insert("ship", "b");
            stack.execute("UPDATE tailrace.internal_command SET place = -1, turn = 1 WHERE id = '" + waiting + "'");
            send(fixture, "b", 2);
            drain(fixture, 5);

            assertEffects(fixture, "a", ids);
            assertEffects(fixture, "b", List.of());
        }
    }

    @Test
    void interceptorThatDoesNotOptInKeepsTransactionsApart(Stack stack) throws Exception {
        CommandInterceptor interceptor = (_, next) -> next.proceed();
        try (ExecutorFixture fixture = blockedExecutor(stack, Handlers.builder().add(interceptor))) {
            send(fixture, "a", 5);
            drain(fixture, 5);

            assertThat(fixture.count(TRANSACTIONS)).isEqualTo(5);
        }
    }

    @Test
    @Tag("long")
    void twoExecutorsSurviveLostConnectionsAndADatabaseCrash(Stack stack) throws Exception {
        try (ExecutorFixture fixture = ExecutorFixture.open(stack);
                Connection connection = stack.connect()) {
            Map<String, List<UUID>> byKey = new HashMap<>();
            for (int n = 0; n < 40; n++) {
                String key = "key-" + n;
                List<UUID> ids = Sql.list(
                        connection,
                        "INSERT INTO tailrace.internal_command (command_name, ordering_key) SELECT 'ship', ? FROM generate_series(1, 100) RETURNING id",
                        row -> row.getObject(1, UUID.class),
                        key);
                byKey.put(key, ids);
                if (n % 10 != 0) {
                    continue;
                }
                boolean crash = n == 20;
                scripts.put(ids.get(2 * n), command -> {
                    scripts.remove(command.id());
                    if (crash) {
                        blocking.countDown();
                    }
                    Sql.run(command.connection(), "SELECT pg_terminate_backend(pg_backend_pid())");
                    return Result.success();
                });
            }
            fixture.executor(new SharingHandler());
            fixture.executor(new SharingHandler());
            byKey.forEach((key, ids) -> fixture.sendDue(ids, "ship", key));
            blocking.await();
            stack.postgres().stopImmediate();
            stack.postgres().start();

            fixture.awaitCount(
                    "SELECT count(*) FROM tailrace.internal_command WHERE status = 'COMPLETED' AND attempts = 0",
                    4_000);
            for (Map.Entry<String, List<UUID>> key : byKey.entrySet()) {
                assertEffects(fixture, key.getKey(), key.getValue());
            }
            assertThat(fixture.count(TRANSACTIONS)).isLessThan(4_000);
        }
    }

    /** Its only worker is busy until {@link #drain}, so that a backlog forms. */
    private ExecutorFixture blockedExecutor(Stack stack, Handlers.Builder handlers) throws Exception {
        ExecutorFixture fixture = ExecutorFixture.open(stack, ExecutorTestConfigs.executor(1));
        handlers.add(new SharingHandler()).add(EffectHandlers.handler("block", _ -> {
            blocking.countDown();
            queued.await();
            return Result.success();
        }));
        fixture.executor(fixture.config, registry, handlers.build());
        fixture.sendDue("block", null);
        blocking.await();
        return fixture;
    }

    private void drain(ExecutorFixture fixture, int records) {
        fixture.awaitUntil(
                () -> registry.get("tailrace.executor.queued").gauge().value() > records);
        queued.countDown();
        fixture.awaitAllCommitted();
    }

    private static List<UUID> send(ExecutorFixture fixture, String key, int count) throws SQLException {
        List<UUID> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ids.add(fixture.sendDue("ship", key));
        }
        return ids;
    }

    private static void assertEffects(ExecutorFixture fixture, String key, List<UUID> ids) throws SQLException {
        assertThat(fixture.effectsOf(key))
                .isEqualTo(ids.stream().map(UUID::toString).toList());
    }

    /** Notes its transaction id in the effect. */
    private final class SharingHandler implements CommandHandler {

        @Override
        public Set<String> names() {
            return Set.of("ship");
        }

        @Override
        public boolean sharesTransaction() {
            return true;
        }

        @Override
        public Result handle(CommandContext command) throws Exception {
            EffectHandlers.write(
                    command, Sql.one(command.connection(), "SELECT pg_current_xact_id()", row -> row.getString(1)));
            return scripts.getOrDefault(command.id(), _ -> Result.success()).run(command);
        }
    }
}
