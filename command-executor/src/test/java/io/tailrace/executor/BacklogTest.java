package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.TailraceClient;
import io.tailrace.executor.Backlog.Mode;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.TransactionContext;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Commands and events share transactions alike, on the executor's pool and under a transaction manager. */
@RealParts
class BacklogTest {

    /** The interceptor does not allow shared sessions, so the handler's wish to share must have no effect. */
    @ParameterizedTest
    @EnumSource(names = {"MANAGED_COMMANDS", "MANAGED_EVENTS"})
    void managedRowTakesTwoRoundTrips(Mode mode, Stack stack) throws Exception {
        try (Backlog backlog = new Backlog(stack, mode)) {
            backlog.start(true, backlog.context(false));
            for (int key = 0; key < 10; key++) {
                backlog.send("key-" + key, 4, "tenant-" + key % 2, "ann");
            }
            backlog.drain();

            assertThat(backlog.transactions("true")).isEqualTo(40);
            assertThat(backlog.effects("origin = thread AND origin = session")).isEqualTo(40);
            // The row that held the worker has a transaction too, and each other handler sends one statement.
            assertThat(backlog.manager.transactions).hasValue(41);
            assertThat(backlog.manager.roundTrips).hasValue(2 * 41 + 40);
        }
    }

    @ParameterizedTest
    @EnumSource
    void sharedTransactionHasOneContextAndAFailureUndoesOnlyItsRow(Mode mode, Stack stack) throws Exception {
        try (Backlog backlog = new Backlog(stack, mode)) {
            backlog.start(true, backlog.context(true));
            List<UUID> failing = backlog.send("failing", 5, "north", "ann");
            backlog.scripts.put(failing.get(2), _ -> Result.failure("declined"));
            for (int key = 0; key < 8; key++) {
                List<UUID> ids =
                        backlog.send("key-" + key, 4, key % 2 == 0 ? "north" : "south", key < 4 ? "ann" : "bob");
                backlog.send("key-" + key, 1, "north", "eve");
                // These rows now differ from their records: the first of a key, and a later one.
                stack.execute("UPDATE tailrace.internal_command SET tenant_id = 'west' WHERE id = '%s' AND %s"
                        .formatted(ids.get(key % 4), key < 2));
            }
            backlog.drainExcept(failing.subList(2, 5));

            assertThat(backlog.shop.count("SELECT sum(attempts) FROM " + backlog.table))
                    .isOne();
            assertThat(backlog.transactions("count(*) > 1")).isPositive();
            assertThat(backlog.transactions("count(DISTINCT split_part(origin, '/', 1)) > 1"))
                    .isZero();
            assertThat(backlog.effects("origin <> thread")).isZero();
            if (mode.isManaged()) {
                assertThat(backlog.effects("origin <> session")).isZero();
            }
        }
    }

    @Test
    void handlerWithCallbacksRunsAlone(Stack stack) throws Exception {
        try (Backlog backlog = new Backlog(stack, Mode.MANAGED_COMMANDS)) {
            backlog.start(true, backlog.context(true));
            List<UUID> ids = backlog.send("hot", 30, "north", "ann");
            for (UUID id : List.of(ids.get(2), ids.get(20))) {
                backlog.scripts.put(id, BacklogTest::registerCallback);
            }
            backlog.drain();

            assertThat(backlog.effects("note = 'callback'")).isEqualTo(2);
            assertThat(backlog.transactions(
                            "count(*) > 1 AND max(n) > (SELECT min(n) FROM effect WHERE note = 'callback')"))
                    .isZero();
        }
    }

    @Test
    void handlerThatUsesTheInboxItselfRunsOnceAndStopsSharing(Stack stack) throws Exception {
        try (Backlog backlog = new Backlog(stack, Mode.EVENTS)) {
            TailraceClient client = TailraceClient.builder().build();
            Set<String> transactions = ConcurrentHashMap.newKeySet();
            backlog.usualScript = row -> {
                transactions.add(Sql.one(row.connection(), "SELECT pg_current_xact_id()", xid -> xid.getString(1)));
                var _ = client.inbox().once(row.connection(), Backlog.SUBSCRIPTION, row.id(), () -> note(row, "once"));
                return Result.success();
            };
            backlog.start(true);
            for (int key = 0; key < 60; key++) {
                backlog.send("key-" + key, 1, "north", "ann");
            }
            backlog.drain();

            assertThat(backlog.effects("note = 'once'")).isEqualTo(60);
            // The first shared transaction is rolled back. On a busy machine, one may time out before it.
            assertThat(transactions.size() - 60).isBetween(1, 2);
        }
    }

    private static Result registerCallback(TransactionContext row) throws SQLException {
        CountingManager.HAS_CALLBACK.set(true);
        note(row, "callback");
        return Result.success();
    }

    private static void note(TransactionContext row, String note) throws SQLException {
        Sql.run(row.connection(), "UPDATE effect SET note = ? WHERE command = ?", note, row.id());
    }
}
