package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests acquiring, renewing and losing the lease on a command that an external handler runs. */
@RealParts
class CommandLeasesTest {

    private static final Duration LEASE = Duration.ofMinutes(5);

    private final CommandTable table = new CommandTable(TableNames.DEFAULT, Duration.ofSeconds(7));
    private final Leases leases = new Leases(table);
    private final UUID token = UUID.randomUUID();

    @BeforeEach
    void migrate(Stack stack) throws SQLException {
        ClaimDatabase.migrate(stack, Scope.ALL);
    }

    @Test
    void activeLeaseReservesRowAndKey(Stack stack) throws Exception {
        UUID smaller = insert(stack, "k");
        UUID leased = insert(stack, "k");
        UUID greater = insert(stack, "k");
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            Claim claimed = acquireLease(connection, leased, 5);
            // The row is busy regardless of the record's revision.
            assertThat(claim(connection, leased, 5, 0)).isEqualTo(Verdict.BUSY);
            assertThat(claim(connection, leased, 5, 1)).isEqualTo(Verdict.BUSY);
            assertThat(claim(connection, smaller, 4, 0)).isEqualTo(Verdict.BUSY);
            assertThat(claim(connection, greater, 6, 0)).isEqualTo(Verdict.BEHIND);
            // A waiting row with a lower place cannot stamp the leased row as blocked.
            assertThat(table.stampBlocked(connection, "k", new Place(1, 4).packed(), List.of(claimed.request())))
                    .isEmpty();
            connection.rollback();

            assertThat(leases.convertToClaim(connection, claimed, UUID.randomUUID()))
                    .isEmpty();
            connection.rollback();
            assertThat(leases.completeAndCommit(connection, claimed, UUID.randomUUID()))
                    .isFalse();
            assertThat(leases.completeAndCommit(connection, claimed, token)).isTrue();
            assertThat(claim(connection, greater, 6, 0)).isEqualTo(Verdict.RUN);
        }
    }

    @Test
    void expiredLeaseGoesToFirstTaker(Stack stack) throws Exception {
        UUID id = insert(stack, "k");
        UUID other = insert(stack, null);
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            Claim claimed = acquireLease(connection, id, 5);
            expire(stack, id);
            // The original worker can still renew after a stall.
            assertThat(leases.renew(connection, claimed.request(), token, LEASE))
                    .isTrue();
            connection.commit();
            assertThat(claim(connection, id, 5, 0)).isEqualTo(Verdict.BUSY);
            expire(stack, id);
            // Another worker takes over, but only once it commits.
            assertThat(claim(connection, id, 5, 0)).isEqualTo(Verdict.EXPIRED);
            Claim expired = table.claim(connection, request(id, "k", 5, 0));
            assertThat(expired.verdict()).isEqualTo(Verdict.EXPIRED);
            Stamp stamp = table.stamp(
                            connection, expired, Decisions.waiting(1, RetryTime.after(Duration.ZERO), "gone"), false)
                    .orElseThrow();
            assertThat(stamp.attempts()).isEqualTo(1);
            assertThat(stamp.place()).isEqualTo(new Place(1, 5));
            connection.commit();
            assertThat(leases.renew(connection, claimed.request(), token, LEASE))
                    .isFalse();
            assertThat(leases.convertToClaim(connection, claimed, token)).isEmpty();
            connection.rollback();
            assertThat(claim(connection, id, 5, 1)).isEqualTo(Verdict.RUN);

            // An operator can cancel the command.
            Claim cancelled = acquireLease(connection, other, 6);
            expire(stack, other);
            stack.execute("SELECT tailrace.cancel_command('" + other + "')");
            assertThat(leases.renew(connection, cancelled.request(), token, LEASE))
                    .isFalse();
            assertThat(leases.convertToClaim(connection, cancelled, token)).isEmpty();
            assertThat(leases.completeAndCommit(connection, cancelled, token)).isFalse();
            connection.rollback();

            // An operator can also run it now. A renewal would block that run, although its own result could not be
            // stored.
            UUID runNow = insert(stack, "h");
            Claim overtaken = acquireLease(connection, runNow, 7);
            expire(stack, runNow);
            stack.execute("SELECT tailrace.run_command_now('" + runNow + "')");
            assertThat(leases.renew(connection, overtaken.request(), token, LEASE))
                    .isFalse();
            connection.rollback();
            // The row runs, and the lost run counts as an attempt.
            Claim again = table.claim(connection, request(runNow, "h", 7, 1));
            assertThat(again.verdict()).isEqualTo(Verdict.RUN);
            assertThat(again.requireRow().progress().attempts()).isEqualTo(1);
            assertThat(again.requireRow().progress().error()).startsWith("ClaimExpired: ");
        }
    }

    @Test
    void reservationKeepsAnEarlierCommandWaitingAndUsesNoAttempt(Stack stack) throws Exception {
        UUID earlier = insert(stack, "k");
        UUID id = insert(stack, "k");
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            reserve(connection, id);
            assertThat(claim(connection, id, 5, 0)).isEqualTo(Verdict.BUSY);
            assertThat(claim(connection, earlier, 4, 0)).isEqualTo(Verdict.BUSY);

            expire(stack, id);
            assertThat(claim(connection, earlier, 4, 0)).isEqualTo(Verdict.RUN);
            ClaimRequest request = request(id, "k", 5, 0);
            assertThat(table.claim(connection, request).verdict()).isEqualTo(Verdict.RUN);
            assertThat(table.stampBlocked(connection, "k", new Place(1, 4).packed(), List.of(request)))
                    .hasSize(1);
            connection.rollback();

            stack.execute("SELECT tailrace.run_command_now('" + id + "')");
            Claim again = table.claim(connection, request(id, "k", 5, 1));
            assertThat(again.requireRow().progress().attempts()).isZero();
        }
    }

    @Test
    void lostClaimCannotAcquireLease(Stack stack) throws Exception {
        UUID id = insert(stack, null);
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            Claim old = table.claim(connection, request(id, null, 1, 0));
            connection.rollback();
            org.assertj.core.api.Assertions.assertThatThrownBy(() -> leases.acquire(connection, old, token, LEASE))
                    .isInstanceOf(SQLException.class);
            connection.rollback();
            Claim claimed = acquireLease(connection, id, 1);
            // The claim's transaction has ended. Stamping requires converting the lease back to a claim.
            assertThat(table.stamp(connection, claimed, Decisions.dead(Reason.REJECTED, "E: x"), false))
                    .isEmpty();
        }
    }

    private Claim acquireLease(Connection connection, UUID id, long offset) throws SQLException {
        Claim claimed = table.claim(connection, request(id, keyOf(connection, id), offset, 0));
        assertThat(claimed.verdict()).isEqualTo(Verdict.RUN);
        leases.acquireAndCommit(connection, claimed, token, LEASE, false);
        return claimed;
    }

    private void reserve(Connection connection, UUID id) throws SQLException {
        Claim leased = acquireLease(connection, id, 5);
        Claim claimed = leases.convertToClaim(connection, leased, token).orElseThrow();
        leases.reserve(connection, claimed, LEASE);
        connection.commit();
    }

    private static @Nullable String keyOf(Connection connection, UUID id) throws SQLException {
        try (var select =
                connection.prepareStatement("SELECT ordering_key FROM tailrace.internal_command WHERE id = ?")) {
            select.setObject(1, id);
            try (ResultSet row = select.executeQuery()) {
                row.next();
                return row.getString(1);
            }
        }
    }

    private Verdict claim(Connection connection, UUID id, long offset, int revision) throws SQLException {
        Verdict verdict =
                table.claim(connection, request(id, "k", offset, revision)).verdict();
        connection.rollback();
        return verdict;
    }

    private static void expire(Stack stack, UUID id) throws SQLException {
        stack.execute(
                "UPDATE tailrace.internal_command SET claimed_until = clock_timestamp() - interval '1 second' WHERE id = '"
                        + id + "'");
    }

    private static ClaimRequest request(UUID id, @Nullable String key, long offset, int revision) {
        return new ClaimRequest(id, "ns/db", key, new Place(1, offset), revision, OptionalLong.empty(), false, null);
    }

    private static UUID insert(Stack stack, @Nullable String key) throws SQLException {
        try (Connection connection = stack.connect();
                var insert = connection.prepareStatement(
                        "INSERT INTO tailrace.internal_command (command_name, ordering_key) VALUES ('call', ?) RETURNING id")) {
            insert.setString(1, key);
            try (ResultSet row = insert.executeQuery()) {
                row.next();
                return row.getObject(1, UUID.class);
            }
        }
    }
}
