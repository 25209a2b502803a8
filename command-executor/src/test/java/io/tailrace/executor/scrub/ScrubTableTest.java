package io.tailrace.executor.scrub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.executor.scrub.ScrubTable.RowReference;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the SQL that erases secrets from the payload and header columns of a row. */
@RealParts
class ScrubTableTest {

    private static final SecretPaths PATHS =
            SecretPaths.of(List.of("customer.card", "lines[*].pin", "no.such.path", "total.amount", "headers.api-key"));

    private final ScrubTable events = ScrubTable.ofEvents(TableNames.DEFAULT);
    private final ScrubTable commands = ScrubTable.ofCommands(TableNames.DEFAULT);

    @SuppressWarnings("NullAway.Init") // by beforeEach
    private Stack stack;

    @SuppressWarnings("NullAway.Init") // by beforeEach
    private Connection connection;

    @BeforeEach
    void migrate(Stack given) throws SQLException {
        stack = given;
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        connection = stack.connect();
        Schema.migrate(
                connection,
                TableNames.DEFAULT,
                Scope.ALL,
                Ownership.of(new Namespace(stack.namespace()), stack.database()));
        connection.setAutoCommit(false);
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    @Test
    void erasesOnlyConfiguredPathsAndIsIdempotent() throws SQLException {
        UUID id = insertEvent(
                "{ \"customer\":{\"card\":{\"no\":\"4711\"},\"name\":\"\\u00e9\"}, \"lines\":[{\"pin\":1},{\"pin\":[2]},3], \"total\":1e2 }",
                null,
                null,
                "{\"API-Key\":\"4711\",\"region\":\"eu\"}");

        assertThat(events.scrub(connection, id, PATHS)).isTrue();
        assertThat(column(id, "payload::text"))
                .as("fields, elements and values of unexpected shape are erased; whitespace and escapes are kept")
                .isEqualTo(
                        "{ \"customer\":{\"card\":null,\"name\":\"\\u00e9\"}, \"lines\":[{\"pin\":null},{\"pin\":null},null], \"total\":null }");
        assertThat(column(id, "headers::text"))
                .isEqualTo("{\"tailrace-scrubbed\":\"true\",\"API-Key\":\"\",\"region\":\"eu\"}");
        assertThat(column(id, "event_name || ordering_key || tenant_id")).isEqualTo("sales.placedkacme");

        String ctid = column(id, "ctid::text");
        assertThat(events.scrub(connection, id, PATHS)).isFalse();
        assertThat(column(id, "ctid::text")).isEqualTo(ctid);
        assertThat(events.scrub(connection, UUID.randomUUID(), PATHS)).isFalse();
    }

    @Test
    void erasesWholeBinaryPayloadUnlessItIsJson() throws SQLException {
        UUID json = insertEvent(null, "{\"customer\":{\"card\":1}}", "application/json", null);
        UUID other = insertEvent(null, "card=4711", "text/plain", "{\"region\":\"eu\"}");
        UUID untyped = insertEvent(null, "{\"customer\":{\"card\":1}}", null, null);
        for (UUID id : List.of(json, other, untyped)) {
            assertThat(events.scrub(connection, id, PATHS)).isTrue();
        }
        assertThat(column(json, "convert_from(payload_binary, 'UTF8')")).isEqualTo("{\"customer\":{\"card\":null}}");
        assertThat(column(other, "payload_binary::text")).isNull();
        assertThat(column(other, "headers::text")).isEqualTo("{\"tailrace-scrubbed\":\"true\",\"region\":\"eu\"}");
        assertThat(column(untyped, "payload_binary::text")).isNull();
    }

    @Test
    void erasesEveryNameThatIsHiddenAndMarksOnlyChangedRows() throws SQLException {
        SecretPaths paths = SecretPaths.of(List.of("cardNumber", "headers.*"));
        UUID changed = insertEvent("{\"card_number\":1,\"CardNumber\":2,\"card\":3}", null, null, " { } ");
        UUID unchanged = insertEvent("{\"cardNumber\":null}", null, null, null);

        assertThat(events.scrub(connection, changed, paths)).isTrue();
        assertThat(events.scrub(connection, changed, paths)).isFalse();
        assertThat(events.scrub(connection, unchanged, paths)).isFalse();

        assertThat(column(changed, "concat(payload, headers)"))
                .isEqualTo("{\"card_number\":null,\"CardNumber\":null,\"card\":3}{\"tailrace-scrubbed\":\"true\"}");
        assertThat(column(unchanged, "headers::text")).isNull();
    }

    @Test
    void skipsEventsWithDuplicateId() throws SQLException {
        UUID id = insertEvent("{\"customer\":{\"card\":1}}", null, null, null);
        stack.execute("INSERT INTO tailrace.outbox (id, event_name) VALUES ('" + id + "', 'sales.other')");
        assertThat(events.scrub(connection, id, PATHS)).isFalse();
    }

    /** A WAL message may reuse the id of a row that is not yet delivered. */
    @Test
    void skipsRowWithSameIdButDifferentNameOrKey() throws SQLException {
        UUID id = insertEvent("{\"customer\":{\"card\":1}}", null, null, null);
        assertThat(events.scrub(connection, new RowReference(id, "sales.other", "k"), PATHS))
                .isFalse();
        assertThat(events.scrub(connection, new RowReference(id, "sales.placed", "k-2"), PATHS))
                .isFalse();
        assertThat(events.scrub(connection, new RowReference(id, "sales.placed", id.toString()), PATHS))
                .as("an unkeyed event uses its id as record key")
                .isFalse();
        assertThat(events.scrub(connection, new RowReference(id, "sales.placed", "k"), PATHS))
                .isTrue();
    }

    /** A trigger's error message may contain the whole row. */
    @Test
    void describesRejectedUpdateWithoutServerMessage() throws SQLException {
        UUID id = insertEvent("{\"customer\":{\"card\":4711}}", null, null, null);
        stack.execute(
                "CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'no: %', OLD; END $$",
                "CREATE TRIGGER keep BEFORE UPDATE ON tailrace.outbox FOR EACH ROW EXECUTE FUNCTION keep()");
        assertThatThrownBy(() -> events.scrub(connection, id, PATHS))
                .hasMessageContaining("4711")
                .isInstanceOfSatisfying(
                        SQLException.class,
                        error -> assertThat(ScrubTable.describe(error)).isEqualTo("sqlState=P0001"));
        connection.rollback();
        stack.execute(
                "DROP TRIGGER keep ON tailrace.outbox",
                "ALTER TABLE tailrace.outbox ADD CONSTRAINT has_card CHECK (payload::text LIKE '%4711%')");
        assertThatThrownBy(() -> events.scrub(connection, id, PATHS))
                .isInstanceOfSatisfying(
                        SQLException.class,
                        error ->
                                assertThat(ScrubTable.describe(error)).isEqualTo("sqlState=23514 constraint=has_card"));
        connection.rollback();
    }

    @Test
    void aNewPartitionThatAnotherToolPublishesDoesNotStopScrubbing() throws SQLException {
        try (Connection owner = stack.connect()) {
            Schema.partitionOutbox(
                    owner, TableNames.DEFAULT, Ownership.of(new Namespace(stack.namespace()), stack.database()));
        }
        stack.execute(
                "CREATE PUBLICATION other FOR ALL TABLES",
                "CREATE TABLE tailrace.later PARTITION OF tailrace.outbox FOR VALUES FROM ('2999-01-01') TO (MAXVALUE)");
        UUID id = insertEvent("{\"customer\":{\"card\":4711}}", null, null, null);
        assertThat(events.scrub(connection, id, PATHS)).isTrue();
    }

    @Test
    void scrubsOnlyCompletedOrCancelledCommands() throws SQLException {
        for (String status : List.of("PENDING", "DEAD", "COMPLETED", "CANCELLED")) {
            UUID id = UUID.randomUUID();
            stack.execute("INSERT INTO tailrace.internal_command (id, command_name, status, payload) VALUES ('" + id
                    + "', 'charge', '" + status + "', '{\"customer\":{\"card\":1}}')");
            boolean isDone = status.equals("COMPLETED") || status.equals("CANCELLED");
            assertThat(commands.scrub(connection, id, PATHS)).as(status).isEqualTo(isDone);
        }
    }

    @Test
    void distinguishesUncommittedRowFromMissingRow() throws SQLException {
        try (Connection writer = stack.connect()) {
            writer.setAutoCommit(false);
            UUID id = UUID.randomUUID();
            long xid;
            try (ResultSet row = writer.createStatement()
                    .executeQuery("INSERT INTO tailrace.outbox (id, event_name) VALUES ('" + id
                            + "', 'sales.placed') RETURNING pg_current_xact_id()::text::bigint & 4294967295")) {
                row.next();
                xid = row.getLong(1);
            }
            assertThat(events.isNotYetVisible(connection, id, xid)).isTrue();
            writer.rollback();
            connection.commit();
            assertThat(events.isNotYetVisible(connection, id, xid)).isFalse();
        }
    }

    @Test
    void distinguishesUncommittedCancelFromPendingCommand() throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute("INSERT INTO tailrace.internal_command (id, command_name) VALUES ('" + id + "', 'charge')");
        try (Connection writer = stack.connect()) {
            writer.setAutoCommit(false);
            long xid;
            try (ResultSet row = writer.createStatement()
                    .executeQuery("UPDATE tailrace.internal_command SET status = 'CANCELLED' WHERE id = '" + id
                            + "' RETURNING pg_current_xact_id()::text::bigint & 4294967295")) {
                row.next();
                xid = row.getLong(1);
            }
            assertThat(commands.isNotYetVisible(connection, id, xid)).isTrue();
            writer.rollback();
            connection.commit();
            assertThat(commands.isNotYetVisible(connection, id, xid)).isFalse();
        }
    }

    private UUID insertEvent(
            @Nullable String json, @Nullable String binary, @Nullable String contentType, @Nullable String headers)
            throws SQLException {
        try (Connection writer = stack.connect();
                PreparedStatement insert = writer.prepareStatement("""
                        INSERT INTO tailrace.outbox (event_name, ordering_key, tenant_id, payload, payload_binary, content_type, headers)
                        VALUES ('sales.placed', 'k', 'acme', ?::json, convert_to(?, 'UTF8'), ?, ?::json) RETURNING id""")) {
            insert.setString(1, json);
            insert.setString(2, binary);
            insert.setString(3, contentType);
            insert.setString(4, headers);
            try (ResultSet row = insert.executeQuery()) {
                row.next();
                return row.getObject(1, UUID.class);
            }
        }
    }

    private @Nullable String column(UUID id, String expression) throws SQLException {
        try (ResultSet row = connection
                .createStatement()
                .executeQuery("SELECT " + expression + " FROM tailrace.outbox WHERE id = '" + id + "'")) {
            row.next();
            return row.getString(1);
        }
    }
}
