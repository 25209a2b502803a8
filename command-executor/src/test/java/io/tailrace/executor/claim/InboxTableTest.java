package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.InboxOutcome;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.Claim.Verdict;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests claiming and stamping events in the inbox table, mostly on a database that has only the inbox schema. */
@RealParts
class InboxTableTest {

    private static final Duration TRANSACTION_TIMEOUT = Duration.ofSeconds(7);

    private final InboxTable table = new InboxTable("billing", TableNames.DEFAULT, TRANSACTION_TIMEOUT);

    @BeforeEach
    void migrate(Stack stack) throws SQLException {
        ClaimDatabase.migrate(stack, Scope.INBOX);
    }

    @Test
    void claimLocksKeyAndEventEvenWithoutInboxRow(Stack stack) throws Exception {
        UUID first = UUID.randomUUID();
        UUID second = UUID.randomUUID();
        UUID unkeyed = UUID.randomUUID();
        InboxTable other = new InboxTable("shipping", TableNames.DEFAULT, TRANSACTION_TIMEOUT);
        try (Connection one = ClaimDatabase.open(stack);
                Connection two = ClaimDatabase.open(stack)) {
            assertThat(claim(one, first, "k", 1, 0)).isEqualTo(Verdict.RUN);
            assertThat(claim(two, second, "k", 2, 0)).isEqualTo(Verdict.BUSY);
            two.rollback();
            assertThat(claim(two, first, null, 1, 0)).as("locked by event id").isEqualTo(Verdict.BUSY);
            two.rollback();
            assertThat(other.claim(two, request(first, "k", 1, 0, false)).verdict())
                    .as("another subscription")
                    .isEqualTo(Verdict.RUN);
            assertThat(claim(two, unkeyed, null, 1, 0)).isEqualTo(Verdict.RUN);
            assertThat(claim(one, unkeyed, null, 1, 0)).isEqualTo(Verdict.BUSY);
        }
    }

