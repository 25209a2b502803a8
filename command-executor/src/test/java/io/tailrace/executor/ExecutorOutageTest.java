package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.consumer.ExecutorConsumer;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.slf4j.LoggerFactory;

/** Tests that the executor recovers from database and broker outages without using attempts or duplicating effects. */
@RealParts
@Tag("long")
class ExecutorOutageTest {

    private static final String COUNT_COMPLETED_WITHOUT_FAILURE =
            "SELECT count(*) FROM tailrace.internal_command WHERE attempts = 0 AND turn = 0"
                    + " AND status = 'COMPLETED'";

    @Test
    void killedBackendUsesNoAttempt(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicInteger runs = new AtomicInteger();
            shop.executor(
                    EffectHandlers.handler("statement", command -> {
                        if (runs.incrementAndGet() == 1) {
                            killBackendOf(stack, command.connection().createStatement());
                            EffectHandlers.write(command, "on a dead connection");
                        }
                        return Result.success();
                    }),
                    EffectHandlers.handler("commit", command -> {
                        if (runs.incrementAndGet() == 2) {
                            killBackendOf(stack, command.connection().createStatement());
                        }
                        return Result.success();
                    }));
            UUID statement = shop.sendDue("statement", "o-1");
            shop.awaitStatus(statement, "COMPLETED");
            assertThat(runs).hasValue(2);
            runs.set(1);
            UUID commit = shop.sendDue("commit", "o-1");
            shop.awaitStatus(commit, "COMPLETED");
            assertThat(shop.count(COUNT_COMPLETED_WITHOUT_FAILURE)).isEqualTo(2);
            assertThat(shop.effects(statement)).isEqualTo(1);
            assertThat(shop.effects(commit)).isEqualTo(1);
            assertThat(runs).hasValue(3);
            assertThat(shop.allReplies()).isEmpty();
        }
    }

    /** Another session fills the lock table. The handler fails first, and then every claim. */
    @Test
    void fullLockTableUsesNoAttempt(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection greedy = stack.connect()) {
            AtomicInteger runs = new AtomicInteger();
            CommandExecutor executor = shop.executor(EffectHandlers.handler("ship", command -> {
                if (runs.incrementAndGet() == 1) {
                    assertThatThrownBy(() -> greedy.createStatement()
                                    .execute("SELECT pg_advisory_lock(7, n) FROM generate_series(1, 1000000) n"))
                            .hasMessageContaining("shared memory");
                    command.connection()
                            .createStatement()
                            .execute("SELECT pg_advisory_xact_lock(8, n) FROM generate_series(1, 1000) n");
                }
                return Result.success();
            }));
            UUID id = shop.sendDue("ship", "o-1");
            // Between failed claims, the health detail may report a missing connection instead.
            shop.awaitUntil(() -> executor.health().state() == Health.State.WAITING
                    && executor.health().detail().contains("shared memory"));
            greedy.close();
            shop.awaitStatus(id, "COMPLETED");
            assertThat(shop.count(COUNT_COMPLETED_WITHOUT_FAILURE)).isEqualTo(1);
            assertThat(runs).hasValue(2);
        }
    }

    /** As with one full tablespace: other statements succeed, so only this row waits. */
    @Test
    void diskFullInOnlyOneHandlerUsesNoAttempt(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CommandExecutor executor = shop.executor(
                    EffectHandlers.handler("report", command -> {
                        command.connection().createStatement().execute("DO $$ BEGIN RAISE disk_full; END $$");
                        return Result.success();
                    }),
                    EffectHandlers.succeeding("ship"));
            UUID report = shop.sendDue("report", "o-1");
            UUID other = shop.sendDue("ship", "o-2");
            assertThat(shop.repliesTo(report, 1).get(0)).containsEntry("tailrace-attempt", "0");
            shop.awaitStatus(other, "COMPLETED");
            shop.awaitUntil(() -> executor.health().isReady());
        }
    }

    @Test
    void waitsForReadOnlyDatabaseAndReplacesConnections(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CommandExecutor executor = shop.executor(EffectHandlers.succeeding("ship"));
            shop.awaitStatus(shop.sendDue("ship", "o-1"), "COMPLETED");
            UUID id = shop.insert("ship", "o-1");
            stack.execute(
                    "ALTER DATABASE " + stack.database() + " SET default_transaction_read_only = on",
                    "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity"
                            + " WHERE application_name = 'tailrace-executor' AND datname = current_database()");
            shop.sendDue(id, "ship", "o-1", 0);
            shop.awaitUntil(() -> executor.health().state() == Health.State.WAITING
                    && executor.health().detail().contains("read-only"));
            // Only new sessions become writable again.
            stack.execute(
                    "SET default_transaction_read_only = off",
                    "ALTER DATABASE " + stack.database() + " RESET default_transaction_read_only");
            shop.awaitStatus(id, "COMPLETED");
            shop.awaitUntil(() -> executor.health().isReady());
            assertThat(shop.count(COUNT_COMPLETED_WITHOUT_FAILURE)).isEqualTo(2);
        }
    }

    @Test
    void logsPidOfTransactionThatBlocksKey(Stack stack) throws Exception {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger("io.tailrace.executor.run");
        log.start();
        logger.addAppender(log);
        try (ExecutorFixture shop =
                        ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(Duration.ofMillis(200)));
                Connection forgotten = stack.connect()) {
            shop.executor(EffectHandlers.succeeding("ship"));
            UUID id = shop.insert("ship", "o-1");
            forgotten.setAutoCommit(false);
            forgotten
                    .createStatement()
                    .execute("SELECT FROM tailrace.internal_command WHERE id = '" + id + "' FOR UPDATE");
            String pid = "pid " + forgotten.unwrap(PGConnection.class).getBackendPID();
            shop.sendDue(id, "ship", "o-1", 0);
            shop.awaitUntil(() -> List.copyOf(log.list).stream()
                    .map(ILoggingEvent::getFormattedMessage)
                    .anyMatch(line -> line.contains(pid) && line.contains(id.toString())));
            forgotten.rollback();
            shop.awaitStatus(id, "COMPLETED");
        } finally {
            logger.detachAppender(log);
        }
    }

    /** SQLSTATE 0A000 is a statement error, but HikariCP treats it as a broken connection. */
    @Test
    void featureNotSupportedUsesAttemptAndReplacesConnection(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack, ExecutorTestConfigs.executor(1))) {
            Set<Integer> backends = ConcurrentHashMap.newKeySet();
            shop.executor(EffectHandlers.handler("ship", command -> {
                try (Statement statement = command.connection().createStatement();
                        var row = statement.executeQuery("SELECT pg_backend_pid()")) {
                    row.next();
                    backends.add(row.getInt(1));
                }
                throw new SQLException("cached plan must not change result type", "0A000");
            }));
            UUID id = shop.sendDue("ship", "o-1");
            assertThat(shop.repliesTo(id, 1).get(0)).containsEntry("tailrace-attempt", "1");
            shop.dispatch(shop.replyRecordsTo(id, 1).get(0));
            assertThat(shop.repliesTo(id, 2).get(1)).containsEntry("tailrace-attempt", "2");
            assertThat(backends).hasSize(2);
        }
    }

    static void killBackendOf(Stack stack, Statement statement) throws Exception {
        try (var row = statement.executeQuery("SELECT pg_backend_pid()")) {
            row.next();
            stack.execute("SELECT pg_terminate_backend(" + row.getInt(1) + ", 5000)");
        }
    }

    @Test
    void databaseRestartKeepsEffectsExactlyOnceAndInOrder(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CountDownLatch half = new CountDownLatch(60);
            CommandExecutor executor = shop.executor(EffectHandlers.handler("ship", _ -> {
                half.countDown();
                return Result.success();
            }));
            List<UUID> ids = new ArrayList<>();
            for (int i = 0; i < 120; i++) {
                ids.add(shop.insert("ship", "k" + i % 7));
            }
            for (int i = 0; i < 120; i++) {
                shop.sendDue(ids.get(i), "ship", "k" + i % 7, 0);
                if (i == 80) {
                    half.await();
                    stack.postgres().stopImmediate();
                }
            }
            shop.awaitUntil(() -> executor.health().state() == Health.State.WAITING);
            stack.postgres().start();
            shop.awaitCount(COUNT_COMPLETED_WITHOUT_FAILURE, 120);
            assertThat(shop.count("SELECT count(*) FROM effect")).isEqualTo(120);
            assertThat(shop.count("SELECT count(DISTINCT command) FROM effect")).isEqualTo(120);
            for (int key = 0; key < 7; key++) {
                List<String> expected = new ArrayList<>();
                for (int i = key; i < 120; i += 7) {
                    expected.add(ids.get(i).toString());
                }
                assertThat(shop.effectsOf("k" + key)).isEqualTo(expected);
            }
            shop.awaitUntil(() -> executor.health().isReady());
            assertThat(shop.allReplies()).isEmpty();
            shop.awaitAllCommitted();
        }
    }

    @Test
    void sendsFailureReplyAfterBrokerOutage(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CountDownLatch inHandler = new CountDownLatch(1);
            CountDownLatch go = new CountDownLatch(1);
            CommandExecutor executor = shop.executor(EffectHandlers.handler("ship", _ -> {
                inHandler.countDown();
                go.await();
                return Result.failure("no");
            }));
            UUID id = shop.sendDue("ship", "o-1");
            UUID blocked = shop.sendDue("ship", "o-1");
            inHandler.await();
            stack.kafka().stop();
            go.countDown();
            shop.awaitUntil(() -> "1".equals(shop.row(blocked).get("turn")));
            shop.awaitUntil(() -> executor.health().state() == Health.State.WAITING);
            stack.kafka().start();
            assertThat(shop.repliesTo(id, 1))
                    .allSatisfy(reply -> assertThat(reply)
                            .containsEntry("tailrace-kind", "failed")
                            .containsEntry("tailrace-turn", "1"));
            assertThat(shop.repliesTo(blocked, 1).get(0)).containsEntry("tailrace-kind", "behind");
            assertThat(shop.row(id)).containsEntry("attempts", "1");
            shop.awaitAllCommitted();
            shop.awaitUntil(() -> executor.health().isReady());
        }
    }

    @Test
    void shutdownFinishesOrRollsBackRowsWithoutUsingAttempts(Stack stack) throws Exception {
        ExecutorConfig config =
                ExecutorTestConfigs.settings(4, Duration.ofSeconds(60), MissingHandler.DEAD, Duration.ofMillis(300));
        try (ExecutorFixture shop = ExecutorFixture.open(stack, config)) {
            CountDownLatch inHandlers = new CountDownLatch(3);
            CountDownLatch never = new CountDownLatch(1);
            CommandExecutor executor = shop.executor(
                    EffectHandlers.handler("finishes", _ -> {
                        inHandlers.countDown();
                        inHandlers.await();
                        return Result.success();
                    }),
                    EffectHandlers.handler("sleeps", _ -> {
                        inHandlers.countDown();
                        never.await();
                        return Result.success();
                    }),
                    EffectHandlers.handler("queries", command -> {
                        inHandlers.countDown();
                        try (Statement statement = command.connection().createStatement()) {
                            statement.execute("SELECT pg_sleep(3600)");
                        }
                        return Result.success();
                    }));
            UUID finishes = shop.sendDue("finishes", "a");
            UUID sleeps = shop.sendDue("sleeps", "b");
            UUID queries = shop.sendDue("queries", "c");
            UUID queued = shop.sendDue("queries", "c");
            inHandlers.await();
            // Two handlers never return, so a close that waited for them would hang.
            executor.close();
            executor.close();
            assertThat(executor.health().state()).isEqualTo(Health.State.STOPPED);
            assertThat(shop.row(finishes)).containsEntry("status", "COMPLETED");
            for (UUID id : List.of(sleeps, queries, queued)) {
                assertThat(shop.row(id))
                        .containsEntry("status", "PENDING")
                        .containsEntry("attempts", "0")
                        .containsEntry("turn", "0");
            }
            // The next executor runs the unfinished rows.
            shop.executor(
                    EffectHandlers.succeeding("sleeps"),
                    EffectHandlers.succeeding("queries"),
                    EffectHandlers.succeeding("finishes"));
            shop.awaitCount(COUNT_COMPLETED_WITHOUT_FAILURE, 4);
            assertThat(shop.count("SELECT count(*) FROM effect")).isEqualTo(4);
        }
    }

    @Test
    void missingHandlerUsesNoAttemptWithWaitPolicy(Stack stack) throws Exception {
        ExecutorConfig config =
                ExecutorTestConfigs.settings(4, Duration.ofSeconds(10), MissingHandler.WAIT, Duration.ofSeconds(1));
        try (ExecutorFixture shop = ExecutorFixture.open(stack, config)) {
            shop.executor();
            UUID id = shop.sendDue("ship", "o-1");
            assertThat(shop.repliesTo(id, 1).get(0))
                    .containsEntry("tailrace-kind", "failed")
                    .containsEntry("tailrace-attempt", "0")
                    .containsEntry("tailrace-error-class", "HandlerMissing");
            assertThat(shop.row(id)).containsEntry("status", "PENDING").containsEntry("attempts", "0");
        }
    }

    @Test
    void detectsExecutorsWithDifferentHandlers(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Admin admin = stack.admin()) {
            PeerDiscovery discovery = new PeerDiscovery(
                    shop.config, Handlers.of(), new ExecutorMetrics(new SimpleMeterRegistry(), "shop", "commands", 1));
            shop.executor(EffectHandlers.succeeding("bill"), EffectHandlers.succeeding("ship"));
            CommandExecutor same = shop.executor(EffectHandlers.succeeding("ship"), EffectHandlers.succeeding("bill"));
            shop.awaitUntil(
                    () -> admin
                                    .describeConsumerGroups(List.of(ExecutorConsumer.commandGroup(shop.config)))
                                    .all()
                                    .get()
                                    .values()
                                    .stream()
                                    .mapToInt(group -> group.members().size())
                                    .sum()
                            == 2);
            assertThat(discovery.describe(admin)).hasSize(1);
            same.close();
            shop.executor(EffectHandlers.succeeding("ship"));
            shop.awaitUntil(() -> discovery.describe(admin).size() == 2);

            assertThat(warningsOfLookingForPeers(shop, admin, Handlers.of(EffectHandlers.succeeding("ship"))))
                    .isEmpty();
            ExternalHandler hook = ExternalHandler.of("unused", String.class, (_, _) -> Result.success());
            assertThat(warningsOfLookingForPeers(
                            shop,
                            admin,
                            Handlers.builder().addWebhook("s*", hook).build()))
                    .singleElement()
                    .asString()
                    .contains("every command that matches s*", "narrow the pattern");
        }
    }

    private static List<String> warningsOfLookingForPeers(ExecutorFixture shop, Admin admin, Handlers handlers) {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger(PeerDiscovery.class);
        log.start();
        logger.addAppender(log);
        try {
            new PeerDiscovery(
                            shop.config,
                            handlers,
                            new ExecutorMetrics(new SimpleMeterRegistry(), "shop", "commands", 1))
                    .describe(admin);
            return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void resumesInterruptedFirstStartButRefusesLostOffset(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            String group = shop.config
                    .namespace()
                    .executorGroup(Topics.COMMANDS, shop.config.source().name());
            String commands = shop.config.topicNames().commands();
            // Simulate a first start that was killed before committing its offsets.
            shop.writeOperation("begun/" + group + "/" + commands, "beginning");
            CommandExecutor first = shop.executor(EffectHandlers.succeeding("ship"));
            UUID handled = shop.sendDue("ship", "o-1");
            shop.awaitStatus(handled, "COMPLETED");
            shop.awaitAllCommitted();
            first.close();
            UUID unread = shop.sendDue("ship", "o-1");
            TopicPartition partition = new TopicPartition(
                    commands, stack.reader().read(commands).get(0).partition());
            try (Admin admin = stack.admin()) {
                admin.deleteConsumerGroupOffsets(group, Set.of(partition)).all().get();
                String refusal = assertThatThrownBy(() -> shop.executor(EffectHandlers.succeeding("ship")))
                        .isInstanceOf(StartRefused.class)
                        .hasMessageContainingAll(group, partition.toString())
                        .actual()
                        .getMessage();

                Matcher advised =
                        Pattern.compile("--reset-offsets --to-offset (\\d+)").matcher(String.valueOf(refusal));
                assertThat(advised.find()).isTrue();
                admin.alterConsumerGroupOffsets(
                                group, Map.of(partition, new OffsetAndMetadata(Long.parseLong(advised.group(1)))))
                        .all()
                        .get();
            }
            shop.executor(EffectHandlers.succeeding("ship"));
            shop.awaitStatus(unread, "COMPLETED");
            assertThat(List.of(shop.effects(handled), shop.effects(unread))).containsOnly(1L);
        }
    }
}
