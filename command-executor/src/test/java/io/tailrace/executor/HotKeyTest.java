package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the queued rows of one key while the database crashes, a row fails, or another session takes the key. */
@RealParts
class HotKeyTest {

    /** Otherwise the WAL writer would hide a commit that does not wait for its flush. */
    @BeforeEach
    void delayWalWriter(Stack stack) throws SQLException {
        stack.execute("ALTER SYSTEM SET wal_writer_delay = '10s'");
        stack.execute("SELECT pg_reload_conf()");
    }

    @AfterEach
    void resetWalWriter(Stack stack) throws SQLException {
        stack.execute("ALTER SYSTEM RESET wal_writer_delay");
        stack.execute("SELECT pg_reload_conf()");
    }

    @Test
    @Tag("ci")
    void rowsRunOnceAndInOrderThroughDatabaseCrash(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CountDownLatch queued = new CountDownLatch(1);
            CountDownLatch half = new CountDownLatch(1);
            CountDownLatch down = new CountDownLatch(1);
            AtomicInteger runs = new AtomicInteger();
            shop.executor(EffectHandlers.handler("ship", _ -> {
                int run = runs.incrementAndGet();
                if (run == 1) {
                    queued.await();
                } else if (run == 12) {
                    half.countDown();
                    down.await();
                }
                return Result.success();
            }));
            List<UUID> ids = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                ids.add(shop.sendDue("ship", "hot"));
            }
            queued.countDown();
            half.await();
            stack.postgres().stopImmediate();
            down.countDown();
            stack.postgres().start();
            shop.awaitCount(
                    "SELECT count(*) FROM tailrace.internal_command WHERE status = 'COMPLETED' AND attempts = 0 AND turn = 0",
                    40);
            assertThat(shop.effectsOf("hot"))
                    .containsExactlyElementsOf(ids.stream().map(UUID::toString).toList());
            shop.awaitAllCommitted();
        }
    }

    @Test
    void rowsReportedAsDoneSurviveDatabaseCrash(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection open = stack.connect()) {
            CountDownLatch queued = new CountDownLatch(1);
            shop.executor(
                    EffectHandlers.handler("first", _ -> {
                        queued.await();
                        return Result.success();
                    }),
                    EffectHandlers.succeeding("ship"));
            shop.redeliver(shop.insert("first", "hot"), "first", "hot", 0, "1:1");
            List<UUID> done = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                UUID id = shop.insert("ship", "hot");
                done.add(id);
                shop.redeliver(id, "ship", "hot", 0, "1:" + (i + 2));
            }
            // This row stays uncommitted, so the key waits there.
            open.setAutoCommit(false);
            UUID uncommitted = ExecutorFixture.insert(open, "ship", "hot");
            shop.redeliver(uncommitted, "ship", "hot", 0, "1:9", xid(open));
            queued.countDown();
            for (UUID id : done) {
                assertThat(shop.repliesTo(id, 1).get(0)).containsEntry("tailrace-kind", RecordKind.DONE.text());
            }
            stack.postgres().stopImmediate();
            stack.postgres().start();
            for (UUID id : done) {
                assertThat(shop.row(id)).containsEntry("status", "COMPLETED");
                assertThat(shop.effects(id)).isEqualTo(1);
            }
            assertThat(shop.repliesTo(uncommitted, 1).get(0)).containsEntry("tailrace-reason", "row-gone");
        }
    }

    @Test
    void failureKeepsEarlierRowsCompletedAndBlocksLaterRows(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CountDownLatch queued = new CountDownLatch(1);
            shop.executor(
                    EffectHandlers.handler("first", _ -> {
                        queued.await();
                        return Result.success();
                    }),
                    EffectHandlers.succeeding("ship"),
                    EffectHandlers.handler("fail", _ -> Result.failure("no")));
            List<UUID> ids = new ArrayList<>();
            String[] names = {"first", "ship", "ship", "fail", "ship", "ship"};
            for (int i = 0; i < names.length; i++) {
                UUID id = shop.insert(names[i], "hot");
                ids.add(id);
                shop.redeliver(id, names[i], "hot", 0, "1:" + (i + 1));
            }
            queued.countDown();
            var replies = shop.replies(6);
            assertThat(ExecutorFixture.idsOf(replies, RecordKind.DONE))
                    .containsExactlyElementsOf(
                            ids.subList(0, 3).stream().map(UUID::toString).toList());
            assertThat(ExecutorFixture.idsOf(replies, RecordKind.FAILED))
                    .containsExactly(ids.get(3).toString());
            assertThat(ExecutorFixture.idsOf(replies, RecordKind.BEHIND))
                    .containsExactlyElementsOf(
                            ids.subList(4, 6).stream().map(UUID::toString).toList());
            assertThat(shop.effectsOf("hot"))
                    .containsExactlyElementsOf(
                            ids.subList(0, 3).stream().map(UUID::toString).toList());
        }
    }

    /** Another session takes the key's lock between two rows and keeps it. */
    @Test
    void reportsCompletedRowsWhenKeyLockIsLost(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection other = stack.connect();
                Connection watch = stack.connect()) {
            other.setAutoCommit(false);
            DatabaseFaults.count(watch, DatabaseFaults.COUNT_KEY_LOCK_WAITERS);
            CountDownLatch queued = new CountDownLatch(1);
            CountDownLatch take = new CountDownLatch(1);
            Thread locker = new Thread(() -> {
                try {
                    take.await();
                    DatabaseFaults.lockKey(shop, other, "hot");
                } catch (InterruptedException _) {
                    Thread.currentThread().interrupt();
                }
            });
            locker.start();
            AtomicInteger runs = new AtomicInteger();
            shop.executor(
                    EffectHandlers.handler("first", _ -> {
                        queued.await();
                        return Result.success();
                    }),
                    EffectHandlers.handler("ship", _ -> {
                        if (runs.incrementAndGet() == 3) {
                            take.countDown();
                            while (DatabaseFaults.count(watch, DatabaseFaults.COUNT_KEY_LOCK_WAITERS) == 0) {
                                Thread.onSpinWait();
                            }
                        }
                        return Result.success();
                    }));
            shop.redeliver(shop.insert("first", "hot"), "first", "hot", 0, "1:1");
            List<UUID> ids = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                UUID id = shop.insert("ship", "hot");
                ids.add(id);
                shop.redeliver(id, "ship", "hot", 0, "1:" + (i + 2));
            }
            queued.countDown();
            for (UUID id : ids.subList(0, 3)) {
                assertThat(shop.repliesTo(id, 1).get(0)).containsEntry("tailrace-kind", RecordKind.DONE.text());
            }
            assertThat(runs).hasValue(3);
            locker.join();
            other.rollback();
            shop.awaitStatus(ids.get(4), "COMPLETED");
            assertThat(shop.effectsOf("hot"))
                    .endsWith(
                            ExecutorFixture.toStrings(ids.toArray(UUID[]::new)).toArray(String[]::new));
        }
    }

    private static long xid(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT pg_current_xact_id()::text::bigint & 4294967295")) {
            row.next();
            return row.getLong(1);
        }
    }
}
