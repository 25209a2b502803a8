package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests acquiring, renewing and losing the lease on an event that a webhook gets. Each test has a key of its own. */
@RealParts
class EventLeasesTest {

    private static final Duration LEASE = Duration.ofMinutes(5);
    private static final Duration LIMIT = Duration.ofMinutes(1);

    private static Connection connection;

    private final InboxTable table = InboxTable.withLeases("crm", TableNames.DEFAULT, LIMIT);
    private final Leases leases = new Leases(table);
    private final UUID token = UUID.randomUUID();
    private final String key = UUID.randomUUID().toString();

    @BeforeAll
    static void migrate(Stack stack) throws SQLException {
        ClaimDatabase.migrate(stack, Scope.ALL);
        connection = ClaimDatabase.open(stack);
    }

    @AfterEach
    void rollBack() throws SQLException {
        connection.rollback();
    }

    @AfterAll
    static void close() throws SQLException {
        connection.close();
    }

    @Test
    void firstRequestHoldsRowAndKeyAsALockWould() throws SQLException {
        ClaimRequest event = event(5);
        Claim leased = lease(event);

        assertThat(verdict(event)).as("a copy from a second topic").isEqualTo(Verdict.BUSY);
        assertThat(verdict(event(4))).isEqualTo(Verdict.BUSY);
        assertThat(verdict(event(6))).isEqualTo(Verdict.BUSY);
        assertThat(table.stampBlocked(connection, key, new Place(1, 4).packed(), List.of(event)))
                .isEmpty();
        assertThat(leases.convertToClaim(connection, leased, UUID.randomUUID())).isEmpty();
        assertThat(leases.renew(connection, event, token, LEASE)).isTrue();
        assertThat(leases.completeAndCommit(connection, leased, UUID.randomUUID()))
                .isFalse();
        assertThat(leases.completeAndCommit(connection, leased, token)).isTrue();

        assertThat(verdict(event)).isEqualTo(Verdict.SETTLED);
        assertThat(verdict(event(6))).isEqualTo(Verdict.RUN);
    }

    @Test
    void successOfAnOlderRevisionIsDiscarded() throws SQLException {
        ClaimRequest event = event(5);
        Claim leased = lease(event);
        set(event, "turn = 1");

        assertThat(leases.completeAndCommit(connection, leased, token)).isFalse();
    }

    /** Another worker may be queueing later events behind the leased one. */
    @Test
    void successHoldsTheLockOfItsKey(Stack stack) throws SQLException {
        assertThat(leases.complete(connection, lease(event(5)), token)).isTrue();

        try (Connection other = stack.connect()) {
            String lock = "SELECT pg_try_advisory_xact_lock(tailrace.lock_key('crm', 'ns/db', ?))";
            assertThat(Sql.isTrue(other, lock, key)).isFalse();
        }
    }

    @Test
    void laterEventsQueueBehindALeasedRetry() throws SQLException {
        ClaimRequest event = event(5);
        fail(end(lease(event)));
        assertThat(verdict(event)).isEqualTo(Verdict.REPEAT);

        lease(event.withRevision(1));

        assertThat(verdict(event(6))).isEqualTo(Verdict.BEHIND);
    }

    /** Without its index, the lookup would read the whole subscription for each waiting event. */
    @Test
    void subscriptionWithHandlersLooksOnlyAtTheLeaseOfItsOwnRow() throws SQLException {
        InboxTable ofHandlers = new InboxTable("crm", TableNames.DEFAULT, LIMIT);
        ClaimRequest event = event(5);
        lease(event);

        assertThat(ofHandlers.claim(connection, event).verdict()).isEqualTo(Verdict.BUSY);
        connection.rollback();
        assertThat(ofHandlers.claim(connection, event(6)).verdict()).isEqualTo(Verdict.BEHIND);
    }

    @Test
    void expiredLeaseGoesToFirstTaker() throws SQLException {
        ClaimRequest event = event(5);
        Claim leased = lease(event);
        set(event, "claimed_until = now()");
        assertThat(leases.renew(connection, event, token, LEASE)).isTrue();
        assertThat(verdict(event)).as("the renewal's own transaction").isEqualTo(Verdict.BUSY);

        Claim expired = table.claim(connection, event);
        assertThat(expired.verdict()).isEqualTo(Verdict.EXPIRED);
        assertThat(fail(expired).attempts()).isEqualTo(1);

        assertThat(leases.renew(connection, event, token, LEASE)).isFalse();
        assertThat(leases.convertToClaim(connection, leased, token)).isEmpty();
        assertThat(verdict(event.withRevision(1))).isEqualTo(Verdict.RUN);
    }

