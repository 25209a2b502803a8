package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Inbox;
import io.tailrace.client.InboxOutcome;
import io.tailrace.client.TailraceClient;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.PGConnection;

/** Tests the ways to claim and complete that both tables have, with a role that has no further rights. */
@RealParts
class RowTableTest {

    private Connection admin;
    private Connection worker;
    private Connection other;

    @BeforeEach
    void connect(Stack stack) throws SQLException {
        ClaimDatabase.migrate(stack, Scope.ALL);
        admin = stack.connect();
        Sql.run(admin, """
                CREATE ROLE %1$s; GRANT USAGE ON SCHEMA tailrace TO %1$s;
                GRANT SELECT, UPDATE ON tailrace.internal_command TO %1$s; GRANT SELECT, INSERT, UPDATE ON tailrace.delivery TO %1$s;
                GRANT EXECUTE ON FUNCTION tailrace.claim_command, tailrace.complete_command, tailrace.await_callers,
                    tailrace.cancel_claimed, tailrace.claim_delivery, tailrace.complete_claimed_delivery, tailrace.begin_delivery,
                    tailrace.complete_delivery TO %1$s;
                ALTER TABLE tailrace.internal_command SET (autovacuum_enabled = off);
                ALTER TABLE tailrace.delivery SET (autovacuum_enabled = off)""".formatted('"' + stack.database() + '"'));
        Properties properties = new Properties();
        properties.setProperty("socketFactory", CountingSockets.class.getName());
        properties.setProperty("options", "-c role=" + stack.database());
        worker = DriverManager.getConnection(stack.jdbcUrl(), properties);
        worker.setAutoCommit(false);
        other = ClaimDatabase.open(stack);
    }

    @AfterEach
    void close() throws SQLException {
        for (Connection connection : List.of(worker, other, admin)) {
            connection.close();
        }
    }

    /** The second run follows a snooze, so its lease also reads whether the command is to be cancelled. */
    @ParameterizedTest
    @EnumSource
    void leaseNeedsThreeRoundTripsAlsoAfterAWaitAndWithoutPreparedStatements(RowKind kind) throws SQLException {
        Sql.run(admin, "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO \"" + admin.getCatalog() + '"');
        RowTable table = kind.table();
        if (table instanceof CommandTable commands) {
            assertThat(commands.storesCancelRequests(admin)).isTrue();
        }
        for (int threshold : new int[] {0, 1}) {
            worker.unwrap(PGConnection.class).setPrepareThreshold(threshold);
            List<ClaimRequest> rows = kind.due(admin, "a", "", "a");
            RowDecision snooze = Decisions.waiting(0, RetryTime.after(Duration.ZERO), null);
            assertThat(table.stamp(other, table.claim(other, rows.get(0)), snooze, false))
                    .isPresent();
            other.commit();
            rows.set(0, rows.get(0).withRevision(1));

            assertThat(roundTrips(() -> runLeased(table, rows))).isEqualTo(3 * 3);
            assertThat(kind.completed(admin)).containsAll(RowKind.ids(rows));
        }
    }

    private void runLeased(RowTable table, List<ClaimRequest> rows) throws SQLException {
        Leases leases = new Leases(table);
        for (ClaimRequest row : rows) {
            UUID token = UUID.randomUUID();
            Claim claim = table.claim(worker, row);
            assertThat(leases.acquireAndCommit(worker, claim, token, Duration.ofMinutes(5), row.revision() > 0))
                    .isFalse();
            assertThat(leases.completeAndCommit(worker, claim, token)).isTrue();
        }
    }

