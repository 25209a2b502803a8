package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that no kind of claim runs an event that an erasure has marked. */
@RealParts
class ErasedEventClaimTest {

    private final RowTable table = RowKind.EVENT.table();

    @BeforeEach
    void migrate(Stack stack) throws SQLException {
        ClaimDatabase.migrate(stack, Scope.INBOX);
    }

    @ParameterizedTest
    @CsvSource({
        "k, false, now, SETTLED",
        "'', false, now, SETTLED",
        "k, true, now, SETTLED",
        "'', true, now, RUN",
        "k, false, 1969-12-01, RUN"
    })
    void markAppliesUnlessItMayMeanAnotherEvent(
            String key, boolean needsKey, String erasedAt, Claim.Verdict expected, Stack stack) throws SQLException {
        try (Connection connection = ClaimDatabase.open(stack)) {
            ClaimRequest event = RowKind.EVENT.due(connection, key).get(0);
            stack.execute("INSERT INTO tailrace.erased_event VALUES ('%s', '%s', %s)"
                    .formatted(event.id(), erasedAt, needsKey));

            assertThat(table.claim(connection, event).verdict()).isEqualTo(expected);
        }
    }

    @Test
    void markedEventNeitherSharesATransactionNorQueues(Stack stack) throws SQLException {
        try (Connection connection = ClaimDatabase.open(stack)) {
            List<ClaimRequest> events = RowKind.EVENT.due(connection, "k", "k");
            mark(stack, events.get(1));

            assertThat(claimShared(connection, events))
                    .containsExactly(events.get(0).id());
            assertThat(table.stampBlocked(connection, "k", 0, events))
                    .extracting(Stamp::id)
                    .containsExactly(events.get(0).id());
        }
    }

    @Test
    void replayOrRerunCancelsTheRow(Stack stack) throws SQLException {
        try (Connection connection = ClaimDatabase.open(stack)) {
            for (String status : List.of("PENDING", "DEAD")) {
                ClaimRequest event = RowKind.EVENT.due(connection, "k").get(0);
                mark(stack, event);
                stack.execute(
                        "INSERT INTO tailrace.delivery (subscription, event_id, ordering_key, status, turn) VALUES ('billing', '%s', 'k', '%s', 1)"
                                .formatted(event.id(), status));

                assertThat(Sql.isTrue(
                                connection,
                                "SELECT verdict = 'SETTLED' FROM tailrace.claim_delivery('billing', ?, 's', 'k', 1, 1, ?, false, 0, 60000)",
                                event.id(),
                                status.equals("DEAD")))
                        .as(status)
                        .isTrue();
            }
            assertThat(Sql.list(
                            connection,
                            "SELECT concat(status, ordering_key) FROM tailrace.delivery",
                            row -> row.getString(1)))
                    .containsExactly("CANCELLED", "CANCELLED");
        }
    }

    private List<UUID> claimShared(Connection connection, List<ClaimRequest> events) throws SQLException {
        SharedClaim shared = table.claimMany(connection, events);
        return events.stream()
                .flatMap(event -> shared.take(event, RowKind.NAME).stream())
                .map(Claim::id)
                .toList();
    }

    private static void mark(Stack stack, ClaimRequest event) throws SQLException {
        stack.execute("INSERT INTO tailrace.erased_event VALUES ('%s')".formatted(event.id()));
    }
}
