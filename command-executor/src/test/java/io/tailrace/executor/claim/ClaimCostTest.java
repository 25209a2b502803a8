package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the cost of a claim does not grow with the number of blocked or finished rows of its key. */
@RealParts
class ClaimCostTest {

    private static final Duration LEASE = Duration.ofMinutes(5);
    private static final String OPEN_SNAPSHOT = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1";

    private final CommandTable table = new CommandTable(TableNames.DEFAULT, Duration.ofSeconds(7));

    @BeforeEach
    void migrate(Stack stack) throws SQLException {
        ClaimDatabase.migrate(stack, Scope.ALL);
    }

    /** The table has no statistics, as after a restore and before the first ANALYZE. */
    @Test
    void avoidsSequentialScanForKeyWithLargeBacklog(Stack stack) throws Exception {
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, ordering_key, place)
                    SELECT 'ship', 'k', n FROM generate_series(1, 20000) n""");
        try (Connection connection = ClaimDatabase.open(stack)) {
            List<ClaimRequest> last = lastRequests(connection, 200);
            long before = sequentialReads(connection);
            Claim head = table.claim(connection, last.get(0));
            assertThat(head.verdict()).isEqualTo(Verdict.BEHIND);
            List<Stamp> stamps = table.stampBlocked(connection, "k", 0, last);
            assertThat(stamps).hasSize(200);
            table.markDeadLettersPublished(
                    connection,
                    stamps.stream().map(Stamp::id).toList(),
                    stamps.stream().map(Stamp::revision).toList());
            assertThat(sequentialReads(connection) - before).isZero();
        }
    }

    /**
     * Locking in a transaction and updating in its subtransaction creates a MultiXact. The old index entries are then
     * never marked dead, so each claim would visit all finished rows of the key.
     */
    @Test
    void stampCreatesNoMultiXact(Stack stack) throws Exception {
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name, ordering_key) VALUES ('ship', 'k'), ('ship', 'k')");
        try (Connection connection = ClaimDatabase.open(stack)) {
            List<ClaimRequest> two = lastRequests(connection, 2);
            long before = multiXacts(connection);
            Claim first = table.claim(connection, two.get(0));
            assertThat(table.completeAndCommit(connection, first)).isTrue();
            Claim second = table.claim(connection, two.get(1));
            table.rollbackToSavepoint(connection);
            assertThat(table.stamp(
                            connection, second, Decisions.waiting(1, RetryTime.after(Duration.ZERO), null), false))
                    .isPresent();
            connection.commit();
            assertThat(multiXacts(connection) - before).isZero();
        }
    }

    /** A key that continues past dead letters may accumulate thousands of them. */
    @Test
    void claimDoesNotScanDeadRowsOfKey(Stack stack) throws Exception {
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name, ordering_key, place, status)"
                        + " SELECT 'ship', 'k', n, 'DEAD' FROM generate_series(1, 2000) n",
                "INSERT INTO tailrace.internal_command (command_name, ordering_key, place) VALUES ('ship', 'k', 2001)",
                "INSERT INTO tailrace.delivery (subscription, event_id, source, ordering_key, place, status)"
                        + " SELECT 'billing', gen_random_uuid(), 'ns/db', 'k', n, 'DEAD' FROM generate_series(1, 2000) n");
        try (Connection connection = ClaimDatabase.open(stack)) {
            List<ClaimRequest> last = lastRequests(connection, 1);
            long before = indexReads(connection);
            assertThat(table.claim(connection, last.get(0)).verdict()).isEqualTo(Verdict.RUN);
            connection.rollback();
            assertThat(indexReads(connection) - before).isLessThan(100);
            try (Statement statement = connection.createStatement()) {
                statement.execute("SELECT tailrace.delivery_before('billing', 'ns/db', 'k', 2001, gen_random_uuid())");
            }
            connection.commit();
            assertThat(indexReads(connection) - before).isLessThan(100);
        }
    }

    /**
     * The snapshot keeps the index entry of each finished lease, and each later claim of the key reads it. That is one entry for
     * each pair of rows. Other keys must not pay for it, although the statistics say that no row is leased.
     */
    @ParameterizedTest
    @EnumSource
    void leaseUnderAnOpenSnapshotLeavesOneIndexEntryToItsOwnKey(RowKind kind, Stack stack) throws Exception {
        int rows = 200;
        try (Connection snapshot = ClaimDatabase.open(stack)) {
            Sql.run(snapshot, OPEN_SNAPSHOT);

            assertThat(readsOfLeases(kind, stack, rows, _ -> "busy")).isLessThan(rows * (rows - 1L) / 2 + 10L * rows);
            assertThat(readsOfLeases(kind, stack, rows, row -> "key-" + row)).isLessThan(10L * rows);
        }
    }

    /** The statistics make the index of leased commands look empty, but the snapshot keeps an entry for each lease. */
    @ParameterizedTest
    @EnumSource
    void renewalAndFailureUnderAnOpenSnapshotReadNoOtherLease(RowKind kind, Stack stack) throws Exception {
        int rows = 100;
        List<ClaimRequest> requests = dueAmongOthers(kind, stack, rows, _ -> "");
        Leases leases = new Leases(kind.table());
        try (Connection snapshot = ClaimDatabase.open(stack);
                Connection connection = ClaimDatabase.open(stack)) {
            Sql.run(snapshot, OPEN_SNAPSHOT);
            long before = indexReads(connection);
            for (ClaimRequest request : requests) {
                UUID token = UUID.randomUUID();
                Claim claim = leases.table().claim(connection, request);
                leases.acquireAndCommit(connection, claim, token, LEASE, false);
                assertThat(leases.renew(connection, request, token, LEASE)).isTrue();
                assertThat(leases.convertToClaim(connection, claim, token)).isPresent();
                connection.commit();
            }
            assertThat(indexReads(connection) - before).isLessThan(15L * rows);
        }
    }

    private static List<ClaimRequest> dueAmongOthers(RowKind kind, Stack stack, int rows, IntFunction<String> keyOfRow)
            throws SQLException {
        try (Connection admin = stack.connect()) {
            // With few rows, reading the whole table is the best plan.
            Sql.run(admin, """
                    INSERT INTO tailrace.internal_command (command_name) SELECT 'other' FROM generate_series(1, 2000);
                    INSERT INTO tailrace.delivery (subscription, event_id, status)
                        SELECT 'billing', gen_random_uuid(), 'COMPLETED' FROM generate_series(1, 2000)""");
            List<ClaimRequest> requests =
                    kind.due(admin, IntStream.range(0, rows).mapToObj(keyOfRow).toArray(String[]::new));
            Sql.run(admin, "ANALYZE " + kind.tableName + "; SELECT pg_stat_force_next_flush()");
            return requests;
        }
    }

    private static long readsOfLeases(RowKind kind, Stack stack, int rows, IntFunction<String> keyOfRow)
            throws SQLException {
        List<ClaimRequest> requests = dueAmongOthers(kind, stack, rows, keyOfRow);
        Leases leases = new Leases(kind.table());
        try (Connection connection = ClaimDatabase.open(stack)) {
            long before = indexReads(connection);
            for (ClaimRequest request : requests) {
                UUID token = UUID.randomUUID();
                Claim claim = leases.table().claim(connection, request);
                leases.acquireAndCommit(connection, claim, token, LEASE, false);
                assertThat(leases.completeAndCommit(connection, claim, token)).isTrue();
            }
            return indexReads(connection) - before;
        }
    }

    private static long indexReads(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("SELECT pg_stat_force_next_flush()");
            connection.commit();
            try (ResultSet row = statement.executeQuery("SELECT (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)"
                    + " + (SELECT sum(seq_tup_read) FROM pg_stat_user_tables)")) {
                row.next();
                return row.getLong(1);
            }
        } finally {
            connection.commit();
        }
    }

    private static long multiXacts(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT mxid_age('1')")) {
            row.next();
            return row.getLong(1);
        } finally {
            connection.commit();
        }
    }

    private static List<ClaimRequest> lastRequests(Connection connection, int rows) throws SQLException {
        List<ClaimRequest> last = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(
                        "SELECT id FROM tailrace.internal_command ORDER BY place DESC LIMIT " + rows)) {
            while (row.next()) {
                last.add(new ClaimRequest(
                        row.getObject(1, UUID.class),
                        "ns/db",
                        "k",
                        new Place(1, 10_000),
                        0,
                        OptionalLong.empty(),
                        false,
                        null));
            }
        }
        connection.commit();
        return last;
    }

    private static long sequentialReads(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(
                        "SELECT seq_scan FROM pg_stat_xact_user_tables WHERE relname = 'internal_command'")) {
            row.next();
            return row.getLong(1);
        }
    }
}
