package io.tailrace.executor.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.claim.ClaimDatabase;
import io.tailrace.executor.pause.PauseTable;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which parked commands are woken. Stored times are moved instead of waited for. */
@RealParts
class ParkingTest {

    private static final LimitConfig LIMIT = TestLimits.running("partner", 1, "call");
    private static final LimitConfig DAILY = TestLimits.rate("partner", 10, Duration.ofDays(1), "ca*");
    private static final String SPEND = "SELECT tailrace.spend_permits('commands', '%s', 86400000, %s)";
    private static final String AWAKE = " WHERE hold IS NULL AND status = 'PENDING'";
    private static final String COMPLETE = "UPDATE tailrace.internal_command SET status = 'COMPLETED'" + AWAKE;

    private static Stack stack;
    private static Connection connection;

    @BeforeAll
    static void migrate(Stack given) throws SQLException {
        stack = given;
        ClaimDatabase.migrate(stack, Scope.ALL);
        connection = stack.connect();
    }

    @AfterAll
    static void disconnect() throws SQLException {
        connection.close();
    }

    private final PermitTable table = new PermitTable(TableNames.DEFAULT, Topics.COMMANDS);
    private final PauseTable pauses = new PauseTable(TableNames.DEFAULT, Topics.COMMANDS);

    @BeforeEach
    void reset() throws SQLException {
        stack.execute(
                "DELETE FROM tailrace.internal_command; DELETE FROM tailrace.limit_backlog; DELETE FROM tailrace.limit_woken",
                "DELETE FROM tailrace.limit_spent");
        table.confirm(connection, LIMIT, 2);
    }

    @Test
    void wakingKeepsOrderAndFollowsConsumption() throws SQLException {
        park(LIMIT, "a", 7);

        assertThat(wake()).containsExactly("a1", "a2");
        assertThat(wake()).containsExactly("a1", "a2");
        stack.execute(COMPLETE);
        assertThat(wake()).containsExactly("a3", "a4", "a5", "a6");
        stack.execute(COMPLETE);
        assertThat(wake()).containsExactly("a7");
        wake();
        assertThat(Sql.isTrue(connection, "SELECT binding FROM tailrace.list_limits()"))
                .isFalse();
    }

    @Test
    void rowThatIsParkedAgainDoesNotCountAsConsumed() throws SQLException {
        park(LIMIT, "a", 7);
        wake();
        stack.execute("UPDATE tailrace.internal_command SET turn = turn + 1, hold = 'limit other call a'" + AWAKE);

        assertThat(wake()).containsExactly("a3", "a4");
    }

    @Test
    void tenantsThatAnotherLimitStopsDoNotFillTheWindow() throws SQLException {
        for (String tenant : List.of("a", "b", "c")) {
            park(LIMIT, tenant, 5);
        }
        assertThat(wake()).containsExactly("a1", "b1");
        stack.execute("UPDATE tailrace.limit_woken SET woken_at = woken_at - interval '11 seconds'");

        assertThat(wake()).containsExactly("a1", "b1", "c1");
    }

    @Test
    void limitPerTenantHasWindowForEach() throws SQLException {
        table.confirm(connection, TestLimits.perTenant(LIMIT), 2);
        park(TestLimits.perTenant(LIMIT), "", 5);
        park(TestLimits.perTenant(LIMIT), "a/b ", 5);

        assertThat(wake()).containsExactly("1", "2", "a/b 1", "a/b 2");
        assertThat(Sql.list(
                        connection, "SELECT DISTINCT tenant FROM tailrace.binding_limits()", row -> row.getString(1)))
                .containsExactlyInAnyOrder("", "a/b ");
    }

