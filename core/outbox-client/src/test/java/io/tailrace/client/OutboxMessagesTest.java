package io.tailrace.client;

import static io.tailrace.client.ClientTestDatabase.begin;
import static io.tailrace.client.ClientTestDatabase.guarded;
import static io.tailrace.client.ClientTestDatabase.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the encoding and validation of events that are written as WAL messages. */
@RealParts
class OutboxMessagesTest {

    private static final TailraceClient CLIENT =
            TailraceClient.builder().outboxMode(OutboxMode.MESSAGE).build();

    @Test
    void followsCallersTransactionAndInsertsNoRow(Stack stack) throws Exception {
        ClientTestDatabase.migrate(stack);
        UUID kept;
        UUID last;
        try (Connection connection = begin(stack)) {
            Connection guarded = guarded(connection);
            kept = CLIENT.outbox().publish(guarded, Event.of("shop.kept"));
            Savepoint savepoint = connection.setSavepoint();
            CLIENT.outbox().publish(guarded, Event.of("shop.undone"));
            connection.rollback(savepoint);
            last = CLIENT.outbox().publish(guarded, Event.of("shop.last"));
            connection.commit();
            CLIENT.outbox().publish(guarded, Event.of("shop.undone"));
            connection.rollback();
        }
        try (Connection connection = stack.connect()) {
            assertThatThrownBy(() -> CLIENT.outbox().publish(connection, Event.of("shop.opened")))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("standingAlone()");
        }
        assertThat(slotMessages(stack))
                .containsExactly(
                        "v1 8,36,9,-,-,-,-,-,-,-,-,-,-,-,-;tailrace" + kept + "shop.kept",
                        "v1 8,36,9,-,-,-,-,-,-,-,-,-,-,-,-;tailrace" + last + "shop.last");
        assertThat(value(stack, "SELECT count(*) FROM tailrace.outbox")).isEqualTo("0");
    }

    @Test
    void encodesEveryField(Stack stack) throws Exception {
        ClientTestDatabase.migrate(stack);
        Origin origin = new Origin("tenant", "user", "a,b", "corr", "cause", "00-trace");
        TailraceClient client = TailraceClient.builder()
                .outboxMode(OutboxMode.MESSAGE)
                .origin(() -> origin)
                .build();
        UUID id = UUID.randomUUID();
        try (Connection connection = begin(stack)) {
            Event event = Event.of("shop.paid.v3")
                    .version(3)
                    .key("kä😀")
                    .json(" {\"a\" : 1e400}\n")
                    .contentType("a/b+json")
                    .header("quote\"", "\\ ü")
                    .id(id);
            assertThat(client.outbox().publish(connection, event)).isEqualTo(id);
            UUID binary = client.outbox()
                    .publish(connection, Event.of("shop.paid").binary("ß".getBytes(StandardCharsets.UTF_8), "x/y"));
            connection.commit();
            assertThat(slotMessages(stack))
                    .containsExactly(
                            "v1 8,36,12,1,7,8,21,6,4,3,4,5,8,15,-;tailrace" + id
                                    + "shop.paid.v33kä😀a/b+json{\"quote\\\"\" : \"\\\\ ü\"}tenantusera,bcorrcause00-trace {\"a\" : 1e400}\n",
                            "v1 8,36,9,-,-,3,-,6,4,3,4,5,8,-,2;tailrace" + binary
                                    + "shop.paidx/ytenantusera,bcorrcause00-traceß");
        }
    }

    @Test
    void enforcesColumnAndSizeLimits(Stack stack) throws Exception {
        ClientTestDatabase.migrate(stack);
        assertRefused(stack, "NULL", "", "", "event_name is null", "23502");
        for (String field : List.of(
                "ordering_key 512",
                "content_type 255",
                "tenant_id 64",
                "user_id 64",
                "user_roles 512",
                "correlation_id 64",
                "causation_id 64",
                "traceparent 128")) {
            String name = field.substring(0, field.indexOf(' '));
            int maxLength = Integer.parseInt(field.substring(field.indexOf(' ') + 1));
            assertRefused(stack, "'a.b'", name, "'" + "ä".repeat(maxLength + 1) + "'", name, "23514");
            stack.execute("SELECT tailrace.emit('a.b', %s => '%s')".formatted(name, "ä".repeat(maxLength)));
        }
        assertRefused(stack, "'a.b'", "payload => '1', payload_binary", "'x'", "payload_binary", "23514");
        assertRefused(stack, "'a.b'", "payload", "'{'", "json", "22P02");
        assertRefused(stack, "'a.b'", "headers", "'{'", "json", "22P02");
        assertRefused(stack, "'a.b'", "payload", "to_json(repeat('x', 983040))", "at most 983040 are allowed", "54000");
        String large = "SELECT tailrace.emit('a.b', payload => to_json(repeat('x', 983040)))";
        // A session can only lower the limit. Raising it requires a database setting.
        assertThatThrownBy(() -> stack.execute("SET tailrace.max_message_bytes = 1000000; " + large))
                .hasMessageContaining("at most 983040 are allowed");
        stack.execute("ALTER DATABASE " + stack.database() + " SET tailrace.max_message_bytes = 1000000", large);
        assertThatThrownBy(() -> stack.execute("SET tailrace.max_message_bytes = 983000; " + large))
                .hasMessageContaining("at most 983000 are allowed");
    }