    @Test
    void replayWaitsForALaterRequestAndForgetsAnOldLease() throws SQLException {
        ClaimRequest event = event(4);
        table.stamp(connection, table.claim(connection, event), Decisions.dead(Reason.LANE_OVERFLOW, "E: x"), false);
        set(event, "claim_token = gen_random_uuid(), claimed_until = now()");
        ClaimRequest replay = request(event.id(), 4, true).withRevision(1);
        Claim later = lease(event(5));

        assertThat(verdict(replay)).isEqualTo(Verdict.BUSY);
        leases.complete(connection, later, token);
        assertThat(table.claim(connection, replay).verdict()).isEqualTo(Verdict.RUN);
        assertThat(verdict(replay)).isEqualTo(Verdict.RUN);
    }

    /** A rerun reopens a completion that may still have its token, and a planned stop leaves only the time. */
    @Test
    void halfOfALeaseUsesNoAttempt() throws SQLException {
        ClaimRequest event = event(5);
        lease(event);
        for (String half : List.of("claimed_until = NULL", "claim_token = NULL, claimed_until = now()")) {
            set(event, half);
            assertThat(verdict(event)).as(half).isEqualTo(Verdict.RUN);
            assertThat(table.stampBlocked(connection, key, new Place(1, 4).packed(), List.of(event)))
                    .as(half)
                    .hasSize(1);
            connection.rollback();
        }
    }

    @Test
    void lostClaimCannotAcquireLease() throws SQLException {
        Claim old = table.claim(connection, event(1));
        connection.rollback();

        assertThatThrownBy(() -> leases.acquire(connection, old, token, LEASE)).hasMessageContaining("no longer holds");
        Sql.run(connection, RowTable.SAVEPOINT);
        assertThatThrownBy(() -> leases.acquireAndCommit(connection, old, token, LEASE, false))
                .hasMessageContaining("no longer holds");
    }

    @Test
    void onlyAWebhookNeedsTheRightToLease(Stack stack) throws SQLException {
        // The role is rolled back with this transaction.
        Sql.run(connection, """
                CREATE ROLE %1$s; GRANT USAGE ON SCHEMA tailrace TO %1$s; GRANT ALL ON tailrace.delivery TO %1$s;
                GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO %1$s;
                REVOKE EXECUTE ON FUNCTION tailrace.begin_external_delivery FROM %1$s; SET LOCAL ROLE %1$s""".formatted(stack.namespace() + "_worker"));

        assertThat(new InboxTable("billing", TableNames.DEFAULT, LIMIT).checkRequirements(connection))
                .isEmpty();
        assertThat(table.checkRequirements(connection))
                .singleElement()
                .asString()
                .contains("GRANT EXECUTE");
    }

    private Claim lease(ClaimRequest event) throws SQLException {
        Claim claim = table.claim(connection, event);
        assertThat(claim.verdict()).isEqualTo(Verdict.RUN);
        leases.acquireAndCommit(connection, claim, token, LEASE, false);
        return claim;
    }

    private Claim end(Claim leased) throws SQLException {
        return leases.convertToClaim(connection, leased, token).orElseThrow();
    }

    private Stamp fail(Claim claim) throws SQLException {
        Stamp stamp = table.stamp(connection, claim, Decisions.waiting(1, RetryTime.after(Duration.ZERO), "x"), false)
                .orElseThrow();
        connection.commit();
        return stamp;
    }

    private Verdict verdict(ClaimRequest event) throws SQLException {
        Verdict verdict = table.claim(connection, event).verdict();
        connection.rollback();
        return verdict;
    }

    private static void set(ClaimRequest event, String columns) throws SQLException {
        Sql.run(connection, "UPDATE tailrace.delivery SET " + columns + " WHERE event_id = ?", event.id());
        connection.commit();
    }

    private ClaimRequest event(long offset) {
        return request(UUID.randomUUID(), offset, false);
    }

    private ClaimRequest request(UUID id, long offset, boolean isReplay) {
        EventContent.RawMetadata raw = new EventContent.RawMetadata(0, offset, 0);
        EventContent content =
                new EventContent("shop.order", 1, null, false, "application/json", null, Origin.NONE, raw, isReplay);
        return new ClaimRequest(id, "ns/db", key, new Place(1, offset), 0, OptionalLong.empty(), false, content);
    }
}