    @Test
    void completionCountsOnlyOnceCommitted(Stack stack) throws Exception {
        UUID id = UUID.randomUUID();
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim claim = table.claim(connection, request(id, "k", 1, 0, false));
            assertThat(table.complete(connection, claim)).isTrue();
            connection.rollback();
            Claim again = table.claim(connection, request(id, "k", 1, 0, false));
            assertThat(again.verdict()).isEqualTo(Verdict.RUN);
            assertThat(again.requireRow().payload()).isEqualTo(Bytes.utf8("{}"));
            assertThat(table.completeAndCommit(connection, again)).isTrue();
            connection.rollback();
            assertThat(claim(connection, id, "k", 1, 0)).isEqualTo(Verdict.SETTLED);
            assertThat(claim(connection, id, "k", 1, 5)).isEqualTo(Verdict.SETTLED);
            connection.rollback();
            assertThat(table.complete(connection, again))
                    .as("the claim was another transaction's")
                    .isFalse();
            assertThat(table.completeAndCommit(connection, again)).isFalse();
        }
    }

    @Test
    void refundNeedsMatchingStampAndIsUndoneByRollback(Stack stack) throws Exception {
        UUID id = UUID.randomUUID();
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim claim = table.claim(connection, request(id, "k", 1, 0, false));
            Stamp failure = table.stamp(connection, claim, Decisions.dead(Reason.RETRIES_EXHAUSTED, "any text"), false)
                    .orElseThrow();
            connection.commit();
            ClaimRequest next = request(id, "k", 1, 1, false);
            Stamp otherRevision = new Stamp(id, 5, 1, failure.place(), 0, null, null, failure.failedMillis());
            Stamp otherTime = new Stamp(id, 1, 1, failure.place(), 0, null, null, 1L);
            table.refundAttempt(connection, otherRevision, claim.requireRow().progress());
            table.refundAttempt(connection, otherTime, claim.requireRow().progress());
            assertThat(table.claim(connection, next).verdict()).isEqualTo(Verdict.DEAD);
            connection.rollback();
            table.refundAttempt(connection, failure, claim.requireRow().progress());
            Claim again = table.claim(connection, next);
            assertThat(again.verdict()).isEqualTo(Verdict.RUN);
            assertThat(again.requireRow().progress().attempts()).isZero();
            assertThat(again.requireRow().progress().error()).isNull();
            assertThat(table.complete(connection, again)).isTrue();
            connection.rollback();
            assertThat(claim(connection, id, "k", 1, 0))
                    .as("the failure remains after the rollback")
                    .isEqualTo(Verdict.REPEAT);
            connection.rollback();
        }
    }

    @Test
    void inboxOnceAndWorkerClaimExcludeEachOther(Stack stack) throws Exception {
        UUID id = UUID.randomUUID();
        var inbox = TailraceClient.builder().build().inbox();
        try (Connection worker = ClaimDatabase.open(stack);
                Connection application = ClaimDatabase.open(stack)) {
            Claim claim = table.claim(worker, request(id, null, 1, 0, false));
            assertThat(inbox.once(application, "billing", id, () -> {})).isEqualTo(InboxOutcome.RUNNING);
            application.rollback();
            assertThat(table.complete(worker, claim)).isTrue();
            worker.commit();
            assertThat(inbox.once(application, "billing", id, () -> {})).isEqualTo(InboxOutcome.DUPLICATE);
            application.rollback();

            UUID other = UUID.randomUUID();
            assertThat(inbox.once(application, "billing", other, () -> {})).isEqualTo(InboxOutcome.RAN);
            assertThat(claim(worker, other, null, 2, 0)).isEqualTo(Verdict.BUSY);
            worker.rollback();
            application.commit();
            assertThat(claim(worker, other, null, 2, 0)).isEqualTo(Verdict.SETTLED);
            worker.rollback();

            // A handler may call Inbox.once for the event that it is handling.
            UUID own = UUID.randomUUID();
            Claim ownClaim = table.claim(worker, request(own, null, 3, 0, false));
            assertThat(inbox.once(worker, "billing", own, () -> {})).isEqualTo(InboxOutcome.RAN);
            assertThat(table.complete(worker, ownClaim)).isTrue();
            worker.commit();

            // That also works on a retry, when the event already has a row.
            UUID retried = UUID.randomUUID();
            table.stamp(
                    worker,
                    table.claim(worker, request(retried, null, 4, 0, false)),
                    Decisions.waiting(1, RetryTime.after(Duration.ZERO), "E: x"),
                    false);
            worker.commit();
            assertThat(inbox.once(application, "billing", retried, () -> {})).isEqualTo(InboxOutcome.WAITING);
            application.rollback();
            Claim second = table.claim(worker, request(retried, null, 4, 1, false));
            assertThat(inbox.once(worker, "billing", retried, () -> {})).isEqualTo(InboxOutcome.RAN);
            assertThat(inbox.once(worker, "billing", retried, () -> {})).isEqualTo(InboxOutcome.DUPLICATE);
            assertThat(table.complete(worker, second)).isTrue();
            worker.commit();
            assertThat(inbox.once(application, "billing", retried, () -> {})).isEqualTo(InboxOutcome.DUPLICATE);
        }
    }

    @Test
    void claimChecksRevisionAndKeyOrder(Stack stack) throws Exception {
        UUID head = UUID.randomUUID();
        UUID next = UUID.randomUUID();
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim claimed = table.claim(connection, request(head, "k", 5, 0, false));
            Stamp stamp = table.stamp(
                            connection,
                            claimed,
                            Decisions.waiting(1, RetryTime.after(Duration.ofHours(1)), "E: x"),
                            false)
                    .orElseThrow();
            assertThat(stamp.revision()).isEqualTo(1);
            assertThat(stamp.attempts()).isEqualTo(1);
            assertThat(stamp.place()).isEqualTo(new Place(1, 5));
            connection.commit();

            Claim blocked = table.claim(connection, request(next, "k", 6, 0, false));
            assertThat(blocked.verdict()).isEqualTo(Verdict.BEHIND);
            assertThat(blocked.blockerId()).isEqualTo(head);
            connection.rollback();
            assertThat(claim(connection, next, "k", 4, 0)).isEqualTo(Verdict.RUN);
            connection.rollback();
            assertThat(claim(connection, head, "k", 5, 0))
                    .as("an older revision")
                    .isEqualTo(Verdict.REPEAT);
            assertThat(claim(connection, head, "k", 5, 1)).isEqualTo(Verdict.EARLY);
            connection.rollback();
        }
    }

    @Test
    void stampsNewAndWaitingEventsAsBlocked(Stack stack) throws Exception {
        UUID fresh = UUID.randomUUID();
        UUID waits = UUID.randomUUID();
        UUID done = UUID.randomUUID();
        UUID inFront = UUID.randomUUID();
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim waiting = table.claim(connection, request(waits, "k", 12, 0, false));
            assertThat(table.stamp(
                            connection, waiting, Decisions.waiting(0, RetryTime.after(Duration.ZERO), null), false))
                    .isPresent();
            connection.commit();
            table.complete(connection, table.claim(connection, request(done, "k", 2, 0, false)));
            connection.commit();
            List<Stamp> stamps = table.stampBlocked(
                    connection,
                    "k",
                    new Place(1, 10).packed(),
                    List.of(
                            request(done, "k", 13, 0, false),
                            request(waits, "k", 12, 1, false),
                            request(fresh, "k", 11, 0, false),
                            request(inFront, "k", 9, 0, false)));
            assertThat(stamps).extracting(Stamp::id).containsExactlyInAnyOrder(fresh, waits);
            assertThat(stamps).allSatisfy(stamp -> assertThat(stamp.attempts()).isZero());
            assertThat(stamps).extracting(Stamp::revision).containsExactlyInAnyOrder(1, 2);
        }
    }

    /** The row's revision is lower after a failover. Its key differs if two events share an id. */
    @Test
    void stampsBlockedEventDespiteLowerRevisionOrDifferentKey(Stack stack) throws Exception {
        UUID head = UUID.randomUUID();
        UUID next = UUID.randomUUID();
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim waiting = table.claim(connection, request(head, "k", 5, 0, false));
            table.stamp(connection, waiting, Decisions.waiting(1, RetryTime.after(Duration.ZERO), null), false);
            waiting = table.claim(connection, request(next, "other", 6, 0, false));
            table.stamp(connection, waiting, Decisions.waiting(1, RetryTime.after(Duration.ZERO), null), false);
            connection.commit();

            Claim blocked = table.claim(connection, request(next, "k", 6, 3, false));
            assertThat(blocked.verdict()).isEqualTo(Verdict.BEHIND);
            assertThat(table.stampBlocked(connection, "k", new Place(1, 6).packed() - 1, List.of(blocked.request())))
                    .singleElement()
                    .satisfies(stamp -> assertThat(stamp.revision()).isEqualTo(4));
        }
    }

    @Test
    void deadEventRunsOnlyForReplayAtItsRevision(Stack stack) throws Exception {
        UUID id = UUID.randomUUID();
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim claimed = table.claim(connection, request(id, "k", 5, 0, false));
            Stamp dead = table.stamp(connection, claimed, Decisions.dead(Reason.REJECTED, "E: x"), false)
                    .orElseThrow();
            connection.commit();
            assertThat(claim(connection, id, "k", 5, 0)).isEqualTo(Verdict.REPEAT);
            table.markDeadLettersPublished(connection, List.of(id), List.of(dead.revision()));
            connection.commit();
            assertThat(claim(connection, id, "k", 5, 0))
                    .as("the dead letter is already published")
                    .isEqualTo(Verdict.SETTLED);
            assertThat(claim(connection, id, "k", 5, dead.revision())).isEqualTo(Verdict.DEAD);
            assertThat(table.claim(connection, request(id, "k", 5, dead.revision() - 1, true))
                            .verdict())
                    .as("replay of an older dead letter")
                    .isNotEqualTo(Verdict.RUN);
            connection.rollback();

            Claim replay = table.claim(connection, request(id, "k", 5, dead.revision(), true));
            assertThat(replay.verdict()).isEqualTo(Verdict.RUN);
            assertThat(replay.requireRow().progress().attempts())
                    .as("attempts are reset")
                    .isZero();
            assertThat(replay.requireRow().progress().error()).isEqualTo("E: x");
            connection.rollback();
            assertThat(claim(connection, id, "k", 5, dead.revision()))
                    .as("the replay was rolled back")
                    .isEqualTo(Verdict.DEAD);
            connection.rollback();
            Claim again = table.claim(connection, request(id, "k", 5, dead.revision(), true));
            assertThat(table.stamp(
                                    connection,
                                    again,
                                    Decisions.waiting(1, RetryTime.after(Duration.ZERO), "E: y"),
                                    false)
                            .orElseThrow()
                            .revision())
                    .isEqualTo(dead.revision() + 1);
            connection.commit();
            assertThat(table.claim(connection, request(id, "k", 5, dead.revision(), true))
                            .verdict())
                    .as("the same replay again")
                    .isEqualTo(Verdict.REPEAT);
        }
    }

    /** The retry time is finite because the inbox computes the remaining wait from it. */
    @Test
    void pausedEventWaitsIndefinitelyWithoutUsingAttempt(Stack stack) throws Exception {
        ClaimDatabase.migrate(stack, Scope.ALL);
        UUID id = UUID.randomUUID();
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim claim = table.claim(connection, request(id, "k", 5, 0, false));
            Stamp paused = table.stamp(
                            connection, claim, new RowDecision.Pause("shop.paid", ErrorDetails.of("E", "x")), false)
                    .orElseThrow();
            connection.commit();
            assertThat(paused.revision()).isEqualTo(1);
            assertThat(paused.attempts()).isZero();
            assertThat(Duration.ofMillis(paused.waitMillis()).toDays()).isBetween(36_500L, 36_530L);

            assertThat(table.claim(connection, request(id, "k", 5, 0, false)).verdict())
                    .isEqualTo(Verdict.REPEAT);
            Claim early = table.claim(connection, request(id, "k", 5, 1, false));
            assertThat(early.verdict()).isEqualTo(Verdict.EARLY);
            assertThat(early.requireRow().progress().attempts()).isZero();
            connection.rollback();
            assertThat(claim(connection, UUID.randomUUID(), "k", 6, 0)).isEqualTo(Verdict.BEHIND);
        }
    }

    @Test
    void reportsUnmetDatabaseRequirementsWithFix(Stack stack) throws Exception {
        InboxTable elsewhere = new InboxTable("billing", new TableNames("elsewhere", "o", "c"), TRANSACTION_TIMEOUT);
        try (Connection connection = ClaimDatabase.open(stack)) {
            assertThat(table.checkRequirements(connection))
                    .singleElement()
                    .asString()
                    .contains("incomplete", "tailrace db migrate");
            connection.commit();
            ClaimDatabase.migrate(stack, Scope.ALL);
            assertThat(table.checkRequirements(connection)).isEmpty();
            assertThat(elsewhere.checkRequirements(connection))
                    .singleElement()
                    .asString()
                    .contains("tailrace db migrate");
        }
    }

    private Verdict claim(Connection connection, UUID id, @Nullable String key, long offset, int revision)
            throws SQLException {
        return table.claim(connection, request(id, key, offset, revision, false))
                .verdict();
    }

    private static ClaimRequest request(UUID id, @Nullable String key, long offset, int revision, boolean replay) {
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
}