    @Test
    void requiresOnlyExecutePrivilege(Stack stack) throws Exception {
        String role = stack.namespace() + "_app";
        stack.execute(
                "CREATE ROLE " + role + " LOGIN",
                "GRANT CONNECT ON DATABASE " + stack.database() + " TO " + role,
                // A role with this privilege could forge the messages that the schema's functions write.
                """
                DO $do$ DECLARE f regprocedure; BEGIN
                    FOR f IN SELECT oid FROM pg_proc WHERE proname = 'pg_logical_emit_message' LOOP
                        EXECUTE format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', f);
                    END LOOP; END $do$""");
        ClientTestDatabase.migrate(stack, role);
        stack.execute("REVOKE INSERT ON tailrace.outbox FROM " + role);
        try (Connection connection = ClientTestDatabase.connectAs(stack, role)) {
            connection.setAutoCommit(false);
            CLIENT.outbox()
                    .publish(
                            connection,
                            Event.of("shop.paid").key("k").json("{}").header("h", "v"));
            connection.commit();
            assertThatThrownBy(() -> ClientTestDatabase.rows(
                            connection, "SELECT pg_logical_emit_message(true, 'tailrace.outbox', 'forged')"))
                    .hasMessageContaining("permission denied");
            connection.rollback();
        } finally {
            stack.execute("DROP OWNED BY " + role, "DROP ROLE " + role);
        }
        assertThat(slotMessages(stack)).hasSize(1);
    }

    @Test
    void supportsSpecialCharactersInTableNames(Stack stack) throws Exception {
        TableNames specialNames = new TableNames("Schéma \"ß\" 'q' \\", "Aus.gang?\"", "BEFEHLE 表");
        ClientTestDatabase.migrate(stack, specialNames, "postgres");
        TailraceClient client = TailraceClient.builder()
                .tables(specialNames)
                .outboxMode(OutboxMode.MESSAGE)
                .build();
        try (Connection connection = begin(stack)) {
            UUID id = client.outbox().publish(connection, Event.of("shop.paid"));
            connection.commit();
            assertThat(slotMessages(stack))
                    .containsExactly("v1 18,36,9,-,-,-,-,-,-,-,-,-,-,-,-;" + specialNames.schema() + id + "shop.paid");
        }
    }

    private static void assertRefused(
            Stack stack, String name, String parameter, String value, String message, String sqlState) {
        String argument = parameter.isEmpty() ? "" : ", " + parameter + " => " + value;
        assertThatThrownBy(() -> stack.execute("SELECT tailrace.emit(" + name + argument + ")"))
                .as(parameter)
                .hasMessageContaining(message)
                .satisfies(thrown -> assertThat(sqlStateOf(thrown)).isEqualTo(sqlState));
    }

    private static String sqlStateOf(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof SQLException sqlError) {
                return String.valueOf(sqlError.getSQLState());
            }
        }
        return "none";
    }

    /** The contents of the outbox messages that the slot would deliver. */
    private static List<String> slotMessages(Stack stack) throws SQLException {
        String peek =
                "SELECT data FROM pg_logical_slot_peek_binary_changes('%s', NULL, NULL, 'proto_version', '1', 'publication_names', '%s', 'messages', 'true')"
                        .formatted(
                                ClientTestDatabase.ownership(stack).slot(),
                                ClientTestDatabase.ownership(stack).publication());
        List<String> slotMessages = new ArrayList<>();
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement();
                ResultSet changes = statement.executeQuery(peek)) {
            while (changes.next()) {
                ByteBuffer data = ByteBuffer.wrap(changes.getBytes(1));
                if (data.get() == 'M') {
                    assertThat(data.get()).as("transactional").isEqualTo((byte) 1);
                    data.getLong(); // LSN
                    StringBuilder prefix = new StringBuilder();
                    for (byte c = data.get(); c != 0; c = data.get()) {
                        prefix.append((char) c);
                    }
                    if (prefix.toString().equals("tailrace.signature")) {
                        continue;
                    }
                    assertThat(prefix).hasToString("tailrace.outbox");
                    byte[] content = new byte[data.getInt()];
                    data.get(content);
                    slotMessages.add(new String(content, StandardCharsets.UTF_8));
                }
            }
        }
        return slotMessages;
    }
}