    /** Behind a pooler the driver prepares nothing. */
    @ParameterizedTest
    @EnumSource
    void eachWayNeedsItsFewRoundTripsAlsoWithoutPreparedStatements(RowKind kind) throws SQLException {
        RowTable table = kind.table();
        for (int threshold : new int[] {0, 2}) {
            worker.unwrap(PGConnection.class).setPrepareThreshold(threshold);
            List<ClaimRequest> rows = kind.due(admin, "a", "a", "", "b", "b", "", "b", "c", "c", "");

            assertThat(roundTrips(() -> runChain(table, rows.subList(0, 5)))).isEqualTo(1 + 5);
            assertThat(roundTrips(() -> runManaged(table, rows.subList(5, 7)))).isEqualTo(2 * 2);
            assertThat(roundTrips(() -> runShared(table, rows.subList(7, 10)))).isEqualTo(3);
            assertThat(kind.completed(admin)).containsAll(RowKind.ids(rows));
        }
    }

    /** The server plans a prepared statement five times, and then decides whether to keep a plan. */
    @ParameterizedTest
    @EnumSource
    void usualRowsNeedNoFunctionNoPlanningAndFewIndexScans(RowKind kind) throws SQLException {
        RowTable table = kind.table();
        Sql.run(
                admin,
                "DROP FUNCTION tailrace.claim_command, tailrace.complete_command, tailrace.claim_delivery,"
                        + " tailrace.complete_claimed_delivery");
        worker.unwrap(PGConnection.class).setPrepareThreshold(1);
        for (int round = 0; round < 8; round++) {
            runChain(table, kind.due(admin, "", "", ""));
            runManaged(table, kind.due(admin, "", ""));
            runShared(table, kind.due(admin, "", ""));
        }
        List<ClaimRequest> rows = kind.due(admin, keys(60));
        long plans =
                number(worker, "SELECT sum(custom_plans) FROM pg_prepared_statements WHERE statement !~ 'pg_prepared'");
        long scans = scans(kind, "idx_scan");

        runChain(table, rows.subList(0, 20));
        assertThat(scans(kind, "idx_scan") - scans).isLessThanOrEqualTo(20L * (kind == RowKind.COMMAND ? 3 : 4));
        scans = scans(kind, "idx_scan");
        runShared(table, rows.subList(20, 40));
        assertThat(scans(kind, "idx_scan") - scans).isLessThanOrEqualTo(20L * 3);
        runManaged(table, rows.subList(40, 60));

        assertThat(number(
                        worker,
                        "SELECT sum(custom_plans) FROM pg_prepared_statements WHERE statement !~ 'pg_prepared'"))
                .isEqualTo(plans);
    }

    /** A plan that is cached for a small table would scan it during a later backlog. */
    @ParameterizedTest
    @EnumSource
    void severalRowsAreFoundByIndexAlsoInSmallTable(RowKind kind) throws SQLException {
        RowTable table = kind.table();
        List<ClaimRequest> rows = kind.due(admin, keys(5));
        Sql.run(admin, "VACUUM ANALYZE " + kind.tableName);
        long before = scans(kind, "seq_scan");

        SharedClaim shared = table.claimMany(worker, rows);
        assertThat(hasUsualPlanner()).isTrue();
        assertThat(shared.complete(take(shared, rows))).isTrue();
        assertThat(hasUsualPlanner()).isTrue();
        worker.commit();

        assertThat(scans(kind, "seq_scan")).isEqualTo(before);
    }

