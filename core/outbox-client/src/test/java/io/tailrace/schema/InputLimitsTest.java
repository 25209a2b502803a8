package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the write privileges and row size limits that the schema enforces. */
@RealParts
class InputLimitsTest {

    @Test
    void writerRoleHasNoInboxAccess(Stack stack) throws Exception {
        String role = stack.namespace() + "_web";
        stack.execute("CREATE ROLE " + role);
        String rights =
                "SELECT has_function_privilege('%1$s', 'tailrace.complete_delivery(text,uuid)', 'EXECUTE'), has_table_privilege('%1$s', 'tailrace.outbox', 'INSERT'), has_function_privilege('%1$s', 'tailrace.cancel_command(uuid)', 'EXECUTE')"
                        .formatted(role);
        try (Connection connection = stack.connect()) {
            for (boolean writes : List.of(false, true)) {
                Grants grants = new Grants(writes ? List.of() : List.of(role), writes ? List.of(role) : List.of());
                Schema.migrate(
                        connection,
                        TableNames.DEFAULT,
                        Scope.ALL,
                        SchemaTestDatabase.ownership(stack),
                        grants,
                        _ -> {});
                assertThat(SchemaTestDatabase.rows(connection, rights)).containsExactly(writes ? "f|t|t" : "t|t|t");
            }
        } finally {
            stack.execute("DROP OWNED BY " + role, "DROP ROLE " + role);
        }
    }

    @Test
    void warnsAboutPublicEmitPrivilegeUntilRevoked(Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack);
        try (Connection connection = stack.connect()) {
            assertThat(Schema.messageNotice(connection, TableNames.DEFAULT)).isEmpty();
            Schema.acceptUnsignedMessages(connection, TableNames.DEFAULT);
            String notice = Schema.messageNotice(connection, TableNames.DEFAULT).orElseThrow();
            SchemaJdbc.run(connection, notice.substring(notice.indexOf("REVOKE"), notice.lastIndexOf(';')));
            assertThat(Schema.messageNotice(connection, TableNames.DEFAULT)).isEmpty();
        }
    }

    /** The error of a constraint would quote the row, with the rights of the function's owner. */
    @Test
    void sizeLimitOfUpgradedTablesQuotesNoStoredCommand(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(
                    connection, SchemaTestDatabase.ownership(stack), UpgradeTest.SECOND_RELEASE, false);
            SchemaTestDatabase.migrate(stack);
            stack.execute("""
                    INSERT INTO tailrace.internal_command (command_name, status, place, payload_binary, user_id)
                    SELECT name, status, place, convert_to(repeat(repeat('x', 1024), kib), 'UTF8'), 'private'
                    FROM (VALUES ('dead', 'DEAD', NULL, 32768), ('placed', 'PENDING', 1, 32768), ('small', 'PENDING', NULL, 1))
                        v (name, status, place, kib)""");
            String call = "SELECT tailrace.%s::text FROM tailrace.internal_command WHERE command_name = '%s'";

            assertSoftly(softly -> List.of(
                            call.formatted("requeue_command(id)", "dead"),
                            call.formatted("reschedule_command(id, 'infinity')", "placed"),
                            call.formatted("replace_command(id)", "placed"),
                            call.formatted("replace_command(id, to_json(repeat(repeat('x', 1024), 65536)))", "small"))
                    .forEach(sql -> softly.assertThatThrownBy(() -> SchemaJdbc.run(connection, sql))
                            .as(sql)
                            .hasMessageContaining("row_size_check")
                            .hasMessageNotContaining("private")));
            assertThat(SchemaTestDatabase.rows(connection, call.formatted("run_command_now(id)", "placed")))
                    .containsExactly("OK");
            assertThat(SchemaTestDatabase.rows(connection, call.formatted("replace_command(id, '1')", "placed")))
                    .singleElement()
                    .asString()
                    .startsWith("(OK,");
        }
    }

    /** A row too large for the engine's memory fails at insert. Existing rows are not affected. */
    @Test
    void rejectsRowTooLargeToCapture(Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack);
        String large = "convert_to(repeat(repeat('x', 1000), 40000), 'UTF8')";
        try (Connection connection = stack.connect()) {
            for (String insert : List.of(
                    "outbox (event_name, payload_binary) VALUES ('a.b', " + large + ")",
                    "outbox (event_name) VALUES (repeat(repeat('x', 1000), 70000))",
                    "internal_command (command_name, payload_binary) VALUES ('a', " + large + ")")) {
                assertThatThrownBy(() -> SchemaJdbc.run(connection, "INSERT INTO tailrace." + insert))
                        .as(insert)
                        .hasMessageContaining("row_size_check");
            }
            // An existing command that exceeds the limit can still run.
            SchemaJdbc.run(connection, """
                    INSERT INTO tailrace.internal_command (command_name, content_type) VALUES ('a', repeat('x', 99));
                    DO $do$ BEGIN
                        EXECUTE replace(pg_get_functiondef('tailrace.check_row'::regproc), '67108864', '0');
                    END $do$""");
            assertThat(
                            SchemaTestDatabase.rows(
                                    connection,
                                    "SELECT verdict, tailrace.complete_command(c.id, 0, claim_xid) FROM tailrace.internal_command c, tailrace.claim_command(c.id, 's', NULL, 1, 0, NULL, false, 60000)"))
                    .containsExactly("RUN|t");
        }
    }
}