    @Test
    void removedLimitWakesItsRowsButDowntimeDoesNot() throws SQLException {
        String dayPasses =
                "UPDATE tailrace.limit_rule SET confirmed_at = confirmed_at - interval '1 day', doubted_at = doubted_at - interval '1 day'";
        park(LIMIT, "a", 5);
        stack.execute(dayPasses);
        assertThat(pauses.dispatchResumed(connection, 100)).isZero();
        table.confirm(connection, LIMIT, 2);
        stack.execute(dayPasses);
        assertThat(pauses.dispatchResumed(connection, 100)).isZero();
        stack.execute(dayPasses);

        assertThat(pauses.dispatchResumed(connection, 100)).isEqualTo(5);
    }

    @Test
    void addingAndRemovingPerTenantReachesTheBacklog() throws SQLException {
        park(LIMIT, "", 5);
        park(LIMIT, "a b", 5);
        table.confirm(connection, TestLimits.perTenant(LIMIT), 2);
        assertThat(wake()).containsExactly("1", "2", "a b1", "a b2");

        stack.execute(COMPLETE, "DELETE FROM tailrace.limit_woken");
        table.confirm(connection, LIMIT, 2);
        assertThat(wake()).containsExactly("3", "a b3");
    }

    @Test
    void tenantThatHasSpentItsRateStaysParkedUntilStockIsNear() throws SQLException {
        table.confirm(connection, TestLimits.perTenant(DAILY), 2);
        park(TestLimits.perTenant(DAILY), "a", 5);
        park(TestLimits.perTenant(DAILY), "b", 5);
        stack.execute(SPEND.formatted("partner/rate/a", 10), SPEND.formatted("partner/rate/b", 9));
        assertThat(wake()).containsExactly("b1", "b2");

        stack.execute(
                "UPDATE tailrace.limit_spent SET last_start = last_start - interval '23:59:56'",
                "UPDATE tailrace.limit_backlog SET spent_until = spent_until - interval '10 minutes'");
        assertThat(wake()).containsExactly("a1", "a2", "b1", "b2");
    }

    @Test
    void tenantIsPutOffOnlyUntilItsNextStartIsNear() throws SQLException {
        table.confirm(connection, TestLimits.perTenant(DAILY), 2);
        park(TestLimits.perTenant(DAILY), "a", 5);
        stack.execute("""
                INSERT INTO tailrace.limit_spent SELECT 'commands', 'partner/rate/a', t, 5, t + interval '24 hours', t
                FROM generate_series(1, 3) n, LATERAL (SELECT now() - interval '23:55' + n * interval '1 minute') s (t)""");

        assertThat(wake()).isEmpty();
        assertThat(Sql.isTrue(connection, """
                SELECT spent_until = (SELECT min(last_start) + interval '24:00:55' FROM tailrace.limit_spent)
                FROM tailrace.limit_backlog""")).isTrue();
    }

    @Test
    void nameThatLeavesSpentRateIsWoken() throws SQLException {
        table.confirm(connection, DAILY, 2);
        park(DAILY, "a", 5);
        stack.execute(SPEND.formatted("partner/rate", 10));
        assertThat(wake()).isEmpty();

        table.confirm(connection, TestLimits.rate("partner", 10, Duration.ofDays(1), "mail"), 2);
        assertThat(wake()).containsExactly("a1", "a2");
    }

    private void park(LimitConfig limit, String tenant, int rows) throws SQLException {
        String insert = """
                INSERT INTO tailrace.internal_command (command_name, tenant_id, hold, place, turn, not_before)
                SELECT 'call', ?, ?, n, 1, 'infinity' FROM generate_series(?, 1, -1) n""";
        Sql.run(connection, insert, tenant, table.park(connection, limit, "call", tenant), rows);
    }

    /** Returns the tenant and place of each pending row that is awake afterwards. */
    private List<String> wake() throws SQLException {
        table.wake(connection);
        return Sql.list(
                connection,
                "SELECT concat(tenant_id, place) FROM tailrace.internal_command" + AWAKE + " ORDER BY 1",
                row -> row.getString(1));
    }
}
