package io.tailrace.operations.work;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.operations.trace.RowTrace;
import io.tailrace.operations.trace.StoredDelivery;
import io.tailrace.operations.work.LeaseAdmin.Lease;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what operators see of the executors' stamps and leases, by calling the functions that executors call. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class RunsAndLeasesTest {

    private static final UUID ROW = UUID.fromString(id(1));
    private static final String TOKEN = "'" + id(9) + "'";
    private static final String FENCE = "'%s', 1000, pg_current_xact_id()::text::bigint, 1".formatted(ROW);
    private static final String SNOOZE = "0, NULL, 99999999999999, NULL";
    private static final String OUTAGE = "0, 1000, NULL, 'Unavailable: crm is unavailable'";

    private Stack stack;
    private TableFixture tables;
    private SourceConfig source;

    @BeforeEach
    void insertRows(Stack stack) throws SQLException {
        this.stack = stack;
        tables = TableFixture.on(stack);
        source = tables.config.source();
        tables.insertCommand(1, "PENDING", null, "now()");
        tables.insertInbox("billing", 1, "k", 1, "NULL", 0);
    }

    @Test
    void countsRunsWithAndWithoutAnAttemptAndAcrossAReplay() throws SQLException {
        stamp("waiting", "1, 1000, NULL, 'Failure: no'");
        stamp("waiting", OUTAGE);
        stamp("held", "'mail', 'Unavailable: crm is unavailable'");
        stamp("waiting", SNOOZE);
        assertThat(runs().isSnoozing()).isTrue();
        // None of these follows a run.
        stamp("waiting", "0, 0, NULL, NULL");
        stamp("held", "'mail', NULL");
        stamp("held", "'mail', 'HandlerMissing: the row waits'");
        stamp("dead", "1, 'rejected', 'Failure: never', false");
        stack.execute("SELECT tailrace.requeue_command('" + ROW + "')");
        tables.updateCommand(1, "status = 'COMPLETED', completed_at = now()");

        assertThat(runs().summary()).isEqualTo("2 failed attempts, 2 failed runs that used no attempt and 1 snooze");
        assertThat(runs().count()).isEqualTo(6);
        assertThat(runs().latest())
                .map(Runs.Run::text)
                .startsWith("Run 1 failed", "Run 2 failed without using an attempt")
                .endsWith("Run 4 snoozed", "Run 5 failed", "Run 6 succeeded");

        stack.execute("DELETE FROM tailrace.internal_command");
        stack.execute("INSERT INTO tailrace.internal_command (id, command_name) VALUES ('%s', 'mail')".formatted(ROW));
        assertThat(runs()).as("a later command with the id").isEqualTo(Runs.NONE);
    }

    /** The log has no entry for a run that ends in a cancellation, or whose worker died. */
    @ParameterizedTest
    @CsvSource({"'1', '1, 2'", "'2', '2'", "'1, 3', '1, 3'", "'2, 3', '2, 3, 4'"})
    void givesEachRunItsOwnTime(String logged, String shown) throws SQLException {
        int attempts = Integer.parseInt(shown.substring(shown.length() - 1));
        // Run n fails n minutes after the epoch.
        stack.execute("""
                INSERT INTO tailrace.run_log
                SELECT 'commands', id, created_at, count(*), 0, 0, array_agg(to_timestamp(60 * n) ORDER BY n), array_agg('failed'::text)
                FROM tailrace.internal_command, unnest(ARRAY[%s]) n GROUP BY id, created_at""".formatted(logged));
        tables.updateCommand(
                1,
                "attempts = %1$s, first_failed_at = to_timestamp(60.0001), failed_at = to_timestamp(60 * %1$s + 0.0001)"
                        .formatted(attempts));

        assertThat(runs().latest())
                .allSatisfy(run -> assertThat(run.endedAt().getEpochSecond()).isEqualTo(60 * run.number()))
                .map(run -> String.valueOf(run.number()))
                .containsExactly(shown.split(", "));
    }

    @Test
    void keepsTheLastTwentyRunsAndReportsACommandWithoutAKey() throws SQLException {
        stack.execute("SELECT tailrace.stamp_waiting(%s, %s) FROM generate_series(1, 25)"
                .formatted(FENCE.replace("1000", "2000 + generate_series"), OUTAGE));

        assertThat(runs().latest())
                .hasSize(20)
                .map(Runs.Run::number)
                .startsWith(6L)
                .endsWith(25L);
        assertThat(new PendingCommands(source, Duration.ofMinutes(1))
                        .countByName()
                        .items())
                .map(PendingCommands.NameCounts::failedRuns)
                .containsExactly(25L);
    }

    @Test
    void tracesTheRunsOfAnEvent() throws SQLException {
        for (String values : List.of(OUTAGE, SNOOZE)) {
            tables.updateInbox(1, "turn = 0");
            stack.execute("SELECT tailrace.stamp_delivery_waiting('billing', %s, %s)".formatted(FENCE, values));
        }
        var config = tables.config.subscribing(List.of(new SubscriptionConfig("billing", List.of("a.*"))));

        RowTrace.Delivery delivery =
                StoredDelivery.read(config, "billing", List.of(id(1))).get(0).delivery();
        assertThat(delivery.progress().summary()).isEqualTo("Snoozed by its handler");
        assertThat(delivery.steps())
                .map(RowTrace.Step::text)
                .endsWith("Run 1 failed without using an attempt", "Run 2 snoozed");
    }

    @Test
    void aRoleWithoutTheLogStillStampsAndReads() throws SQLException {
        String role = stack.database() + "_narrow";
        stack.execute("""
                CREATE ROLE %1$s LOGIN; GRANT USAGE ON SCHEMA tailrace TO %1$s;
                GRANT SELECT, UPDATE ON tailrace.internal_command TO %1$s;
                GRANT EXECUTE ON FUNCTION tailrace.stamp_waiting TO %1$s;
                SET ROLE %1$s; SELECT tailrace.stamp_waiting(%2$s, 1, 0, NULL, 'Failure: no'); RESET ROLE""".formatted(role, FENCE));
        source = new SourceConfig(
                source.host(), source.port(), source.database(), role, source.password(), "disable", source.tables());

        assertThat(runs()).isEqualTo(Runs.ofAttempts(1));
    }

    @Test
    void endingALeaseFencesItsHolderAndCountsAsItsExpiry() throws SQLException {
        String lease = "claim_token = " + TOKEN + ", claimed_until = now() + '5 min'";
        tables.updateCommand(1, lease);
        tables.updateInbox(1, lease);
        LeaseAdmin leases = new LeaseAdmin(source);

        assertThat(leases.end(Topics.COMMANDS, ROW)).contains(new Lease(Topics.COMMANDS, ROW, Optional.empty(), true));
        assertThat(leases.find(List.of(Topics.COMMANDS, "billing"), ROW))
                .map(Lease::channel)
                .containsExactly("billing");
        assertThat(leases.end("billing", ROW)).contains(new Lease("billing", ROW, Optional.of("k"), true));

        assertThat(select("renew_external('%s', 9, " + TOKEN + ", 1000)")).isEqualTo("f");
        assertThat(select("renew_external_delivery('billing', '%s', 9, " + TOKEN + ", 1000)"))
                .isEqualTo("f");
        assertThat(commandVerdict()).isEqualTo("EXPIRED");
        assertThat(eventVerdict()).isEqualTo("EXPIRED");
        assertThat(leases.end(Topics.COMMANDS, ROW)).as("a second time").isEmpty();
    }

    @Test
    void endingAReservationUsesNoAttempt() throws SQLException {
        LeaseAdmin leases = new LeaseAdmin(source);
        tables.updateCommand(1, "claim_token = id, claimed_until = now() + '5 min'");
        tables.updateInbox(1, "claimed_until = now() + '5 min'");

        assertThat(leases.end(Topics.COMMANDS, ROW).map(Lease::usesAttempt)).contains(false);
        assertThat(leases.end("billing", ROW).map(Lease::usesAttempt)).contains(false);
        assertThat(commandVerdict()).isEqualTo("RUN");
        assertThat(eventVerdict()).isEqualTo("RUN");

        tables.updateCommand(1, "claim_token = id, not_before = now() + '5 min'");
        assertThat(command().state()).as("while its endpoint works").isEqualTo(RowState.RUNNING);
        assertThat(leases.end(Topics.COMMANDS, ROW)).isPresent();
        assertThat(select("cancel_command('%s')")).isEqualTo("OK");
    }

    @Test
    void reconcileRaisesTheRevisionOfACommandWhoseEndpointIsStillWorking() throws SQLException {
        tables.updateCommand(1, "place = 1, claim_token = id, not_before = now() + '5 min'");
        stack.execute("DELETE FROM tailrace.delivery");

        new Reconciliation(tables.config, Clock.systemUTC()).run(Optional.empty(), false);

        assertThat(commandVerdict()).as("for a record from before").isEqualTo("REPEAT");
    }

    private void stamp(String state, String values) throws SQLException {
        tables.updateCommand(1, "turn = 0");
        stack.execute("SELECT tailrace.stamp_%s(%s, %s)".formatted(state, FENCE, values));
    }

    private String commandVerdict() throws SQLException {
        return select("claim_command('%s', 'shop', NULL, 1, 9, NULL, false, 9000)");
    }

    private String eventVerdict() throws SQLException {
        return select("claim_delivery('billing', '%s', 'shop', 'k', 1, 9, false, false, 0, 9000)");
    }

    /** Returns the first column of a function's result, and rolls back. */
    private String select(String call) throws SQLException {
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            return Sql.one(connection, "SELECT * FROM tailrace." + call.replace("%s", id(1)), row -> row.getString(1));
        }
    }

    private CommandInfo command() {
        return new CommandAdmin(source).find(ROW).orElseThrow();
    }

    private Runs runs() {
        return command().delivery().runs();
    }
}
