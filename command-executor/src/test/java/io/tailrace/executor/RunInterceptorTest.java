package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunOutcome;
import io.tailrace.executor.handler.TransactionContext;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;

/** A run interceptor sets up the thread before the transaction begins, and cannot lose or repeat a run. */
@RealParts
class RunInterceptorTest {
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    private final Map<UUID, List<String>> steps = new ConcurrentHashMap<>();

    @Test
    void theTransactionBeginsForTheTenantOfTheRow(Stack stack) throws Exception {
        try (ExecutorFixture fixture = ExecutorFixture.open(stack)) {
            String topic = fixture.createStream();
            fixture.executor(
                    subscribed(fixture),
                    new SimpleMeterRegistry(),
                    handlers().transactions(RunInterceptorTest::begin).build());

            expect(fixture, send(fixture, "work", ""), "began for null", "COMPLETED");
            // The fixture's record names no tenant, so the prediction is wrong.
            expect(fixture, send(fixture, "work", "north"), "SKIPPED", "began for north", "COMPLETED");
            expect(fixture, send(fixture, "call", "south"), "called for south", "COMPLETED");

            UUID event = UUID.randomUUID();
            fixture.sendEvent(topic, event, "shop.sold", "a", Map.of(HeaderName.CE_TENANTID, "west"));
            expect(fixture, event, "began for west", "COMPLETED");

            UUID retried = send(fixture, "flaky", "east");
            fixture.dispatch(fixture.replyRecordsTo(retried, 1).get(0));
            expect(fixture, retried, "SKIPPED", "FAILED Failure: declined", "began for east", "COMPLETED");
        }
    }

    @Test
    void aBrokenTenantFailsItsRowButAnExhaustedPoolUsesNoAttempt(Stack stack) throws Exception {
        AtomicInteger timeouts = new AtomicInteger(2);
        Transactions manager = pool -> {
            if ("unknown".equals(TENANT.get())) {
                throw new SQLException("no such tenant");
            }
            if ("crowded".equals(TENANT.get()) && timeouts.getAndDecrement() > 0) {
                throw new SQLTransientConnectionException("no connection is available");
            }
            Transactions.Transaction transaction = begin(pool);
            return "elsewhere".equals(TENANT.get()) ? withoutRows(transaction) : transaction;
        };
        try (ExecutorFixture fixture = ExecutorFixture.open(stack)) {
            fixture.executor(
                    subscribed(fixture),
                    new SimpleMeterRegistry(),
                    handlers().transactions(manager).build());

            expectFailure(fixture, send(fixture, "work", "unknown"), "no such tenant");
            expectFailure(fixture, send(fixture, "work", "elsewhere"), "does not see its own row");
            assertThat(fixture.awaitStatus(send(fixture, "work", "crowded"), "COMPLETED"))
                    .containsEntry("attempts", "0");
            assertThat(timeouts).hasNegativeValue();
        }
    }

