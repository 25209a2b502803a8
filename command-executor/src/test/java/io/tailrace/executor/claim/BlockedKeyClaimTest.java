package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a waiting or dead row blocks claims of later rows of its key. */
@RealParts
class BlockedKeyClaimTest {

    private static final Duration TRANSACTION_TIMEOUT = Duration.ofSeconds(7);
    private static final String KEY = "k";

    private final CommandTable commands = new CommandTable(TableNames.DEFAULT, TRANSACTION_TIMEOUT);
    private final InboxTable inbox = new InboxTable("billing", TableNames.DEFAULT, TRANSACTION_TIMEOUT);

    @BeforeEach
    void migrate(Stack stack) throws SQLException {
        ClaimDatabase.migrate(stack, Scope.ALL);
    }

    @Test
    void deadCommandStopsKeyOnlyIfFlagged(Stack stack) throws Exception {
        try (Connection connection = ClaimDatabase.open(stack)) {
            UUID unflagged = insertDead(connection, KEY, 3, false);
            UUID next = insert(connection, KEY);
            assertThat(claim(connection, next, KEY, 6).verdict())
                    .as("an unflagged dead row does not block its key")
                    .isEqualTo(Verdict.RUN);
            connection.rollback();

            UUID stopsKey = insertDead(connection, KEY, 5, true);
            Claim blocked = claim(connection, next, KEY, 6);
            assertThat(blocked.verdict()).isEqualTo(Verdict.BEHIND);
            assertThat(blocked.blockerId()).isEqualTo(stopsKey);
            connection.rollback();
            assertThat(claim(connection, next, KEY, 4).verdict())
                    .as("a lower place, such as an earlier row's replay, is not blocked")
                    .isEqualTo(Verdict.RUN);
            connection.rollback();
            UUID other = insert(connection, "other");
            assertThat(claim(connection, other, "other", 7).verdict()).isEqualTo(Verdict.RUN);
            connection.rollback();
            assertThat(commands.stopsKey(connection, request(stopsKey, KEY, 5, 1)))
                    .isTrue();
            assertThat(commands.stopsKey(connection, request(unflagged, KEY, 3, 1)))
                    .isFalse();

            UUID unkeyed = insertDead(connection, null, 8, true);
            assertThat(commands.stopsKey(connection, request(unkeyed, null, 8, 1)))
                    .as("an unkeyed row stops no key")
                    .isFalse();
        }
    }

    @Test
    void requeuedRowRunsBeforeBlockedRows(Stack stack) throws Exception {
        try (Connection connection = ClaimDatabase.open(stack)) {
            UUID dead = insertDead(connection, KEY, 5, true);
            UUID next = insert(connection, KEY);
            assertThat(queryText(connection, "SELECT tailrace.requeue_command('" + dead + "')"))
                    .isEqualTo("OK");
            connection.commit();
            assertThat(queryText(connection, "SELECT halts FROM tailrace.internal_command WHERE id = '" + dead + "'"))
                    .isEqualTo("f");
            assertThat(claim(connection, next, KEY, 6).blockerId())
                    .as("the requeued row blocks like any waiting row")
                    .isEqualTo(dead);
            connection.rollback();
            Claim again = commands.claim(connection, request(dead, KEY, 5, 2));
            assertThat(again.verdict()).isEqualTo(Verdict.RUN);
            assertThat(commands.completeAndCommit(connection, again)).isTrue();
            assertThat(claim(connection, next, KEY, 6).verdict()).isEqualTo(Verdict.RUN);
        }
    }

