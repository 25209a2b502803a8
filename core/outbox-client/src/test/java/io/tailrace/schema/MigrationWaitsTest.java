package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a migration's lock timeout names the blocking session, for each kind of lock. */
@RealParts
@Tag("long")
class MigrationWaitsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT pg_advisory_xact_lock(hashtextextended('tailrace migrate tailrace', 0))",
                "LOCK tailrace.schema_version",
                "LOCK tailrace.source",
                "LOCK tailrace.internal_command",
                "LOCK tailrace.outbox IN SHARE MODE",
                "SELECT pg_current_xact_id()"
            })
    void migrationReportsBlockingSession(String blocking, Stack stack) throws Exception {
        Ownership owner = SchemaTestDatabase.ownership(stack);
        String script = Schema.script(TableNames.DEFAULT, Scope.ALL, owner);
        SchemaTestDatabase.runScript(
                stack, script.substring(0, script.lastIndexOf("BEGIN;", script.indexOf("CREATE PUBLICATION"))));
        try (Connection connection = stack.connect()) {
            Migrator migrator = new Migrator(connection, TableNames.DEFAULT, Scope.ALL, owner, 1, _ -> {});
            assertReportsBlocker(stack, blocking, () -> migrator.migrate(Grants.NONE));
        }
    }

    @Test
    void partitioningReportsBlockingSession(Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack);
        try (Connection connection = stack.connect()) {
            assertReportsBlocker(
                    stack,
                    "SELECT FROM tailrace.outbox",
                    () -> Schema.partitionOutbox(connection, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack)));
        }
    }

    private static void assertReportsBlocker(Stack stack, String blocking, SchemaJdbc.SqlAction work) throws Exception {
        try (Connection holder = stack.connect()) {
            String pid =
                    SchemaTestDatabase.rows(holder, "SELECT pg_backend_pid()").get(0);
            holder.setAutoCommit(false);
            SchemaJdbc.run(holder, blocking);
            assertThatThrownBy(work::run).hasMessageContainingAll("pid " + pid + " ", "Fix: ");
        }
    }
}
