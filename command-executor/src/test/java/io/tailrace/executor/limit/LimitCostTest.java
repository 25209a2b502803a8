package io.tailrace.executor.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.claim.ClaimDatabase;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the index entries and rows that limits read. They must grow neither with the tenants nor with a snapshot's age. */
@RealParts
class LimitCostTest {

    private static final int MANY = 2000;
    private static final int FEW_READS = MANY / 4;
    private static final int SYNC_READS = 50;
    private static final LimitConfig DAILY = TestLimits.rate("partner", 1, Duration.ofDays(1), "call");
    private static final String WAKE = "SELECT tailrace.wake_limited('commands')";
    private static final String AWAKE = " FROM tailrace.internal_command WHERE hold IS NULL";

    /** Each of the buckets gets this many permits. */
    private static final String SYNC = """
            SELECT count(*) FROM tailrace.sync_permits('commands', md5('')::uuid, 1, (
                SELECT jsonb_agg(jsonb_build_object('bucket', %s, 'capacity', 1, 'period_ms', 1000, 'held', 0, 'need', %2$s,
                    'want', %2$s, 'starts', 0, 'short', false)) FROM generate_series(1, %3$s) n), 1000)""";

    private static Stack stack;
    private static Connection connection;

    @BeforeAll
    static void migrate(Stack given) throws SQLException {
        stack = given;
        ClaimDatabase.migrate(stack, Scope.ALL);
        connection = stack.connect();
        Sql.run(connection, """
                CREATE FUNCTION pg_temp.reads(statement text) RETURNS bigint LANGUAGE plpgsql AS $$
                DECLARE
                    relations oid[] := ARRAY(SELECT oid FROM pg_class WHERE relnamespace = 'tailrace'::regnamespace);
                    before bigint := (SELECT sum(pg_stat_get_xact_tuples_returned(r)) FROM unnest(relations) r);
                BEGIN
                    EXECUTE statement;
                    RETURN (SELECT sum(pg_stat_get_xact_tuples_returned(r)) FROM unnest(relations) r) - before;
                END $$""");
        Sql.run(connection, """
                CREATE FUNCTION pg_temp.pages(statement text) RETURNS bigint LANGUAGE plpgsql AS $$
                DECLARE
                    before bigint := pg_stat_get_xact_blocks_fetched('tailrace.limit_share'::regclass);
                BEGIN
                    EXECUTE statement;
                    RETURN pg_stat_get_xact_blocks_fetched('tailrace.limit_share'::regclass) - before;
                END $$""");
    }

    @AfterAll
    static void disconnect() throws SQLException {
        connection.close();
    }

    private final PermitTable table = new PermitTable(TableNames.DEFAULT, Topics.COMMANDS);

    @BeforeEach
    void reset() throws SQLException {
        stack.execute("""
                TRUNCATE tailrace.internal_command, tailrace.limit_rule, tailrace.limit_executor, tailrace.limit_share,
                    tailrace.limit_spent, tailrace.limit_backlog, tailrace.limit_woken""");
    }

