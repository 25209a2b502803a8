package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunningCommand;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;

/** Tests that external handlers run at least once, on one worker at a time, and recover from hangs and crashes. */
@RealParts
class ExternalHandlerTest {

    /** Time for a child JVM to start and join its group. */
    private static final Duration CHILD_START_TIMEOUT = Duration.ofMinutes(2);

    private interface Body {
        Result run(ExternalContext command) throws Exception;
    }

    @Test
    void renewedLeaseKeepsOtherWorkersOut(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, lease(Duration.ofSeconds(2)))) {
            AtomicInteger active = new AtomicInteger();
            List<Integer> concurrency = new CopyOnWriteArrayList<>();
            CountDownLatch done = new CountDownLatch(1);
            ExternalHandler slow = external("call", command -> {
                concurrency.add(active.incrementAndGet());
                try {
                    assertThat(MDC.get("rowId")).isEqualTo(command.id().toString());
                    assertThat(RunningCommand.current().map(CommandContext::id)).contains(command.id());
                    assertThat(command.origin().userId()).isEqualTo("u7");
                    done.await();
                } finally {
                    active.decrementAndGet();
                }
                return Result.success();
            });
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(shop.config, meters, slow);
            UUID id = shop.insert("call", null);
            shop.sendDue(id, "call", null, 0);
            shop.awaitUntil(() -> concurrency.size() == 1);
            // No transaction stays open while the handler runs. Each renewal of the lease opens a short one.
            shop.awaitCount("SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'", 0);
            // Duplicate records, direct and redelivered, reach other workers of both executors.
            shop.executor(shop.config, meters, slow);
            shop.sendDue(id, "call", null, 0);
            shop.redeliver(id, "call", null, 0, "1:0");
            shop.awaitMeter(meters, "tailrace.executor.backoffs", "why", "busy", 2);
            String first = shop.row(id).get("claimed_until");
            // Wait for at least three renewals, well past the initial lease.
            shop.awaitCount(
                    "SELECT count(*) FROM tailrace.internal_command WHERE claimed_until > '" + first
                            + "'::timestamptz + interval '2 seconds'",
                    1);
            assertThat(queryText(shop, "SELECT tailrace.cancel_command('" + id + "')"))
                    .isEqualTo("RUNNING");
            assertThat(queryText(shop, "SELECT tailrace.run_command_now('" + id + "')"))
                    .isEqualTo("RUNNING");
            done.countDown();
            assertThat(shop.awaitStatus(id, "COMPLETED"))
                    .containsEntry("attempts", "0")
                    .containsEntry("turn", "0")
                    .containsEntry("claim_token", null)
                    .containsEntry("claimed_until", null);
            assertThat(shop.repliesTo(id, 1).get(0)).containsEntry("tailrace-kind", "done");
            assertThat(concurrency).containsExactly(1);
            shop.awaitAllCommitted();
        }
    }

    @Test
    void manyWorkersKeepTheirLeasesOnFewConnections(Stack stack) throws Exception {
        int workers = 256;
        try (ExecutorFixture shop =
                ExecutorFixture.open(stack, ExecutorTestConfigs.withExternalWorkers(workers, Duration.ofSeconds(9)))) {
            AtomicInteger runs = new AtomicInteger();
            CountDownLatch done = new CountDownLatch(1);
            List<UUID> ids = new ArrayList<>();
            try (Connection connection = stack.connect()) {
                for (int i = 0; i < workers + 10; i++) {
                    ids.add(ExecutorFixture.insert(connection, "call", null));
                }
            }
            shop.executor(external("call", Optional.of(Duration.ofHours(1)), _ -> {
                runs.incrementAndGet();
                done.await();
                return Result.success();
            }));
            shop.sendDue(ids, "call", null);
            shop.awaitUntil(() -> runs.get() >= workers);

            String latest = queryText(shop, "SELECT max(claimed_until) FROM tailrace.internal_command");
            shop.awaitCount(
                    "SELECT least(count(*), %d) FROM tailrace.internal_command WHERE claimed_until > '%s'::timestamptz + '6 s'"
                            .formatted(workers, latest),
                    workers);
            assertThat(shop.count("SELECT count(*) FROM pg_stat_activity WHERE datname = current_database()"))
                    .isLessThan(16);
            done.countDown();

            shop.awaitCount("SELECT count(*) FROM tailrace.internal_command WHERE status = 'COMPLETED'", ids.size());
            assertThat(runs).hasValue(ids.size());
        }
    }

    @Test
    void runningCallBlocksLaterRowsOfSameKey(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, lease(Duration.ofSeconds(30)))) {
            CountDownLatch running = new CountDownLatch(1);
            CountDownLatch done = new CountDownLatch(1);
            shop.executor(
                    external("call", _ -> {
                        running.countDown();
                        done.await();
                        return Result.success();
                    }),
                    EffectHandlers.succeeding("ship"));
            UUID head = shop.sendDue("call", "k");
            UUID queued = shop.sendDue("ship", "k");
            running.await();
            UUID dispatched = shop.insert("ship", "k");
            shop.redeliver(dispatched, "ship", "k", 0, "1:90");
            assertThat(shop.repliesTo(dispatched, 1).get(0))
                    .containsEntry("tailrace-kind", "behind")
                    .containsEntry("tailrace-behind", head.toString());
            UUID other = shop.sendDue("ship", "another");
            shop.awaitStatus(other, "COMPLETED");
            assertThat(shop.effectsOf("k")).isEmpty();
            done.countDown();
            shop.awaitStatus(queued, "COMPLETED");
            assertThat(shop.row(head)).containsEntry("status", "COMPLETED");
        }
    }

    @Test
    void failureUsesAttemptButUnavailabilityDoesNot(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, lease(Duration.ofSeconds(30)))) {
            AtomicInteger runs = new AtomicInteger();
            shop.executor(
                    external("fails", _ -> {
                        throw new IllegalStateException("mailbox full");
                    }),
                    external(
                            "snoozes",
                            _ -> runs.incrementAndGet() == 1
                                    ? Result.unavailable("mail", Duration.ZERO)
                                    : Result.success()),
                    external("rejects", _ -> Result.rejected("no such address")),
                    external("hangs", Optional.of(Duration.ofMillis(200)), _ -> {
                        new CountDownLatch(1).await();
                        return Result.success();
                    }));
            UUID fails = shop.sendDue("fails", "a");
            UUID snoozes = shop.sendDue("snoozes", "b");
            UUID rejects = shop.sendDue("rejects", "c");
            UUID hangs = shop.sendDue("hangs", "d");
            assertThat(shop.repliesTo(fails, 1).get(0))
                    .containsEntry("tailrace-kind", "failed")
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry("tailrace-error-message", "mailbox full");
            assertThat(shop.row(fails)).containsEntry("turn", "1").containsEntry("claim_token", null);
            assertThat(shop.repliesTo(rejects, 1).get(0))
                    .containsEntry("tailrace-kind", "dead")
                    .containsEntry("tailrace-reason", "rejected");
            assertThat(shop.repliesTo(hangs, 1).get(0))
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry("tailrace-error-class", "Timeout");
            assertThat(shop.repliesTo(snoozes, 1).get(0)).containsEntry("tailrace-attempt", "0");
            shop.dispatch(shop.replyRecordsTo(snoozes, 1).get(0));
            assertThat(shop.awaitStatus(snoozes, "COMPLETED")).containsEntry("attempts", "0");
        }
    }

    /** Otherwise the handler would go on beside the run of the worker that has the row now. */
    @Test
    @Tag("long")
    void handlerIsInterruptedAndStampsNothingWhenAnotherWorkerHasItsLease(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, lease(Duration.ofSeconds(5)))) {
            AtomicInteger runs = new AtomicInteger();
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(shop.config, meters, external("call", Optional.of(Duration.ofHours(1)), _ -> {
                runs.incrementAndGet();
                new CountDownLatch(1).await();
                return Result.success();
            }));
            UUID id = shop.sendDue("call", "k");
            shop.awaitUntil(() -> runs.get() == 1);

            String otherToken = new UUID(1, 1).toString();
            stack.execute("UPDATE tailrace.internal_command SET claimed_until = now() + '1 hour', claim_token = '"
                    + otherToken + "'");

            shop.awaitMeter(meters, "tailrace.executor.backoffs", "why", "busy", 1);
            assertThat(shop.row(id))
                    .containsEntry("status", "PENDING")
                    .containsEntry("attempts", "0")
                    .containsEntry("claim_token", otherToken);
            assertThat(runs).hasValue(1);
        }
    }

    @Test
    @Tag("long")
    void handlerThatIgnoresTimeoutLosesLease(Stack stack) throws Exception {
        ExecutorConfig config =
                ExecutorTestConfigs.withTimeout(Duration.ofMillis(200)).with(Duration.ofSeconds(2), Map.of());
        try (ExecutorFixture shop = ExecutorFixture.open(stack, config)) {
            CountDownLatch unblock = new CountDownLatch(1);
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            CommandHandler inTransaction = EffectHandlers.handler("stubborn", _ -> {
                awaitUninterruptibly(unblock);
                return Result.success();
            });
            CommandExecutor executor = shop.executor(
                    shop.config, meters, inTransaction, external("deaf", Optional.of(Duration.ofMillis(200)), _ -> {
                        // Like a blocking socket read.
                        awaitUninterruptibly(unblock);
                        return Result.success();
                    }));
            UUID id = shop.sendDue("deaf", null);
            UUID stubborn = shop.sendDue("stubborn", null);
            shop.awaitUntil(() -> stuckHandlers(meters) == 2);
            Health health = executor.health();
            assertThat(health.state()).isEqualTo(Health.State.WAITING);
            assertThat(health.detail())
                    .containsPattern("rowId=(" + id + " name=deaf|" + stubborn + " name=stubborn), and 1 more");
            shop.awaitCount(
                    "SELECT count(*) FROM tailrace.internal_command WHERE claimed_until < clock_timestamp()", 1);
            shop.redeliver(id, "deaf", null, 0, "1:0");
            assertThat(shop.repliesTo(id, 1).get(0))
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry("tailrace-error-class", "ClaimExpired");
            unblock.countDown();
            shop.awaitMeter(meters, "tailrace.executor.backoffs", "why", "fenced", 1);
            assertThat(shop.row(id)).containsEntry("status", "PENDING").containsEntry("attempts", "1");
            assertThat(shop.repliesTo(stubborn, 1).get(0))
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry("tailrace-error-class", "Timeout");
            shop.awaitUntil(() -> executor.health().isReady() && stuckHandlers(meters) == 0);
            shop.awaitAllCommitted();
        }
    }

    private static int stuckHandlers(SimpleMeterRegistry meters) {
        return (int) meters.get("tailrace.executor.stuck.handlers").gauge().value();
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        while (latch.getCount() > 0) {
            try {
                latch.await();
            } catch (InterruptedException _) {
                // Ignored on purpose.
            }
        }
    }

    @Test
    void shutdownReleasesLeaseWithoutUsingAttempt(Stack stack) throws Exception {
        ExecutorConfig config = ExecutorTestConfigs.settings(
                        4, Duration.ofSeconds(60), MissingHandler.DEAD, Duration.ofMillis(300))
                .with(Duration.ofMinutes(5), Map.of());
        try (ExecutorFixture shop = ExecutorFixture.open(stack, config)) {
            CountDownLatch running = new CountDownLatch(1);
            CommandExecutor executor = shop.executor(external("call", _ -> {
                running.countDown();
                new CountDownLatch(1).await();
                return Result.success();
            }));
            UUID id = shop.sendDue("call", "k");
            running.await();
            executor.close();
            assertThat(shop.row(id))
                    .containsEntry("status", "PENDING")
                    .containsEntry("attempts", "0")
                    .containsEntry("turn", "0")
                    .containsEntry("claim_token", null);
            // The call may have had its effect, which a trace must tell after a cancellation.
            assertThat(shop.count("SELECT unavailable FROM tailrace.run_log")).isOne();
            shop.executor(external("call", _ -> Result.success()));
            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
        }
    }

    /** The owner knows that the handler has not started, so it need not wait for the five-minute lease to expire. */
    @Test
    @Tag("long")
    void releasesLeaseWhenCommitResponseIsLost(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, lease(Duration.ofMinutes(5)));
                TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            DatabaseFaults.delayCommits(stack, "NEW.claim_token IS NOT NULL");
            AtomicInteger runs = new AtomicInteger();
            shop.executor(DatabaseFaults.proxiedConfig(proxy, shop), new SimpleMeterRegistry(), external("call", _ -> {
                runs.incrementAndGet();
                return Result.success();
            }));
            UUID id = shop.sendDue("call", "k");
            shop.awaitCount(DatabaseFaults.COUNT_DELAYED_COMMITS, 1);
            proxy.abandonAll();
            assertThat(shop.awaitStatus(id, "COMPLETED"))
                    .containsEntry("attempts", "0")
                    .containsEntry("turn", "0");
            assertThat(runs).hasValue(1);
            assertThat(shop.allReplies()).isEmpty();
        }
    }

    @Test
    @Tag("long")
    void takeoverFromKilledWorkerUsesOneAttempt(Stack stack) throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        try (ExecutorFixture shop = ExecutorFixture.open(stack, lease(Duration.ofSeconds(3)));
                StubHttpServer dependency =
                        new StubHttpServer(number -> number == 1 ? _ -> never.await() : StubHttpServer.status(200))) {
            UUID id;
            UUID next;
            try (ChildJvm child = child(shop, dependency)) {
                id = shop.sendDue("call", "k");
                next = shop.sendDue("call", "k");
                child.awaitLine("calls", CHILD_START_TIMEOUT);
                shop.awaitUntil(() -> dependency.requests.size() == 1);
                child.kill();
            }
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(shop.config, meters, ChildExternalExecutor.httpHandler(dependency.url()));
            // The outcome of the first call is unknown, so an attempt is counted before the next call.
            assertThat(shop.repliesTo(id, 1).get(0))
                    .containsEntry("tailrace-kind", "failed")
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry("tailrace-turn", "1")
                    .containsEntry("tailrace-error-class", "ClaimExpired");
            assertThat(dependency.requests).hasSize(1);
            assertThat(shop.row(id)).containsEntry("claim_token", null).containsEntry("status", "PENDING");
            assertThat(shop.repliesTo(next, 1).get(0)).containsEntry("tailrace-kind", "behind");
            shop.dispatch(shop.replyRecordsTo(id, 1).get(0));
            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "1");
            assertThat(dependency.requests)
                    .extracting(StubHttpServer.Request::idempotencyKey)
                    .containsExactly(id.toString(), id.toString());
            never.countDown();
        }
    }

    @Test
    @Tag("long")
    void discardsResultOfSuspendedWorkerAfterLeaseExpires(Stack stack) throws Exception {
        CountDownLatch first = new CountDownLatch(1);
        CountDownLatch second = new CountDownLatch(1);
        try (ExecutorFixture shop = ExecutorFixture.open(stack, lease(Duration.ofSeconds(2)));
                StubHttpServer dependency = new StubHttpServer(number -> exchange -> {
                    (number == 1 ? first : second).await();
                    exchange.sendResponseHeaders(200, -1);
                });
                ChildJvm child = child(shop, dependency)) {
            UUID id = shop.sendDue("call", "k");
            child.awaitLine("calls", CHILD_START_TIMEOUT);
            shop.awaitUntil(() -> dependency.requests.size() == 1);
            child.pause();
            shop.executor(ChildExternalExecutor.httpHandler(dependency.url()));
            assertThat(shop.repliesTo(id, 1).get(0)).containsEntry("tailrace-error-class", "ClaimExpired");
            shop.dispatch(shop.replyRecordsTo(id, 1).get(0));
            shop.awaitUntil(() -> dependency.requests.size() == 2);
            // The first call succeeds while another worker holds the lease.
            first.countDown();
            child.resume();
            child.awaitLine("fenced", ExecutorFixture.TIMEOUT);
            assertThat(shop.row(id))
                    .containsEntry("status", "PENDING")
                    .containsEntry("attempts", "1")
                    .containsEntry("turn", "1");
            second.countDown();
            assertThat(shop.awaitStatus(id, "COMPLETED"))
                    .containsEntry("attempts", "1")
                    .containsEntry("turn", "1");
            assertThat(dependency.requests).hasSize(2);
        }
    }

    private static ChildJvm child(ExecutorFixture shop, StubHttpServer dependency) {
        return ChildJvm.of(ChildExternalExecutor.class)
                .arguments(
                        shop.stack.namespace(),
                        Integer.toString(shop.stack.postgres().port()),
                        shop.stack.database(),
                        shop.stack.bootstrapServers(),
                        Long.toString(shop.config.executor().externalLease().toMillis()),
                        dependency.url())
                .start();
    }

    private static ExecutorConfig lease(Duration lease) {
        return ExecutorTestConfigs.executor(4).with(lease, Map.of());
    }

    private static ExternalHandler external(String name, Body body) {
        return external(name, Optional.empty(), body);
    }

    private static ExternalHandler external(String name, Optional<Duration> timeout, Body body) {
        return new ExternalHandler() {
            @Override
            public Optional<Duration> timeout() {
                return timeout;
            }

            @Override
            public Set<String> names() {
                return Set.of(name);
            }

            @Override
            public Result call(ExternalContext command) throws Exception {
                return body.run(command);
            }
        };
    }

    private static String queryText(ExecutorFixture shop, String sql) throws SQLException {
        try (Connection connection = shop.stack.connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            row.next();
            return row.getString(1);
        }
    }
}