    @Test
    void skipUnblocksKeyAndLeavesRowDeadAndRequeueable(Stack stack) throws Exception {
        try (Connection connection = ClaimDatabase.open(stack)) {
            UUID first = insertDead(connection, KEY, 5, true);
            UUID second = insertDead(connection, KEY, 6, true);
            UUID next = insert(connection, KEY);
            assertThat(skip(connection, second)).isEqualTo("NOT_HEAD");
            assertThat(skip(connection, first)).isEqualTo("OK");
            assertThat(claim(connection, next, KEY, 7).blockerId())
                    .as("the key stops at the next dead row")
                    .isEqualTo(second);
            connection.rollback();
            assertThat(skip(connection, second)).isEqualTo("OK");
            assertThat(claim(connection, next, KEY, 7).verdict()).isEqualTo(Verdict.RUN);
            connection.rollback();
            assertThat(queryText(
                            connection,
                            "SELECT status, turn, halts FROM tailrace.internal_command WHERE id = '" + first + "'"))
                    .as("the skip raises the revision")
                    .isEqualTo("DEAD 2 f");
            assertThat(queryText(connection, "SELECT tailrace.requeue_command('" + first + "')"))
                    .isEqualTo("OK");
            connection.commit();
            assertThat(skip(connection, first)).isEqualTo("NOT_DEAD");
            assertThat(skip(connection, insertDead(connection, null, 1, true))).isEqualTo("NOT_HALTED");
            assertThat(skip(connection, UUID.randomUUID())).isEqualTo("NOT_FOUND");
        }
    }

    @Test
    void deadEventStopsSubscriptionKeyUntilReplayed(Stack stack) throws Exception {
        try (Connection connection = ClaimDatabase.open(stack)) {
            UUID dead = UUID.randomUUID();
            UUID next = UUID.randomUUID();
            Claim claimed = inbox.claim(connection, event(dead, KEY, 5, 0, false));
            assertThat(inbox.stamp(connection, claimed, Decisions.dead(Reason.REJECTED, "E: x"), true))
                    .isPresent();
            connection.commit();

            Claim blocked = inbox.claim(connection, event(next, KEY, 6, 0, false));
            assertThat(blocked.verdict()).isEqualTo(Verdict.BEHIND);
            assertThat(blocked.blockerId()).isEqualTo(dead);
            connection.rollback();
            InboxTable shipping = new InboxTable("shipping", TableNames.DEFAULT, TRANSACTION_TIMEOUT);
            assertThat(shipping.claim(connection, event(next, KEY, 6, 0, false)).verdict())
                    .as("another subscription")
                    .isEqualTo(Verdict.RUN);
            connection.rollback();

            Claim replay = inbox.claim(connection, event(dead, KEY, 5, 1, true));
            assertThat(replay.verdict()).isEqualTo(Verdict.RUN);
            connection.rollback();
            assertThat(inbox.stopsKey(connection, event(dead, KEY, 5, 1, false)))
                    .as("the replay was rolled back")
                    .isTrue();
            Claim again = inbox.claim(connection, event(dead, KEY, 5, 1, true));
            assertThat(inbox.completeAndCommit(connection, again)).isTrue();
            assertThat(inbox.stopsKey(connection, event(dead, KEY, 5, 1, false)))
                    .isFalse();
            assertThat(inbox.claim(connection, event(next, KEY, 6, 0, false)).verdict())
                    .isEqualTo(Verdict.RUN);
            connection.rollback();

            Claim unkeyed = inbox.claim(connection, event(UUID.randomUUID(), null, 9, 0, false));
            assertThat(inbox.stamp(connection, unkeyed, Decisions.dead(Reason.REJECTED, "E: x"), true))
                    .isPresent();
            assertThat(inbox.stopsKey(connection, unkeyed.request())).isFalse();
        }
    }

    private UUID insertDead(Connection connection, @Nullable String key, long offset, boolean stopsKey)
            throws SQLException {
        UUID id = insert(connection, key);
        Claim claimed = claim(connection, id, key, offset);
        assertThat(commands.stamp(connection, claimed, Decisions.dead(Reason.REJECTED, "E: x"), stopsKey))
                .isPresent();
        connection.commit();
        return id;
    }

