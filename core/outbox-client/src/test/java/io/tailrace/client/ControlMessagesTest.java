package io.tailrace.client;

import static io.tailrace.client.ClientTestDatabase.begin;
import static io.tailrace.client.ClientTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the WAL messages that report command changes: only committed ones appear, in order with the inserts. */
@RealParts
class ControlMessagesTest {

    private static final Commands COMMANDS = TailraceClient.create().commands();

    @BeforeEach
    void migrate(Stack stack) throws Exception {
        ClientTestDatabase.migrate(stack);
    }

    @Test
    void emitsOnlyCommittedChangesInOrder(Stack stack) throws Exception {
        UUID id;
        UUID rolledBack;
        try (Connection connection = begin(stack)) {
            id = COMMANDS.schedule(connection, Command.of("mail").key("k\"1"), Instant.parse("2030-01-01T00:00:00Z"));
            rolledBack = COMMANDS.schedule(connection, Command.of("other"));
            connection.commit();
            COMMANDS.cancel(connection, rolledBack);
            connection.rollback();
            COMMANDS.reschedule(connection, id, Instant.parse("2030-01-01T00:00:00.0000001Z"));
            COMMANDS.schedule(connection, Command.of("last"));
            COMMANDS.reschedule(connection, id, Instant.MAX);
            COMMANDS.cancel(connection, id);
            connection.commit();
        }
        assertThat(slotChanges(stack))
                .containsExactly(
                        "insert",
                        "insert",
                        controlMessage("reschedule", id, 0, "null", "1893456000001"),
                        "insert",
                        controlMessage("reschedule", id, 0, "null", "9223372036854775807"),
                        controlMessage("cancel", id, 0, "null", "9223372036854775807"));
    }

    @Test
    void changingStampedCommandRaisesItsRevision(Stack stack) throws Exception {
        UUID id;
        try (Connection connection = begin(stack)) {
            id = COMMANDS.schedule(connection, Command.of("mail").key("k\"1"));
            rows(
                    connection,
                    "WITH stamped AS (UPDATE tailrace.internal_command SET place = 281474976710661, turn = 4, attempts = 3, hold = 'mail', not_before = now() + interval '1 hour' RETURNING id) SELECT FROM stamped");
            assertThat(COMMANDS.runNow(connection, id)).isEqualTo(CommandChange.OK);
            assertThat(
                            rows(
                                    connection,
                                    "SELECT turn, attempts, hold, not_before <= clock_timestamp(), run_at = not_before FROM tailrace.internal_command"))
                    .containsExactly("5|3|null|t|t");
            // A postponed command gives up its place, so that it does not block its key.
            COMMANDS.reschedule(connection, id, Instant.parse("2031-01-01T00:00:00Z"));
            assertThat(rows(
                            connection,
                            "SELECT turn, run_at = '2031-01-01Z', place, not_before FROM tailrace.internal_command"))
                    .containsExactly("7|t|null|null");
            connection.commit();
        }
        List<String> slotChanges = slotChanges(stack);
        assertThat(slotChanges).hasSize(4);
        assertThat(slotChanges.get(1))
                .contains("\"run-now\"")
                .contains("\"turn\" : 5")
                .contains("\"place\" : 281474976710661");
        assertThat(slotChanges.get(2))
                .as("the lane dispatches the command immediately")
                .startsWith(controlMessage("reschedule", id, 6, "281474976710661", "")
                        .replace("}", ""))
                .doesNotContain("1924992000000");
        assertThat(slotChanges.get(3)).isEqualTo(controlMessage("reschedule", id, 7, "null", "1924992000000"));
    }

    @Test
    void requeueResetsAttemptsOfDeadCommandOnce(Stack stack) throws Exception {
        try (Connection connection = begin(stack)) {
            UUID id = COMMANDS.schedule(connection, Command.of("mail").dedup("d", OnDuplicate.REJECT));
            assertThat(rows(connection, "SELECT tailrace.requeue_command('" + id + "')"))
                    .containsExactly("NOT_DEAD");
            rows(
                    connection,
                    "WITH stamped AS (UPDATE tailrace.internal_command SET status = 'DEAD', place = 7, turn = 5, attempts = 5, last_error = 'e', reason = 'rejected', announced_at = now(), completed_at = now() RETURNING id) SELECT FROM stamped");
            UUID duplicate = COMMANDS.schedule(connection, Command.of("mail").dedup("d", OnDuplicate.REJECT));
            assertThat(rows(connection, "SELECT tailrace.requeue_command('" + id + "')"))
                    .containsExactly("DUPLICATE");
            COMMANDS.cancel(connection, duplicate);
            assertThat(rows(
                            connection,
                            "SELECT tailrace.requeue_command('" + id + "'), tailrace.requeue_command('" + id + "')"))
                    .containsExactly("OK|NOT_DEAD");
            assertThat(rows(
                            connection,
                            "SELECT status, turn, attempts, place, last_error, reason, announced_at, completed_at FROM tailrace.internal_command WHERE id = '"
                                    + id + "'"))
                    .containsExactly("PENDING|6|0|7|e|rejected|null|null");
            connection.commit();
        }
        // The requeue that hit a duplicate emits nothing. Only the cancel and the successful requeue do.
        assertThat(slotChanges(stack))
                .hasSize(4)
                .last()
                .asString()
                .contains("\"requeue\"")
                .contains("\"turn\" : 6");
    }