    @ParameterizedTest
    @EnumSource
    void managedClaimAppliesSettings(RowKind kind) throws SQLException {
        ClaimRequest row = kind.due(admin, "a").get(0);
        Sql.run(worker, "SET default_transaction_isolation = serializable; COMMIT");

        assertThat(kind.table().openAndClaim(worker, row).verdict()).isEqualTo(Verdict.RUN);
        assertThat(Sql.isTrue(worker, "SELECT current_setting('transaction_isolation') = 'read committed'"))
                .isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void commitIsFlushedAlthoughItsHandlerTurnsThatOff(RowKind kind) throws SQLException {
        RowTable table = kind.table();
        Claim claim = table.claim(worker, kind.due(admin, "a").get(0));
        Sql.run(worker, "SET LOCAL synchronous_commit = off");
        String written = Sql.one(worker, "SELECT pg_current_wal_insert_lsn()", row -> row.getString(1));

        assertThat(table.completeAndCommit(worker, claim)).isTrue();

        assertThat(Sql.isTrue(worker, "SELECT pg_current_wal_flush_lsn() > ?::pg_lsn", written))
                .isTrue();
    }

    /** Old row versions and their index entries cannot be removed then. */
    @Test
    void hotKeyCostsTheSameWhileOldSnapshotIsHeld() throws SQLException {
        List<ClaimRequest> rows =
                RowKind.COMMAND.due(admin, Collections.nCopies(300, "hot").toArray(String[]::new));
        Sql.run(admin, "UPDATE tailrace.internal_command SET dedup_key = id");
        Sql.run(admin, "VACUUM tailrace.internal_command");
        Sql.run(other, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1");
        long before = tuplesRead();

        runChain(RowKind.COMMAND.table(), rows);

        assertThat(tuplesRead() - before).isLessThan(4L * rows.size());
    }

    private long tuplesRead() throws SQLException {
        Sql.run(worker, "SELECT pg_stat_force_next_flush()");
        worker.commit();
        return number(
                worker,
                "SELECT (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes) + (SELECT sum(seq_tup_read) FROM pg_stat_user_tables)");
    }

    @ParameterizedTest
    @EnumSource
    void sharedClaimLeavesOutWhatCannotRunAndLocksTheRest(RowKind kind) throws SQLException {
        RowTable table = kind.table();
        List<ClaimRequest> rows =
                kind.due(admin, "waits", "done", "busy", "", "waits", "busy", "later", "free", "", "idle");
        Claim failed = table.claim(other, rows.get(0));
        table.stamp(other, failed, Decisions.waiting(1, RetryTime.after(Duration.ofHours(1)), null), false);
        table.completeAndCommit(other, table.claim(other, rows.get(1)));
        table.claim(other, rows.get(2));
        table.claim(other, rows.get(3));
        List<ClaimRequest> asked = IntStream.of(0, 1, 2, 3, 4, 5, 6, 7, 7, 8, 9)
                .mapToObj(i -> i == 6 ? rows.get(i).withRevision(1) : rows.get(i))
                .toList();

        SharedClaim shared = table.claimMany(worker, asked);
        List<Claim> taken = take(shared, asked);

        assertThat(taken).extracting(Claim::request).isEqualTo(rows.subList(7, 10));
        for (ClaimRequest locked : rows.subList(7, 10)) {
            assertThat(table.claim(other, locked).verdict()).isEqualTo(Verdict.BUSY);
        }
        Sql.run(worker, "SET LOCAL synchronous_commit = off");
        assertThat(shared.complete(taken.subList(0, 2))).isTrue();
        assertThat(Sql.isTrue(worker, "SELECT current_setting('synchronous_commit') = 'on'"))
                .isTrue();
        worker.commit();
        assertThat(kind.completed(admin))
                .containsExactlyInAnyOrderElementsOf(RowKind.ids(List.of(rows.get(1), rows.get(7), rows.get(8))));
    }

    @ParameterizedTest
    @EnumSource
    void sharedCompletionFailsIfTransactionHasEndedOrKeyIsBlocked(RowKind kind) throws SQLException {
        RowTable table = kind.table();
        List<ClaimRequest> rows = kind.due(admin, "a", "b");
        SharedClaim ended = table.claimMany(worker, rows);
        worker.commit();
        assertThat(ended.complete(take(ended, rows))).isFalse();
        worker.rollback();

        SharedClaim blocked = table.claimMany(worker, rows);
        Sql.run(admin, """
                INSERT INTO tailrace.internal_command (command_name, ordering_key, place) VALUES ('ship', 'b', 0);
                INSERT INTO tailrace.delivery (subscription, event_id, source, ordering_key, place)
                    VALUES ('billing', gen_random_uuid(), 'ns/db', 'b', 0)""");
        assertThat(blocked.complete(take(blocked, rows))).isFalse();
    }

    @Test
    void sharedEventsExcludeTheInboxAndFailIfHandlerMarksOne() throws SQLException {
        RowTable table = RowKind.EVENT.table();
        Inbox inbox = TailraceClient.create().inbox();
        List<ClaimRequest> rows = RowKind.EVENT.due(admin, "a", "b");
        SharedClaim shared = table.claimMany(worker, rows);

        assertThat(inbox.once(other, "billing", rows.get(1).id(), () -> {})).isEqualTo(InboxOutcome.RUNNING);
        assertThat(inbox.once(worker, "billing", rows.get(1).id(), () -> {})).isEqualTo(InboxOutcome.RAN);
        assertThatThrownBy(() -> shared.complete(take(shared, rows))).hasFieldOrPropertyWithValue("SQLState", "23505");
    }

    @Test
    void eachWayWritesTheSameInboxRow() throws SQLException {
        RowTable table = RowKind.EVENT.table();
        runChain(table, RowKind.EVENT.due(admin, "a", "a"));
        runManaged(table, RowKind.EVENT.due(admin, "a", "a"));
        runShared(table, RowKind.EVENT.due(admin, "a", "a"));
        Sql.run(admin, """
                SELECT tailrace.complete_claimed_delivery(
                    'billing', gen_random_uuid(), 0, pg_current_xact_id()::text::bigint, ?, 'ns/db', 'a', 3, n)
                FROM generate_series(1, 2) n""", RowKind.NAME);

        assertThat(Sql.list(admin, """
                        SELECT count(completed_at) FROM tailrace.delivery d
                        GROUP BY to_jsonb(d) - '{event_id, completed_at, created_at}'::text[]""", row -> row.getInt(1))).containsExactly(4, 4);
    }

    private void runChain(RowTable table, List<ClaimRequest> rows) throws SQLException {
        Claim claim = table.claim(worker, rows.get(0));
        for (ClaimRequest next : rows.subList(1, rows.size())) {
            claim = table.completeAndClaim(worker, claim, next).orElseThrow();
        }
        assertThat(table.completeAndCommit(worker, claim)).isTrue();
    }

    private void runManaged(RowTable table, List<ClaimRequest> rows) throws SQLException {
        for (ClaimRequest row : rows) {
            assertThat(table.completeAndCommit(worker, table.openAndClaim(worker, row)))
                    .isTrue();
        }
    }

    private void runShared(RowTable table, List<ClaimRequest> rows) throws SQLException {
        SharedClaim shared = table.claimMany(worker, rows);
        assertThat(shared.complete(take(shared, rows))).isTrue();
        worker.commit();
    }

    private static List<Claim> take(SharedClaim shared, List<ClaimRequest> rows) {
        return rows.stream()
                .flatMap(row -> shared.take(row, RowKind.NAME).stream())
                .toList();
    }

    /** Every third row has no key. */
    private static String[] keys(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> i % 3 == 0 ? "" : "k" + i)
                .toArray(String[]::new);
    }

    private static int roundTrips(Inbox.Work<SQLException> work) throws SQLException {
        int before = CountingSockets.ROUND_TRIPS.get();
        work.run();
        return CountingSockets.ROUND_TRIPS.get() - before;
    }

    private boolean hasUsualPlanner() throws SQLException {
        return Sql.isTrue(
                worker,
                "SELECT current_setting('enable_seqscan')::boolean AND current_setting('plan_cache_mode') = 'auto'");
    }

    private long scans(RowKind kind, String column) throws SQLException {
        for (Connection connection : List.of(admin, worker)) {
            Sql.run(connection, "SELECT pg_stat_force_next_flush()");
        }
        worker.commit();
        return number(
                worker,
                "SELECT %s FROM pg_stat_user_tables WHERE relid = '%s'::regclass".formatted(column, kind.tableName));
    }

    private static long number(Connection connection, String query) throws SQLException {
        long number = Sql.one(connection, query, row -> row.getLong(1));
        connection.commit();
        return number;
    }
}
