package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.client.InboxOutcome;
import io.tailrace.client.TailraceClient;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/**
 * An executor of release 0.7 completes events without waiting for the WAL flush. Tests that no reader of the inbox acts on such a
 * completion while a crash can undo it, and that no other completion delays a reader.
 */
@RealParts
class OlderExecutorTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final RowTable table = RowKind.EVENT.table();

    @BeforeEach
    void migrate(Stack stack) throws SQLException {
        ClaimDatabase.migrate(stack, Scope.INBOX);
    }

    @Test
    void nobodyActsOnCompletionThatCrashUndoes(Stack stack) throws Exception {
        List<ClaimRequest> rows;
        List<String> answers;
        try {
            stack.execute("ALTER SYSTEM SET wal_writer_delay = '10s'", "SELECT pg_reload_conf()");
            // The WAL writer may happen to wake before the crash.
            do {
                try (Connection worker = ClaimDatabase.open(stack);
                        Connection older = ClaimDatabase.open(stack);
                        Connection consumer = ClaimDatabase.open(stack)) {
                    rows = RowKind.EVENT.due(worker, "a", "b");
                    for (ClaimRequest row : rows) {
                        completeUnflushed(worker, row);
                    }
                    consumer.setReadOnly(true);
                    answers = List.of(
                            claimAsOlderExecutor(older, rows.get(0)),
                            once(consumer, rows.get(1)).name(),
                            table.claimForCaller(older, rows.get(0)).verdict().name());
                    stack.postgres().stopImmediate();
                }
                stack.postgres().start();
            } while (isCompleted(stack, rows.get(0)));
        } finally {
            stack.execute("ALTER SYSTEM RESET wal_writer_delay", "SELECT pg_reload_conf()");
        }

        assertThat(answers).containsExactly("BUSY", "RUNNING", "BUSY");
        try (Connection worker = ClaimDatabase.open(stack)) {
            assertThat(table.claim(worker, rows.get(0)).verdict()).isEqualTo(Verdict.RUN);
        }
    }

    /** A reader that waited would fail here. */
    @Test
    void readersDoNotWaitForConfirmedCompletions(Stack stack) throws Exception {
        stack.execute("CREATE OR REPLACE FUNCTION tailrace.await_flush() RETURNS boolean"
                + " LANGUAGE plpgsql AS 'BEGIN RAISE ''a reader waited''; END'");
        try (Connection worker = ClaimDatabase.open(stack)) {
            List<ClaimRequest> rows = RowKind.EVENT.due(worker, "a", "b");
            completeUnflushed(worker, rows.get(0));
            Claim claim = table.claim(worker, rows.get(1));
            assertThat(once(worker, rows.get(0))).as("asked by a handler").isEqualTo(InboxOutcome.DUPLICATE);
            assertThat(table.completeAndCommit(worker, claim)).isTrue();

            // The older executor has died, and this is the next owner.
            assertThat(table.claim(worker, rows.get(0)).verdict()).isEqualTo(Verdict.SETTLED);
            worker.commit();

            for (ClaimRequest row : rows) {
                assertThat(claimAsOlderExecutor(worker, row)).isEqualTo("SETTLED");
                assertThat(once(worker, row)).isEqualTo(InboxOutcome.DUPLICATE);
            }
        }
    }

    /** Without prepared statements, as behind a pooler, the executor calls the functions at once. */
    @ParameterizedTest
    @ValueSource(ints = {5, 0})
    void nextOwnerFlushesTheCompletionThatItFinds(int prepareThreshold, Stack stack) throws Exception {
        try (Connection older = ClaimDatabase.open(stack);
                Connection worker = ClaimDatabase.open(stack)) {
            stack.execute("ALTER SYSTEM SET wal_writer_delay = '10s'", "SELECT pg_reload_conf()");
            worker.unwrap(PGConnection.class).setPrepareThreshold(prepareThreshold);
            ClaimRequest row = RowKind.EVENT.due(older, "a").get(0);
            completeUnflushed(older, row);
            String written = Sql.one(older, "SELECT pg_current_wal_insert_lsn()", result -> result.getString(1));

            assertThat(table.claim(worker, row).verdict()).isEqualTo(Verdict.SETTLED);
            worker.commit();

            assertThat(Sql.isTrue(worker, "SELECT pg_current_wal_flush_lsn() >= ?::pg_lsn", written))
                    .isTrue();
        } finally {
            stack.execute("ALTER SYSTEM RESET wal_writer_delay", "SELECT pg_reload_conf()");
        }
    }

    /** The open transaction's record is in the last page, which the WAL writer does not flush by itself. */
    @Test
    void readersGetPastCompletionThatNobodyConfirms(Stack stack) throws Exception {
        stack.execute("CREATE TABLE work (n int)");
        try (Connection worker = ClaimDatabase.open(stack);
                Connection reader = ClaimDatabase.open(stack)) {
            ClaimRequest row = RowKind.EVENT.due(worker, "a").get(0);
            completeUnflushed(worker, row);
            Sql.run(worker, "INSERT INTO work VALUES (1)");

            await().atMost(TIMEOUT).until(() -> claimAsOlderExecutor(reader, row), "SETTLED"::equals);
            await().atMost(TIMEOUT).until(() -> {
                reader.rollback();
                return once(reader, row) == InboxOutcome.DUPLICATE;
            });
        }
    }

    /** As release 0.7 does in a backlog. */
    private void completeUnflushed(Connection worker, ClaimRequest row) throws SQLException {
        Sql.run(worker, """
                SET LOCAL tailrace.skips_flush = 'true'; SET LOCAL synchronous_commit = off;
                SELECT tailrace.complete_claimed_delivery('billing', ?, 0, ?, ?, 'ns/db', ?, 3, 1)""", row.id(), table.claim(worker, row).xid(), RowKind.NAME, row.orderingKey());
        worker.commit();
    }

    private static InboxOutcome once(Connection connection, ClaimRequest row) throws SQLException {
        return TailraceClient.create().inbox().once(connection, "billing", row.id(), () -> {});
    }

    /** Release 0.3 rolls back after both verdicts, and advances its offset after SETTLED. */
    private static String claimAsOlderExecutor(Connection connection, ClaimRequest row) throws SQLException {
        String verdict = Sql.one(
                connection,
                "SELECT verdict FROM tailrace.claim_delivery('billing', ?, 'ns/db', ?, 1, 0, false, false, 0, 60000)",
                result -> result.getString(1),
                row.id(),
                row.orderingKey());
        connection.rollback();
        return verdict;
    }

    private static boolean isCompleted(Stack stack, ClaimRequest row) throws SQLException {
        try (Connection connection = stack.connect()) {
            List<UUID> completed = RowKind.EVENT.completed(connection);
            return completed.contains(row.id());
        }
    }
}