    @ParameterizedTest
    @ValueSource(ints = {MANY / 10, MANY})
    void syncSkipsWhatOldSnapshotKeeps(int dead) throws SQLException {
        try (Connection report = openSnapshot()) {
            stack.execute("SELECT FROM tailrace.sync_permits('commands', md5('other')::uuid, 1, '[]', 3600000)");
            leaveDeadShares(dead);
            stack.execute(SYNC.formatted("'partner/rate'", "n % 2", dead));
            leaveExpiredStarts();
            stack.execute("UPDATE tailrace.limit_executor SET rekeyed_at = rekeyed_at - interval '1 minute'");
            stack.execute(SYNC.formatted("'other/rate'", 1, 1));

            assertThat(reads(SYNC.formatted("'partner/rate'", 1, 1))).isLessThan(SYNC_READS);
            report.rollback();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {MANY / 10, MANY})
    void loneExecutorAlsoSkipsTheRecentSharesOfOtherTenants(int dead) throws SQLException {
        try (Connection report = openSnapshot()) {
            leaveDeadShares(dead);

            assertThat(reads(SYNC.formatted("'partner/rate'", 1, 1))).isLessThan(SYNC_READS);
            report.rollback();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {MANY / 10, MANY})
    void listOfBindingLimitsSkipsWhatOldSnapshotKeeps(int dead) throws SQLException {
        table.confirm(connection, DAILY, 2);
        try (Connection report = openSnapshot()) {
            leaveDeadShares(dead);
            stack.execute("UPDATE tailrace.limit_executor SET rekeyed_at = rekeyed_at - interval '1 minute'");
            stack.execute(SYNC.formatted("'partner/rate/' || n", 1, 20), "ANALYZE tailrace.limit_share");

            // A sequential scan counts no dead row among its reads.
            assertThat(number("SELECT pg_temp.pages('SELECT FROM tailrace.binding_limits()')"))
                    .isLessThan(4);
            report.rollback();
        }
    }

    /** Each call reports that the permit is used, and gets another. */
    @Test
    void shareIsWrittenOnlyIfTheCallChangesIt() throws SQLException {
        stack.execute("""
                DO $$
                DECLARE
                    shares oid := 'tailrace.limit_share'::regclass;
                BEGIN
                    EXECUTE $sync$%s$sync$;
                    ASSERT pg_stat_get_xact_tuples_inserted(shares) = 1;
                    ASSERT pg_stat_get_xact_tuples_updated(shares) = 0, pg_stat_get_xact_tuples_updated(shares) || ' updates';
                END $$""".formatted(SYNC.formatted("'partner/rate'", 1, 10)));

        assertThat(number("SELECT held FROM tailrace.limit_share")).isOne();
    }

    @Test
    void wakingSkipsWhatOldSnapshotKeeps() throws SQLException {
        table.confirm(connection, DAILY, 2);
        try (Connection report = openSnapshot()) {
            leaveExpiredStarts();
            stack.execute("""
                    INSERT INTO tailrace.limit_woken
                    SELECT 'commands', gen_random_uuid(), 1, '', '', now() - interval '1 hour' FROM generate_series(1, %s)""".formatted(MANY), WAKE);

            assertThat(reads(WAKE)).isLessThan(FEW_READS);
            assertThat(number("SELECT count(*) FROM tailrace.limit_spent")).isZero();
            assertThat(number("SELECT count(*) FROM tailrace.limit_woken")).isZero();
            report.rollback();
        }
    }

    @Test
    void wakingReadsOnlyTheTenantsWhoseTurnIsNext() throws SQLException {
        parkTwoRowsOfEachTenant(DAILY);

        for (int call = 0; call < 3; call++) {
            assertThat(reads(WAKE)).isLessThan(FEW_READS);
            stack.execute("UPDATE tailrace.internal_command SET status = 'COMPLETED' WHERE hold IS NULL");
        }
        assertThat(number("SELECT count(*)" + AWAKE)).isEqualTo(2 + 4 + 8);
        assertThat(number("SELECT max(tenant_id::int)" + AWAKE)).isEqualTo(2 + 4 + 8);
    }

    @Test
    void spentRateIsTestedOnceForAllTenants() throws SQLException {
        parkTwoRowsOfEachTenant(DAILY);
        stack.execute("SELECT tailrace.spend_permits('commands', 'partner/rate', 86400000, 1)");

        assertThat(reads(WAKE)).isLessThan(FEW_READS);
        assertThat(number("SELECT count(*)" + AWAKE)).isZero();
    }

    @Test
    void tenantsThatHaveSpentTheirRateAreLeftAloneUntilItChanges() throws SQLException {
        parkTwoRowsOfEachTenant(TestLimits.perTenant(DAILY));
        stack.execute(
                "SELECT tailrace.spend_permits('commands', 'partner/rate/' || n, 86400000, 1) FROM generate_series(2, %s) n"
                        .formatted(MANY),
                WAKE,
                "VACUUM tailrace.limit_backlog");

        assertThat(reads(WAKE)).isLessThan(FEW_READS);
        assertThat(number("SELECT count(*)" + AWAKE)).isEqualTo(2);
        table.confirm(connection, TestLimits.perTenant(TestLimits.rate("partner", 2, Duration.ofDays(1), "call")), 2);
        table.wake(connection);
        assertThat(number("SELECT count(*)" + AWAKE)).isGreaterThan(MANY / 2);
    }

    @Test
    void resumedNamesAreWokenAtOnceAndStrandedRowsInTurn() throws SQLException {
        parkTwoRowsOfEachTenant(DAILY);
        stack.execute("""
                DELETE FROM tailrace.limit_backlog WHERE hold = 'limit partner call 777';
                INSERT INTO tailrace.internal_command (command_name, hold, place, turn, not_before)
                SELECT name, name, 1, 1, 'infinity' FROM unnest('{alarm,mail}'::text[]) name""");
        String wakeHeld = "SELECT tailrace.wake_held(100)";

        assertThat(reads(wakeHeld)).isLessThan(FEW_READS);
        assertThat(number("SELECT count(*)" + AWAKE + " AND command_name <> 'call'"))
                .isEqualTo(2);
        stack.execute(wakeHeld + " FROM generate_series(1, 25)");
        assertThat(number("SELECT count(*)" + AWAKE)).isEqualTo(4);
    }

    @Test
    void tenantsWhoseRowsAreGoneTakeNoTurn() throws SQLException {
        parkTwoRowsOfEachTenant(DAILY);
        stack.execute("UPDATE tailrace.internal_command SET status = 'CANCELLED' WHERE tenant_id::int < 500", WAKE);

        assertThat(number("SELECT sum(tenant_id::int)" + AWAKE + " AND status = 'PENDING'"))
                .isEqualTo(500 + 501);
    }

    /** The tenants are parked in the order of their numbers. */
    private void parkTwoRowsOfEachTenant(LimitConfig limit) throws SQLException {
        table.confirm(connection, limit, 2);
        table.wake(connection);
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, tenant_id, hold, place, turn, not_before)
                SELECT 'call', n, 'limit partner call ' || n, place, 1, 'infinity'
                FROM generate_series(1, %1$s) n, generate_series(1, 2) place;
                SELECT tailrace.park_flow('commands', 'limit partner call ' || n, 'partner', %2$s) FROM generate_series(1, %1$s) n
                """.formatted(MANY, limit.perTenant() ? "n::text" : "NULL"));
    }

    private static void leaveDeadShares(int tenants) throws SQLException {
        stack.execute(
                SYNC.formatted("'partner/rate/' || n", 1, tenants), SYNC.formatted("'partner/rate/' || n", 0, tenants));
    }

    private static void leaveExpiredStarts() throws SQLException {
        stack.execute("""
                INSERT INTO tailrace.limit_spent SELECT 'commands', 'partner/rate', t, 1, t, t
                FROM generate_series(1, %s) n, LATERAL (SELECT now() - interval '1 hour' - n * interval '1 second') s (t)""".formatted(MANY));
    }

    private static Connection openSnapshot() throws SQLException {
        Connection report = stack.connect();
        report.setAutoCommit(false);
        report.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        Sql.run(report, "SELECT 1");
        return report;
    }

    private static long reads(String statement) throws SQLException {
        return Sql.first(connection, "SELECT pg_temp.reads(?)", row -> row.getLong(1), statement)
                .orElseThrow();
    }

    private static long number(String query) throws SQLException {
        return Sql.first(connection, query, row -> row.getLong(1)).orElseThrow();
    }
}