    @Test
    void replaceCancelsCommandAndInsertsCopy(Stack stack) throws Exception {
        try (Connection connection = begin(stack)) {
            UUID id = COMMANDS.schedule(
                    connection,
                    Command.of("mail")
                            .key("k")
                            .json("{ }")
                            .header("h", "1")
                            .dedup("d", OnDuplicate.REJECT)
                            .maxAttempts(2),
                    Instant.parse("2030-01-01T00:00:00Z"));
            String kept = "command_name, ordering_key, headers::text, dedup_key, max_attempts, run_at, status";
            assertThat(rows(
                            connection,
                            "SELECT outcome, new_id <> '" + id + "' FROM tailrace.replace_command('" + id
                                    + "', '[1 ]')"))
                    .containsExactly("OK|t");
            assertThat(rows(connection, "SELECT outcome, new_id FROM tailrace.replace_command('" + id + "')"))
                    .containsExactly("NOT_PENDING|null");
            assertThat(rows(connection, "SELECT payload, " + kept + " FROM tailrace.internal_command ORDER BY id"))
                    .containsExactly(
                            "{ }|mail|k|{\"h\" : \"1\"}|d|2|2030-01-01 00:00:00+00|CANCELLED",
                            "[1 ]|mail|k|{\"h\" : \"1\"}|d|2|2030-01-01 00:00:00+00|PENDING");
            connection.commit();
        }
        assertThat(slotChanges(stack)).hasSize(3).satisfies(slotChanges -> {
            assertThat(slotChanges.get(1)).contains("\"cancel\"");
            assertThat(slotChanges.get(2)).isEqualTo("insert");
        });
    }

    private static String controlMessage(String action, UUID id, int revision, String place, String runAt) {
        return "{\"schema\" : \"tailrace\", \"act\" : \"%s\", \"id\" : \"%s\", \"name\" : \"mail\", \"key\" : \"k\\\"1\", \"turn\" : %d, \"place\" : %s, \"runAt\" : %s}"
                .formatted(action, id, revision, place, runAt);
    }

    /** Returns the slot's inserts and control messages, without transaction and table metadata. */
    private static List<String> slotChanges(Stack stack) throws SQLException {
        String peek =
                "SELECT data FROM pg_logical_slot_peek_binary_changes('%s', NULL, NULL, 'proto_version', '1', 'publication_names', '%s', 'messages', 'true')"
                        .formatted(
                                ClientTestDatabase.ownership(stack).slot(),
                                ClientTestDatabase.ownership(stack).publication());
        List<String> slotChanges = new ArrayList<>();
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement();
                ResultSet changes = statement.executeQuery(peek)) {
            while (changes.next()) {
                ByteBuffer data = ByteBuffer.wrap(changes.getBytes(1));
                byte type = data.get();
                if (type == 'I') {
                    slotChanges.add("insert");
                } else if (type == 'M') {
                    if (!new String(data.array(), StandardCharsets.ISO_8859_1).startsWith("tailrace.signature", 10)) {
                        slotChanges.add(decodeMessage(data));
                    }
                } else {
                    assertThat((char) type).isIn('B', 'C', 'R', 'Y');
                }
            }
        }
        return slotChanges;
    }

    private static String decodeMessage(ByteBuffer data) {
        assertThat(data.get()).as("flags: transactional").isEqualTo((byte) 1);
        data.getLong();
        StringBuilder prefix = new StringBuilder();
        for (byte b = data.get(); b != 0; b = data.get()) {
            prefix.append((char) b);
        }
        assertThat(prefix).hasToString("tailrace.control");
        byte[] content = new byte[data.getInt()];
        data.get(content);
        return new String(content, StandardCharsets.UTF_8);
    }
}
