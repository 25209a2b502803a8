package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what keeps the triggers and the replica identity of the captured tables in force. {@link RowRulesTest} tests the rules. */
@RealParts
class TableTriggersTest {

    private static final String COMPLETE =
            "UPDATE tailrace.internal_command SET status = 'COMPLETED', completed_at = now()";

    /** Begins with the empty word. */
    private static final String PATH_FREE_WORDS =
            " BEGIN END IF THEN RETURN PERFORM INSERT INTO VALUES IS NOT NULL AND OR"
                    + " NEW TG_OP TG_TABLE_SCHEMA TG_TABLE_NAME greatest interval RAISE SQLSTATE USING true :: :=";

    @Test
    void completingAndPurgingWriteNoPayloadAndCallNoTrigger(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, payload)
                SELECT 'a', json_agg(gen_random_uuid()) FROM generate_series(1, 5000)""");
        try (Connection connection = stack.connect()) {
            SchemaJdbc.run(connection, "SET tailrace.purging = 'on'");
            for (String sql : List.of(COMPLETE, "DELETE FROM tailrace.internal_command")) {
                String plan = rows(connection, "EXPLAIN (ANALYZE, WAL, FORMAT JSON) " + sql)
                        .get(0);
                assertThat(plan).doesNotContain("Trigger Name");
                // The payload has 200 KB. The margin is for page images after a checkpoint.
                assertThat(Long.parseLong(plan.replaceAll("(?s).*?\"WAL Bytes\": (\\d+).*", "$1")))
                        .isBetween(1L, 100_000L);
            }
        }
    }

    @Test
    void checkReportsAndMigrationRepairsEachWayAroundATrigger(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        try (Connection connection = stack.connect()) {
            Schema.partitionOutbox(connection, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack));
        }
        String insert = "INSERT INTO tailrace.outbox (event_name, tenant_id) VALUES ('a.b', repeat('x', %d))";
        assertRepaired(
                stack, "ALTER TABLE tailrace.outbox_default DISABLE TRIGGER tailrace_check", insert.formatted(65));
        assertRepaired(stack, "DROP TRIGGER tailrace_check ON tailrace.outbox", insert.formatted(65));
        assertRepaired(
                stack,
                "ALTER TABLE tailrace.outbox ENABLE TRIGGER tailrace_check",
                "SET session_replication_role = replica;" + insert.formatted(65));
        assertRepaired(stack, """
                CREATE OR REPLACE TRIGGER tailrace_check AFTER INSERT ON tailrace.outbox
                    FOR EACH ROW EXECUTE FUNCTION tailrace.check_event()""", "UPDATE tailrace.outbox SET tenant_id = repeat('y', 65)");
    }

    @Test
    void migrationRestoresTheFullIdentityWhereTheIndexCannotServe(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        for (String change :
                List.of("CREATE PUBLICATION other FOR TABLE tailrace.internal_command WHERE (tenant_id = 'a')", """
                ALTER PUBLICATION other SET TABLE tailrace.internal_command;
                ALTER TABLE tailrace.internal_command REPLICA IDENTITY USING INDEX tailrace_command_id;
                DROP INDEX tailrace.tailrace_command_id;
                CREATE UNIQUE INDEX tailrace_command_id ON tailrace.internal_command (id)""")) {
            stack.execute(change);
            assertThatThrownBy(() -> stack.execute(COMPLETE)).hasMessageContaining("replica identity");
            assertThat(SchemaTestDatabase.differences(stack))
                    .singleElement()
                    .asString()
                    .contains("publication other");
            SchemaTestDatabase.migrate(stack);
            stack.execute(COMPLETE);
        }
    }

    /** The statement of {@code docs/run/tables.md}. A function keeps the types with which it first ran in a session. */
    @Test
    void openSessionInsertsAfterAColumnsTypeIsRestored(Stack stack) throws Exception {
        try (Connection application = stack.connect()) {
            SchemaTestDatabase.install(application, Scope.ALL);
            String insert =
                    "INSERT INTO tailrace.outbox (event_name, user_id) VALUES ('a.b', 'u'), ('a.b', repeat('€', 64))";
            stack.execute("ALTER TABLE tailrace.outbox ALTER user_id TYPE varchar");
            SchemaJdbc.run(application, insert);
            stack.execute(
                    "ALTER TABLE tailrace.outbox ALTER user_id TYPE text",
                    "ALTER FUNCTION tailrace.fill_event VOLATILE; ALTER FUNCTION tailrace.check_event VOLATILE",
                    "ALTER FUNCTION tailrace.check_row VOLATILE");
            SchemaJdbc.run(application, insert);
        }
    }

    @Test
    void insertFailsWhileALimitedColumnIsRenamed(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute("ALTER TABLE tailrace.outbox RENAME event_name TO other");

        assertThatThrownBy(() -> stack.execute("INSERT INTO tailrace.outbox (other) VALUES ('a.b')"))
                .hasMessageContaining("has no field \"event_name\"");
    }

    /** Every name in such a function must be qualified, or a writer could run code as the owner. */
    @Test
    void functionsWithoutASearchPathQualifyEveryName(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            SchemaTestDatabase.install(connection, Scope.ALL);
            List<String> bodies = rows(connection, """
                    SELECT prosrc FROM pg_proc
                    WHERE pronamespace = 'tailrace'::regnamespace AND prosecdef AND proconfig IS NULL""");

            assertThat(bodies).hasSize(3);
            for (String body : bodies) {
                String code = body.replaceAll("--.*|'[^']*'|OPERATOR\\(pg_catalog\\.[^)]+\\)", " ")
                        .replaceAll("(NEW|pg_catalog|\"tailrace\")\\.\\w+", " ");
                // What is left of the syntax looks up no name. A CASE with an operand would.
                assertThat(code.replaceAll("CASE WHEN|MESSAGE =|\\b\\d+\\b", " ")
                                .split("[\\s(),;]+", -1))
                        .isSubsetOf(PATH_FREE_WORDS.split(" ", -1));
            }
        }
    }

    /** PostgreSQL shortens the table's part of a constraint's name. */
    @Test
    void errorNamesTheConstraintThatALongTableNameHad(Stack stack) throws Exception {
        String name = "events_" + "x".repeat(50);
        SchemaTestDatabase.migrate(stack, new TableNames("tailrace", name, "commands"), Scope.ALL);
        stack.execute("CREATE TABLE public.%s (user_id text CHECK (length(user_id) <= 64))".formatted(name));
        String constraint = SchemaTestDatabase.value(
                stack, "SELECT conname FROM pg_constraint WHERE conrelid = 'public.%s'::regclass".formatted(name));

        assertThatThrownBy(() ->
                        stack.execute("INSERT INTO tailrace.%s (event_name, user_id) VALUES ('a.b', repeat('x', 65))"
                                .formatted(name)))
                .hasMessageContaining("violates check constraint \"%s\"", constraint);
    }

    private static void assertRepaired(Stack stack, String change, String overlong) throws SQLException {
        stack.execute(change, overlong);
        assertThat(SchemaTestDatabase.differences(stack))
                .as(change)
                .singleElement()
                .asString()
                .contains("trigger");
        assertThat(SchemaTestDatabase.migrate(stack).done())
                .singleElement()
                .asString()
                .startsWith("repaired trigger");
        assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
        assertThatThrownBy(() -> stack.execute(overlong)).as(change).hasMessageContaining("outbox_tenant_id_check");
    }
}
