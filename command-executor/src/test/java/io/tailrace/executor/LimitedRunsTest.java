package io.tailrace.executor;

import static io.tailrace.executor.limit.TestLimits.perTenant;
import static io.tailrace.executor.limit.TestLimits.rate;
import static io.tailrace.executor.limit.TestLimits.running;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RowContext;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that every way to run a handler keeps the limits. The records lack the tenant, as those of an operator do. */
@RealParts
class LimitedRunsTest {

    private static final String COMMANDS = "SELECT count(*) FROM tailrace.internal_command WHERE ";
    private static final String BINDING = "SELECT count(*) FROM tailrace.list_limits() WHERE binding";

    private final CountDownLatch released = new CountDownLatch(1);
    private final AtomicInteger starts = new AtomicInteger();
    private final Map<String, Integer> runningNow = new ConcurrentHashMap<>();
    private final Map<String, Integer> mostRunning = new ConcurrentHashMap<>();

    @Test
    void twoExecutorsKeepCommonLimitAndThatOfEachTenant(Stack stack) throws Exception {
        try (ExecutorFixture shop =
                ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(Duration.ofMinutes(2)))) {
            TailraceConfig config = shop.config.limiting(
                    List.of(running("all", 2, "partner.*"), perTenant(running("each", 1, "partner.*"))));
            List<MeterRegistry> meters = List.of(new SimpleMeterRegistry(), new SimpleMeterRegistry());
            meters.forEach(each -> shop.executor(
                    config,
                    each,
                    EffectHandlers.handler("partner.write", this::run),
                    ExternalHandler.of("partner.call", Object.class, (_, command) -> run(command)),
                    EffectHandlers.succeeding("free")));
            shop.awaitUntil(() -> meters.stream()
                    .allMatch(each ->
                            each.get("tailrace.executor.partitions").gauge().value() == 2));
            send(shop, "partner.write", 9, null);
            send(shop, "partner.call", 9, null);
            shop.awaitUntil(() -> starts.get() >= 2 && shop.count(BINDING) > 0);
            shop.awaitStatus(shop.sendDue("free", null), "COMPLETED");
            released.countDown();

            // On a slow machine some rows are parked, and this test has no router.
            shop.awaitCount(COMMANDS + "attempts = 0 AND (status = 'COMPLETED' OR not_before IS NOT NULL)", 19);
            assertThat(mostRunning.remove("all")).isEqualTo(2);
            assertThat(mostRunning.values()).containsOnly(1);
        }
    }

    @Test
    void rateCountsFailedBatchedExternalAndSharedRuns(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            released.countDown();
            List<String> names = List.of("fail", "batch", "call", "share");
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            for (String name : names) {
                send(shop, name, 30, name.equals("fail") ? null : name);
            }
            shop.executor(
                    shop.config.limiting(names.stream()
                            .map(name -> rate(name, 21, Duration.ofDays(1), name))
                            .toList()),
                    meters,
                    EffectHandlers.handler("fail", _ -> {
                        starts.incrementAndGet();
                        return Result.failure("declined");
                    }),
                    EffectHandlers.handler("batch", this::run),
                    ExternalHandler.of("call", Object.class, (_, command) -> run(command)),
                    new SharingHandler());

            shop.awaitCount(COMMANDS + "status = 'PENDING' AND not_before IS NULL AND turn = 0", 0);
            shop.awaitUntil(() -> meters.find("tailrace.executor.limited")
                            .tag("action", "parked")
                            .counters()
                            .size()
                    == names.size());
            assertThat(starts).hasValue(21 * names.size());
            assertThat(shop.count(COMMANDS + "attempts > 0")).isEqualTo(21);
            assertThat(meters.find("tailrace.executor.processed")
                            .tag("outcome", "held")
                            .counters())
                    .isEmpty();
            shop.awaitAllCommitted();
        }
    }

    @Test
    void rateCountsRunOnlyWhenItReachesItsHandler(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CommandInterceptor rejectsFirst =
                    (_, next) -> starts.incrementAndGet() == 1 ? Result.rejected("not allowed") : next.proceed();
            shop.executor(
                    shop.config.limiting(List.of(rate("daily", 1, Duration.ofDays(1), "*"))),
                    new SimpleMeterRegistry(),
                    Handlers.builder()
                            .add(rejectsFirst)
                            .add(EffectHandlers.succeeding("ship"))
                            .build());

            shop.awaitStatus(shop.sendDue("ship", null), "DEAD");
            shop.awaitStatus(shop.sendDue("ship", null), "COMPLETED");
            shop.awaitCount("SELECT coalesce(sum(starts), 0) FROM tailrace.limit_spent", 1);
        }
    }

    @Test
    void limitedNameContinuesAfterLostSessionAndStopReturnsPermits(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CommandExecutor executor = shop.executor(
                    shop.config.limiting(List.of(running("one", 1, "*"))),
                    new SimpleMeterRegistry(),
                    EffectHandlers.succeeding("ship"));
            shop.awaitCount("SELECT count(*) FROM tailrace.limit_executor", 1);
            stack.execute(
                    "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'tailrace limits'");
            shop.awaitStatus(shop.sendDue("ship", null), "COMPLETED");
            assertThat(
                            shop.count(
                                    "SELECT count(*) FROM tailrace.limit_executor WHERE generation > 1 AND NOT pg_try_advisory_xact_lock_shared(hashtextextended('tailrace limits ' || executor, 0))"))
                    .isOne();
            executor.close();

            shop.awaitCount("SELECT count(*) FROM tailrace.limit_share", 0);
        }
    }

    @Test
    void keepsItsSessionWhileStalledCommitHasTheLock(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection stalled = stack.connect()) {
            Sql.run(stalled, "SELECT pg_advisory_lock(tailrace.lock_key('tailrace', 'permits-commands', 'tailrace'))");
            shop.executor(
                    shop.config.limiting(List.of(running("one", 1, "*"))),
                    new SimpleMeterRegistry(),
                    EffectHandlers.succeeding("ship"));
            String waiting =
                    "SELECT query_start::text FROM pg_stat_activity WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid))";
            Set<String> calls = ConcurrentHashMap.newKeySet();
            shop.awaitUntil(
                    () -> calls.addAll(Sql.list(stalled, waiting, row -> row.getString(1))) && calls.size() > 1);
            Sql.run(stalled, "SELECT pg_advisory_unlock_all()");

            shop.awaitStatus(shop.sendDue("ship", null), "COMPLETED");
            assertThat(shop.count("SELECT generation FROM tailrace.limit_executor"))
                    .isOne();
        }
    }

    @Test
    @Tag("long")
    void limitedNameRunsOnSlowDatabaseAndReadinessNamesTheCause(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute("""
                    CREATE OR REPLACE FUNCTION tailrace.reclaim_permits(p_subscription text, p_caller uuid) RETURNS void
                        LANGUAGE sql AS 'SELECT pg_sleep(1.1)'""");
            CommandExecutor executor = shop.executor(
                    shop.config.limiting(List.of(running("one", 1, "*"))),
                    new SimpleMeterRegistry(),
                    EffectHandlers.succeeding("ship"));

            shop.awaitStatus(shop.sendDue("ship", null), "COMPLETED");
            shop.awaitUntil(() -> executor.health().toString().contains("ms to count runs for the limits"));
            assertThat(executor.health().isReady()).isFalse();
        }
    }

    @Test
    void cancelledRowLeavesItsLaneWithoutPermit(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            UUID woken = shop.insert("ship", "a");
            UUID cancelled = shop.insert("ship", "b");
            stack.execute(
                    "UPDATE tailrace.internal_command SET tenant_id = NULL, turn = 1, place = 1::bigint << 48, not_before = now()",
                    "SELECT tailrace.spend_permits('commands', 'daily/rate', 86400000, 1)",
                    "SELECT tailrace.cancel_command('%s')".formatted(cancelled));
            shop.executor(
                    shop.config.limiting(List.of(rate("daily", 1, Duration.ofDays(1), "*"))),
                    meters,
                    EffectHandlers.succeeding("ship"));
            shop.redeliver(woken, "ship", "a", 1, "1:0");
            shop.awaitMeter(meters, "tailrace.executor.limited", "action", "waited", 1);
            shop.redeliver(cancelled, "ship", "b", 1, "1:0");

            assertThat(shop.repliesTo(cancelled, 1).get(0)).containsEntry("tailrace-kind", "done");
            assertThat(shop.row(woken)).containsEntry("status", "PENDING").containsEntry("attempts", "0");
        }
    }

    private Result run(RowContext command) throws InterruptedException {
        List<String> counted = List.of("all", String.valueOf(command.origin().tenantId()));
        counted.forEach(each -> mostRunning.merge(each, runningNow.merge(each, 1, Integer::sum), Math::max));
        starts.incrementAndGet();
        released.await();
        counted.forEach(each -> runningNow.merge(each, -1, Integer::sum));
        return Result.success();
    }

    /** Sends commands of three tenants, one tenant after the other. */
    private static void send(ExecutorFixture shop, String name, int count, @Nullable String key) throws SQLException {
        String insert = """
                INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, tenant_id)
                SELECT ?, ?, '{}', ntile(3) OVER () FROM generate_series(1, ?) RETURNING id""";
        try (Connection connection = shop.stack.connect()) {
            shop.sendDue(
                    Sql.list(connection, insert, row -> row.getObject(1, UUID.class), name, Sql.text(key), count),
                    name,
                    key);
        }
    }

    private final class SharingHandler implements CommandHandler {

        @Override
        public Set<String> names() {
            return Set.of("share");
        }

        @Override
        public boolean sharesTransaction() {
            return true;
        }

        @Override
        public Result handle(CommandContext command) throws InterruptedException {
            return run(command);
        }
    }
}
