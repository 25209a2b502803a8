package io.tailrace.client;

import static io.tailrace.client.ClientTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Go and .NET send the zero value of its type for a field that nobody has set. It counts as NULL. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class ZeroValuesTest {

    private static final UUID NIL = new UUID(0, 0);
    private static final String YEAR_ONE = "'0001-01-01T00:00:00Z'";
    private static final List<String> TEXTS = List.of(
            "content_type", "tenant_id", "user_id", "user_roles", "correlation_id", "causation_id", "traceparent");

    private Connection sql;

    @BeforeEach
    void open(Stack stack) throws SQLException {
        ClientTestDatabase.migrate(stack);
        sql = stack.connect();
    }

    @AfterEach
    void close() throws SQLException {
        sql.close();
    }

    @Test
    void anInsertGetsTheDefaults() throws SQLException {
        String event = "INSERT INTO tailrace.outbox (event_name, %s) VALUES ('a.b', %s) RETURNING %s";
        String command = "INSERT INTO tailrace.internal_command (command_name, %s) VALUES ('a.b', %s) RETURNING %s";
        for (String insert : List.of(event, command)) {
            assertTrue(insert.formatted("id", "'" + NIL + "'", "id <> '" + NIL + "'"));
            for (String column : TEXTS) {
                assertTrue(insert.formatted(column, "''", column + " IS NULL"));
            }
            assertTrue(insert.formatted(
                    "ordering_key, tenant_id, user_id",
                    "'', 'north', ''",
                    "(ordering_key, tenant_id) = ('', 'north')"));
        }
        assertTrue(event.formatted("event_version", "0", "event_version IS NULL"));
        assertTrue(event.formatted("event_version, user_id", "2, ''", "event_version = 2"));
        assertTrue(command.formatted("dedup_key", "''", "dedup_key IS NULL"));
        assertTrue(command.formatted("run_at", YEAR_ONE, "run_at = now()"));
    }

    /** Under another id, its header would not count, and the router would publish it. */
    @Test
    void aReceivedEventKeepsItsId() throws SQLException {
        assertTrue("""
                INSERT INTO tailrace.outbox (id, event_name, headers) VALUES ('%1$s', 'a.b', '{"tailrace.received":"%1$s shop"}')
                RETURNING id = '%1$s'""".formatted(NIL));
    }

    @Test
    void emitWritesTheMessageThatNullWouldGive() throws SQLException {
        String id = rows(
                        sql,
                        "SELECT tailrace.emit('a.b', id => '%s', event_version => 0, %s => '')"
                                .formatted(NIL, String.join(" => '', ", TEXTS)))
                .get(0);

        assertThat(id).isNotEqualTo(NIL.toString());
        assertThat(rows(sql, """
                SELECT convert_from(substr(data, position('v1 ' IN data)), 'UTF8')
                FROM pg_replication_slots, pg_logical_slot_peek_binary_changes(slot_name, NULL, NULL,
                    'proto_version', '1', 'publication_names', slot_name::text, 'messages', 'true')
                WHERE database = current_database() AND position('tailrace.outbox' IN data) > 0""")).containsExactly("v1 8,36,3,-,-,-,-,-,-,-,-,-,-,-,-;tailrace" + id + "a.b");
    }

    @Test
    void functionsOfCommandsAndSchedulesTreatThemAsNull() throws SQLException {
        String schedule =
                "SELECT scheduled FROM tailrace.schedule_command('a', '%s', run_at => 'infinity', id => '%s')";
        String id = rows(sql, schedule.formatted("d", NIL)).get(0);
        assertThat(id).isNotEqualTo(NIL.toString());

        assertTrue("SELECT outcome = 'OK' FROM tailrace.replace_command('%s', '1', %s)".formatted(id, YEAR_ONE));
        assertTrue("SELECT run_at = 'infinity' FROM tailrace.internal_command WHERE status = 'PENDING'");
        assertThatThrownBy(() -> rows(sql, schedule.formatted("", NIL))).hasMessageContaining("dedup_key is required");
        rows(sql, "SELECT tailrace.declare_schedule('nightly', 'a', '@daily', zone => '')");
        assertTrue("SELECT zone = 'UTC' FROM tailrace.list_schedules()");
    }

    @Test
    void theClientReturnsTheIdsThatTheRowsHave() throws SQLException {
        TailraceClient client = TailraceClient.create();
        Event event = Event.of("a.b.v2").id(NIL).standingAlone();
        Command command = Command.of("a").id(NIL).standingAlone();
        List<UUID> ids = new ArrayList<>();
        for (int twice = 0; twice < 2; twice++) {
            ids.add(client.outbox().publish(sql, event.version(0)));
            ids.add(client.commands().schedule(sql, command));
        }
        ids.addAll(client.commands().scheduleAll(sql, List.of(command, command)));

        assertThat(rows(sql, "SELECT id FROM tailrace.outbox UNION SELECT id FROM tailrace.internal_command"))
                .map(UUID::fromString)
                .containsExactlyInAnyOrderElementsOf(ids);
    }

    private void assertTrue(String query) throws SQLException {
        assertThat(rows(sql, query)).as(query).containsExactly("t");
    }
}
