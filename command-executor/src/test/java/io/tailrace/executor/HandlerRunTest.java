package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;

/** Tests the connection, timeout and context that a command handler receives. */
@RealParts
class HandlerRunTest {

    @Test
    void handlerCannotEndTransaction(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            ConcurrentLinkedQueue<String> refusals = new ConcurrentLinkedQueue<>();
            ConcurrentLinkedQueue<Connection> kept = new ConcurrentLinkedQueue<>();
            shop.executor(
                    EffectHandlers.handler("ends", command -> {
                        Connection connection = command.connection();
                        kept.add(connection);
                        List<SqlCall> attempts = List.of(
                                connection::commit,
                                connection::rollback,
                                connection::close,
                                () -> connection.setAutoCommit(true),
                                () -> connection.abort(Runnable::run),
                                () -> connection.createStatement().execute("/* so */ COMMIT"),
                                () -> connection.prepareStatement("rollback work"),
                                () -> connection.createStatement().execute("SELECT 1; COMMIT"),
                                () -> connection.prepareStatement("SELECT set_config('app.tenant', 'a', false)"),
                                () -> connection.createStatement().execute("SELECT pg_advisory_lock(7)"),
                                () -> connection
                                        .createStatement()
                                        .getConnection()
                                        .commit(),
                                () -> connection.getMetaData().getConnection().commit());
                        for (SqlCall attempt : attempts) {
                            try {
                                attempt.run();
                            } catch (SQLException e) {
                                refusals.add(String.valueOf(e.getMessage()));
                            }
                        }
                        return Result.success();
                    }),
                    EffectHandlers.handler("savepoints", command -> {
                        Savepoint before = command.connection().setSavepoint("mine");
                        EffectHandlers.write(command, "taken back");
                        command.connection().rollback(before);
                        return Result.success();
                    }),
                    EffectHandlers.handler("around", command -> {
                        // Committing on the unwrapped connection loses the claim, which is reported as a failure.
                        command.connection().unwrap(Connection.class).commit();
                        return Result.success();
                    }),
                    EffectHandlers.handler("swallows", command -> {
                        try (Statement statement = command.connection().createStatement()) {
                            statement.execute("SELECT 1/0");
                        } catch (SQLException swallowed) {
                            refusals.add("swallowed");
                        }
                        return Result.success();
                    }));
            UUID ends = shop.sendDue("ends", null);
            UUID savepoints = shop.sendDue("savepoints", null);
            UUID around = shop.sendDue("around", null);
            UUID swallows = shop.sendDue("swallows", null);
            shop.awaitStatus(ends, "COMPLETED");
            shop.awaitStatus(savepoints, "COMPLETED");
            assertThat(shop.effects(ends)).isEqualTo(1);
            assertThat(shop.effects(savepoints)).isEqualTo(1);
            assertThat(refusals.stream().filter(text -> text.contains("is refused")))
                    .hasSize(12);
            assertThat(shop.repliesTo(around, 1).get(0))
                    .containsEntry("tailrace-kind", "failed")
                    .containsEntry("tailrace-error-class", "TransactionGone");
            assertThat(shop.repliesTo(swallows, 1).get(0)).containsEntry("tailrace-kind", "failed");
            assertThat(shop.effects(swallows)).isZero();
            assertThat(kept).allSatisfy(connection -> {
                assertThat(connection).isNotNull();
                org.assertj.core.api.Assertions.assertThatThrownBy(connection::createStatement)
                        .hasMessageContaining("after its handler has returned");
            });
        }
    }

    private interface SqlCall {
        void run() throws SQLException;
    }

    @Test
    void timeoutUsesAttemptAndDoesNotBlockOtherKeys(Stack stack) throws Exception {
        try (ExecutorFixture shop =
                ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(Duration.ofMillis(500)))) {
            CountDownLatch never = new CountDownLatch(1);
            shop.executor(
                    EffectHandlers.handler("sleeps", _ -> {
                        never.await();
                        return Result.success();
                    }),
                    EffectHandlers.handler("queries", command -> {
                        try (Statement statement = command.connection().createStatement()) {
                            statement.execute("SELECT pg_sleep(60)");
                        }
                        return Result.success();
                    }),
                    EffectHandlers.succeeding("quick"));
            UUID sleeps = shop.sendDue("sleeps", "a");
            UUID queries = shop.sendDue("queries", "b");
            UUID quick = shop.sendDue("quick", "c");
            shop.awaitStatus(quick, "COMPLETED");
            assertThat(shop.repliesTo(sleeps, 1).get(0))
                    .containsEntry("tailrace-kind", "failed")
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry("tailrace-error-class", "Timeout");
            assertThat(shop.repliesTo(queries, 1).get(0)).containsEntry("tailrace-error-class", "Timeout");
            assertThat(shop.effects(sleeps) + shop.effects(queries)).isZero();
        }
    }

    @Test
    void originReachesTheHandlerAndTheRowsItInserts(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            ConcurrentLinkedQueue<CommandContext> seen = new ConcurrentLinkedQueue<>();
            ConcurrentLinkedQueue<String> logged = new ConcurrentLinkedQueue<>();
            shop.executor(EffectHandlers.handler("ship.v2", command -> {
                seen.add(command);
                logged.add(MDC.get("key"));
                command.outbox()
                        .publish(
                                command.connection(),
                                io.tailrace.client.Event.of("sales.shipped").json("{}"));
                command.commands()
                        .schedule(
                                command.connection(),
                                io.tailrace.client.Command.of("bill").json("{}"));
                return Result.success();
            }));
            UUID id = shop.sendDue("ship.v2", "o\n1");
            shop.awaitStatus(id, "COMPLETED");
            CommandContext command = seen.remove();
            assertThat(command.orderingKey()).contains("o\n1");
            assertThat(logged).containsExactly("o 1");
            assertThat(command.origin().tenantId()).isEqualTo("acme");
            assertThat(command.origin().userRoles()).isEqualTo("clerk,admin");
            assertThat(command.origin().causationId())
                    .as("the causation id stored when the command was scheduled")
                    .isEqualTo("k-1");
            assertThat(command.version()).isEqualTo(2);
            assertThat(command.headers()).containsExactly(Map.entry("channel", "web"));
            assertThat(command.payload().orElseThrow().utf8()).isEqualTo("{\"n\": 1}");
            String sameOrigin =
                    " WHERE tenant_id = 'acme' AND user_id = 'u7' AND user_roles = 'clerk,admin' AND correlation_id = 'c-1'"
                            + " AND causation_id = '" + id + "' AND traceparent LIKE '00-4bf9%'";
            assertThat(shop.count("SELECT count(*) FROM tailrace.outbox" + sameOrigin))
                    .isEqualTo(1);
            assertThat(shop.count("SELECT count(*) FROM tailrace.internal_command" + sameOrigin
                            + " AND command_name = 'bill'"))
                    .isEqualTo(1);
        }
    }

    @Test
    void handlerCanScheduleSuccessorWithSameDedupKey(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(EffectHandlers.handler("tick", command -> {
                command.commands()
                        .schedule(
                                command.connection(),
                                io.tailrace.client.Command.of("tick")
                                        .json("{}")
                                        .dedup("the-tick", io.tailrace.client.OnDuplicate.REJECT),
                                Duration.ofHours(1));
                return Result.success();
            }));
            UUID id = shop.insert("tick", null);
            stack.execute("UPDATE tailrace.internal_command SET dedup_key = 'the-tick' WHERE id = '" + id + "'");
            shop.sendDue(id, "tick", null, 0);
            shop.awaitStatus(id, "COMPLETED");
            assertThat(shop.effects(id)).isEqualTo(1);
            assertThat(
                            shop.count(
                                    "SELECT count(*) FROM tailrace.internal_command WHERE dedup_key = 'the-tick' AND status = 'PENDING'"))
                    .isEqualTo(1);
        }
    }
}
