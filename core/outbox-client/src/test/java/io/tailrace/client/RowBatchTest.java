package io.tailrace.client;

import static io.tailrace.client.ClientTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that batch calls write the same rows as single calls, in order. */
@RealParts
class RowBatchTest {

    private static final String SPECIAL_CHARACTERS = "\"{NULL}\", \\ \n😀";
    private static final Origin ORIGIN = new Origin("t", "u", "r", "co", "ca", "tp");
    private static final TailraceClient CLIENT =
            TailraceClient.builder().origin(() -> ORIGIN).build();

    @BeforeEach
    void migrate(Stack stack) throws SQLException {
        ClientTestDatabase.migrate(stack);
    }

    @Test
    void tenThousandCommandsTakeTwoStatementsAndKeepTheirOrder(Stack stack) throws SQLException {
        List<Command> commands = IntStream.range(0, 10_000)
                .mapToObj(n -> Command.of("a").json("" + n))
                .toList();
        try (Connection connection = ClientTestDatabase.begin(stack)) {
            List<UUID> ids = CLIENT.commands()
                    .scheduleAll(ClientTestDatabase.guarded(connection), commands, Duration.ofHours(1));

            assertThat(rows(connection, "SELECT payload, id FROM tailrace.internal_command ORDER BY ctid"))
                    .isEqualTo(IntStream.range(0, 10_000)
                            .mapToObj(n -> n + "|" + ids.get(n))
                            .toList());
            assertThat(
                            rows(
                                    connection,
                                    "SELECT count(DISTINCT cmin::text), min(run_at) > now() + '59 min' FROM tailrace.internal_command"))
                    .containsExactly("2|t");
        }
    }

    /** The client makes most of these ids itself, and must not take the time for them from an application's id. */
    @Test
    void idsOfSingleRowsRiseWithTheDatabasesClock(Stack stack) throws SQLException {
        Event old = Event.of("a.old").id(UUID.fromString("01000000-0000-7000-8000-000000000000"));
        try (Connection connection = ClientTestDatabase.begin(stack)) {
            List<String> ids = new ArrayList<>(rows(connection, "SELECT tailrace.new_id()"));
            Outbox outbox = TailraceClient.create().outbox();
            for (int n = 0; n < 20; n++) {
                ids.add(outbox.publish(connection, Event.of("a.b")).toString());
                outbox.publishAll(connection, List.of(old, old));
            }

            assertThat(ids).isSorted();
            assertThat(rows(connection, "SELECT id FROM tailrace.outbox WHERE event_name = 'a.b' ORDER BY ctid"))
                    .isEqualTo(ids.subList(1, ids.size()));
        }
    }

    @Test
    void publishAllMatchesSingleCallsInBothOutboxModes(Stack stack) throws SQLException {
        List<Event> events = variants(Event.of("a.b").version(2)).stream()
                .map(event -> event.id(UUID.randomUUID()))
                .toList();
        try (Connection connection = ClientTestDatabase.begin(stack)) {
            for (OutboxMode mode : OutboxMode.values()) {
                Outbox outbox = TailraceClient.builder()
                        .origin(() -> ORIGIN)
                        .outboxMode(mode)
                        .build()
                        .outbox();
                List<UUID> ids = outbox.publishAll(connection, events);
                for (int n = 0; n < events.size(); n++) {
                    assertThat(outbox.publish(connection, events.get(n))).isEqualTo(ids.get(n));
                }
            }
            rows(connection, "SELECT set_config('synchronous_commit', 'on', true)");
            connection.commit();
            assertHalvesEqual(rows(
                    connection,
                    "SELECT to_jsonb(o) - 'occurred_at', payload, headers FROM tailrace.outbox o ORDER BY ctid"));
            // A message of pgoutput starts with 'M', its flags and its LSN.
            assertHalvesEqual(rows(connection, """
                    SELECT substr(c.data, 11) FROM tailrace.source s, pg_logical_slot_peek_binary_changes(s.slot::name, NULL, NULL,
                        'proto_version', '1', 'publication_names', s.publication, 'messages', 'true') c WHERE substr(c.data, 1, 1) = 'M'
                        AND substr(c.data, 11, 18) <> 'tailrace.signature'"""));

            connection.setAutoCommit(true);
            assertThat(CLIENT.outbox().publishAll(connection, List.of())).isEmpty();
            assertThatThrownBy(() -> CLIENT.outbox().publishAll(connection, events))
                    .hasMessageContaining("autocommit");
        }
    }

    @Test
    void scheduleAllMatchesSingleCalls(Stack stack) throws SQLException {
        List<Instant> times = List.of(
                Instant.MAX,
                Instant.MIN,
                Instant.parse("-0100-02-03T04:05:06.000000001Z"),
                Instant.parse("+12345-01-01T00:00:00Z"));
        Command plain = Command.of("a").maxAttempts(3);
        try (Connection connection = ClientTestDatabase.begin(stack)) {
            for (Command base : List.of(plain, plain.dedup("d", OnDuplicate.REPLACE))) {
                List<Command> commands = variants(base);
                CLIENT.commands().scheduleAll(connection, commands, times);
                for (int n = 0; n < commands.size(); n++) {
                    CLIENT.commands().schedule(connection, commands.get(n), times.get(n));
                }
                assertHalvesEqual(rows(connection, """
                        SELECT to_jsonb(c) - '{id,created_at,status,completed_at}'::text[], payload, headers
                        FROM tailrace.internal_command c ORDER BY created_at"""));
                connection.rollback();
            }
        }
    }

    @Test
    void resolvesDuplicatesInListOrder(Stack stack) throws SQLException {
        Command plain = Command.of("a");
        Command ignored = plain.dedup("d", OnDuplicate.IGNORE);
        try (Connection connection = ClientTestDatabase.begin(stack)) {
            List<UUID> ids = CLIENT.commands()
                    .scheduleAll(connection, List.of(ignored.key("1"), plain.key("2"), ignored.key("3")));
            assertThat(ids.get(2)).isEqualTo(ids.get(0));
            assertThatThrownBy(() -> CLIENT.commands()
                            .scheduleAll(connection, List.of(plain.dedup("d", OnDuplicate.REJECT), plain.key("4"))))
                    .isInstanceOfSatisfying(
                            DuplicateCommandException.class,
                            duplicate -> assertThat(duplicate.pending()).isEqualTo(ids.get(0)));
            assertThat(rows(connection, "SELECT ordering_key FROM tailrace.internal_command ORDER BY ctid"))
                    .containsExactly("1", "2", "4");
        }
    }

    private static <R extends Row<R>> List<R> variants(R row) {
        return List.of(
                row,
                row.key(SPECIAL_CHARACTERS)
                        .json("{ \"a\":\"\\\"\" }")
                        .header(SPECIAL_CHARACTERS, SPECIAL_CHARACTERS)
                        .header("NULL", ""),
                row.key("NULL").binary(new byte[] {0, -1, '\\'}, "x/y"),
                row.key("").binary(new byte[0], "x/y"));
    }

    private static void assertHalvesEqual(List<String> written) {
        assertThat(written).hasSize(8);
        assertThat(written.subList(0, 4)).isEqualTo(written.subList(4, 8));
    }
}