    /** This happens after a failover that lost the latest commits. */
    @Test
    void stampsBlockedRowWhoseRevisionIsLowerThanItsRecord(Stack stack) throws Exception {
        try (Connection connection = ClaimDatabase.open(stack)) {
            insertWaiting(connection, 5);
            UUID next = insert(connection, KEY);
            Claim blocked = commands.claim(connection, request(next, KEY, 6, 3));
            assertThat(blocked.verdict()).isEqualTo(Verdict.BEHIND);
            assertThat(commands.stampBlocked(connection, KEY, new Place(1, 6).packed() - 1, List.of(blocked.request())))
                    .singleElement()
                    .satisfies(stamp -> assertThat(stamp.revision()).isEqualTo(4));
        }
    }

    @Test
    void rescheduledCommandUnblocksKey(Stack stack) throws Exception {
        try (Connection connection = ClaimDatabase.open(stack)) {
            UUID postponed = insertWaiting(connection, 5);
            UUID next = insert(connection, KEY);
            assertThat(claim(connection, next, KEY, 6).verdict()).isEqualTo(Verdict.BEHIND);
            connection.rollback();

            queryText(
                    connection, "SELECT tailrace.reschedule_command('" + postponed + "', now() + interval '30 days')");
            connection.commit();
            assertThat(claim(connection, next, KEY, 6).verdict()).isEqualTo(Verdict.RUN);
            connection.rollback();

            // When it becomes due again, it takes the place of its new record.
            queryText(connection, "SELECT tailrace.run_command_now('" + postponed + "')");
            Claim again = commands.claim(connection, request(postponed, KEY, 7, 3));
            assertThat(again.verdict()).isEqualTo(Verdict.RUN);
            assertThat(again.requireRow().progress().attempts()).isEqualTo(1);
        }
    }

    /** Inserts a command that has failed once and is due for retry. */
    private UUID insertWaiting(Connection connection, long offset) throws SQLException {
        UUID id = insert(connection, KEY);
        Claim failed = claim(connection, id, KEY, offset);
        commands.stamp(connection, failed, Decisions.waiting(1, RetryTime.after(Duration.ZERO), null), false);
        connection.commit();
        return id;
    }

    private Claim claim(Connection connection, UUID id, @Nullable String key, long offset) throws SQLException {
        return commands.claim(connection, request(id, key, offset, 0));
    }

    private static ClaimRequest request(UUID id, @Nullable String key, long offset, int revision) {
        return new ClaimRequest(id, "ns/db", key, new Place(1, offset), revision, OptionalLong.empty(), false, null);
    }

    private static ClaimRequest event(UUID id, @Nullable String key, long offset, int revision, boolean replay) {
        EventContent event = new EventContent(
                "shop.order",
                1,
                Bytes.utf8("{}"),
                false,
                "application/json",
                null,
                Origin.NONE,
                new EventContent.RawMetadata(0, offset, 1_000),
                replay);
        return new ClaimRequest(id, "ns/db", key, new Place(1, offset), revision, OptionalLong.empty(), false, event);
    }

    private static String skip(Connection connection, UUID id) throws SQLException {
        String result = queryText(connection, "SELECT tailrace.skip_command('" + id + "')");
        connection.commit();
        return result;
    }

    private static UUID insert(Connection connection, @Nullable String key) throws SQLException {
        String id = queryText(
                connection,
                "INSERT INTO tailrace.internal_command (command_name, ordering_key) VALUES ('ship', "
                        + (key == null ? "NULL" : "'" + key + "'") + ") RETURNING id");
        connection.commit();
        return UUID.fromString(id);
    }

    /** Returns the columns of the first row, separated by spaces. */
    private static String queryText(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            row.next();
            StringBuilder all = new StringBuilder(String.valueOf(row.getString(1)));
            for (int i = 2; i <= row.getMetaData().getColumnCount(); i++) {
                all.append(' ').append(row.getString(i));
            }
            return all.toString();
        }
    }
}