    @Test
    void aPoolsErrorWithoutSqlStateUsesNoAttempt(Stack stack) throws Exception {
        HikariDataSource closed = new HikariDataSource();
        closed.close();
        AtomicInteger begins = new AtomicInteger();
        Transactions manager = pool -> begin(begins.getAndIncrement() == 0 ? closed : pool);
        try (ExecutorFixture fixture = ExecutorFixture.open(stack)) {
            fixture.executor(
                    subscribed(fixture),
                    new SimpleMeterRegistry(),
                    handlers().transactions(manager).build());

            UUID id = send(fixture, "work", "");
            fixture.awaitUntil(() -> !stepsOf(id).isEmpty());
            assertThat(stepsOf(id).get(0)).isEqualTo("POSTPONED");
            assertThat(fixture.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFaultyInterceptorNeitherLosesNorRepeatsARun(boolean managed, Stack stack) throws Exception {
        Handlers.Builder handlers = handlers().aroundRuns((run, next) -> {
            switch (String.valueOf(run.origin().tenantId())) {
                case "throws" -> throw new IllegalStateException("refused");
                case "returns" -> {}
                default -> {
                    next.proceed();
                    next.proceed();
                }
            }
        });
        if (managed) {
            handlers.transactions(RunInterceptorTest::begin);
        }
        try (ExecutorFixture fixture = ExecutorFixture.open(stack)) {
            fixture.executor(subscribed(fixture), new SimpleMeterRegistry(), handlers.build());
            for (String name : List.of("work", "call")) {
                expectFailure(fixture, send(fixture, name, "throws"), "refused");
                expectFailure(fixture, send(fixture, name, "returns"), "without calling next.proceed()");
                UUID twice = send(fixture, name, "");
                expect(fixture, twice, name.equals("work") ? "began for null" : "called for null", "COMPLETED");
                assertThat(fixture.awaitStatus(twice, "COMPLETED")).containsEntry("attempts", "0");
            }
        }
    }

    @Test
    void theFastPathBeginsItsTransactionForTheTenantToo(Stack stack) throws Exception {
        try (ExecutorFixture fixture = ExecutorFixture.open(stack);
                HikariDataSource pool = new HikariDataSource();
                FastPath fast = new FastPath(
                        subscribed(fixture),
                        "billing",
                        handlers().transactions(RunInterceptorTest::begin).build(),
                        new SimpleMeterRegistry(),
                        Clock.systemUTC())) {
            pool.setJdbcUrl(stack.jdbcUrl());
            pool.setMaximumPoolSize(1);
            UUID id = UUID.randomUUID();
            stack.execute(
                    "INSERT INTO tailrace.outbox (id, event_name, payload, tenant_id) VALUES ('%s', 'shop.sold', '{}', 'north')"
                            .formatted(id));

            assertThat(fast.dispatch(pool, List.of(id)).get(0).outcome()).isEqualTo(FastPath.Outcome.HANDLED);
            assertThat(fast.dispatch(pool, List.of(id)).get(0).outcome()).isEqualTo(FastPath.Outcome.DUPLICATE);
            expect(fixture, id, "began for north", "COMPLETED", "SKIPPED");
        }
    }

    private Handlers.Builder handlers() {
        return Handlers.builder()
                .add(CommandHandler.of("work", Object.class, (_, command) -> work(command)))
                .add(CommandHandler.of(
                        "flaky",
                        Object.class,
                        (_, command) -> command.attempt() == 1 ? Result.failure("declined") : work(command)))
                .add(EventHandler.of("billing", "shop.*", Object.class, (_, event) -> work(event)))
                .add(ExternalHandler.of("call", Object.class, (_, command) -> {
                    stepsOf(command.id()).add("called for " + TENANT.get());
                    return Result.success();
                }))
                .aroundRuns((run, next) -> {
                    Optional.ofNullable(run.origin().tenantId()).ifPresent(TENANT::set);
                    MDC.put("set-by-interceptor", run.name());
                    RunOutcome outcome = next.proceed();
                    TENANT.remove();
                    stepsOf(run.id())
                            .add(outcome.status()
                                    + outcome.error().map(error -> " " + error).orElse(""));
                });
    }

    private Result work(TransactionContext row) throws SQLException {
        assertThat(MDC.get("set-by-interceptor")).isEqualTo(row.name());
        stepsOf(row.id())
                .add(Sql.one(
                        row.connection(),
                        "SELECT current_setting('shop.tenant', true)",
                        found -> "began for " + found.getString(1)));
        return Result.success();
    }

    private List<String> stepsOf(UUID id) {
        return steps.computeIfAbsent(id, _ -> new CopyOnWriteArrayList<>());
    }

    private void expect(ExecutorFixture fixture, UUID id, String... expected) {
        fixture.awaitUntil(() -> stepsOf(id).contains("COMPLETED"));
        assertThat(stepsOf(id)).containsExactly(expected);
    }

    private void expectFailure(ExecutorFixture fixture, UUID id, String error) throws SQLException {
        fixture.repliesTo(id, 1);
        assertThat(fixture.row(id)).containsEntry("attempts", "1");
        assertThat(fixture.row(id).get("last_error")).contains(error);
        fixture.awaitUntil(() -> stepsOf(id).stream().anyMatch(step -> step.startsWith("FAILED")));
        assertThat(stepsOf(id)).noneMatch(step -> step.startsWith("began") || step.startsWith("called"));
    }

    private static UUID send(ExecutorFixture fixture, String name, String tenant) throws SQLException {
        UUID id = UUID.randomUUID();
        fixture.stack.execute(
                "INSERT INTO tailrace.internal_command (id, command_name, payload, tenant_id) VALUES ('%s', '%s', '{}', nullif('%s', ''))"
                        .formatted(id, name, tenant));
        fixture.sendDue(id, name, null, 0);
        return id;
    }

    private static TailraceConfig subscribed(ExecutorFixture fixture) {
        return fixture.config.subscribing(List.of(new SubscriptionConfig("billing", List.of("shop.*"))));
    }

    /** Reads the tenant once, at the beginning, as an ORM does. */
    static Transactions.Transaction begin(DataSource pool) throws SQLException {
        Connection connection = pool.getConnection();
        connection.setAutoCommit(false);
        Sql.run(connection, "SET LOCAL shop.tenant = '" + TENANT.get() + "'");
        return new JdbcTransaction(connection);
    }

    /** Makes the transaction look like one in another database with the same schema. */
    private static Transactions.Transaction withoutRows(Transactions.Transaction transaction) throws SQLException {
        Sql.run(transaction.connection(), "DELETE FROM tailrace.internal_command WHERE tenant_id = 'elsewhere'");
        Sql.run(transaction.connection(), "DELETE FROM tailrace.deleted_command");
        return transaction;
    }

    private record JdbcTransaction(Connection connection) implements Transactions.Transaction {
        @Override
        public void flush() {}

        @Override
        public void commit() throws SQLException {
            connection.commit();
        }

        @Override
        public void close() throws SQLException {
            connection.close();
        }
    }
}
