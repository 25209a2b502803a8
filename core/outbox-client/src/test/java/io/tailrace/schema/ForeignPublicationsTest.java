package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Tests Tailrace's tables when another tool's publication includes their updates and deletes. */
@RealParts
class ForeignPublicationsTest {

    @Test
    void upgradedTablesAllowDeletesWithPublicationForAllTables(Stack stack) throws Exception {
        String script = Schema.script(TableNames.DEFAULT, Scope.ALL, SchemaTestDatabase.ownership(stack));
        SchemaTestDatabase.runScript(stack, script.substring(0, script.indexOf("BEGIN;\n\n-- V012")));
        stack.execute("CREATE PUBLICATION other FOR ALL TABLES");
        SchemaTestDatabase.migrate(stack);

        assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
        deleteFromEveryTable(stack);
    }

    @Test
    void migrationSetsReplicaIdentityOnNewPartition(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute(
                "CREATE PUBLICATION other FOR TABLES IN SCHEMA tailrace WITH (publish_via_partition_root = true)",
                "INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')");
        try (Connection connection = stack.connect()) {
            Schema.partitionOutbox(connection, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack));
        }
        stack.execute(
                "CREATE TABLE public.later PARTITION OF tailrace.outbox FOR VALUES FROM ('2999-01-01') TO ('3000-01-01')",
                "INSERT INTO tailrace.outbox (event_name, occurred_at) VALUES ('a.b', '2999-02-01')");

        assertThat(SchemaTestDatabase.differences(stack))
                .singleElement()
                .asString()
                .contains("publication other", "ALTER TABLE public.later REPLICA IDENTITY FULL");
        assertThat(SchemaTestDatabase.migrate(stack).done())
                .containsExactly("set REPLICA IDENTITY FULL on public.later");
        deleteFromEveryTable(stack);
    }

    @Test
    void reportsColumnListOnlyIfItBlocksChanges(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute(
                "CREATE PUBLICATION inserts FOR TABLE tailrace.outbox (id) WITH (publish = 'insert')",
                "CREATE PUBLICATION keyed FOR TABLE tailrace.delivery (subscription, event_id) WHERE (subscription = 'a')",
                "CREATE PUBLICATION filtered FOR TABLE tailrace.outbox WHERE (event_name = 'a.b')");
        assertThat(SchemaTestDatabase.differences(stack)).isEmpty();

        for (String table :
                new String[] {"internal_command (status)", "delivery (event_id)", "delivery WHERE (turn > 0)"}) {
            stack.execute("CREATE PUBLICATION other FOR TABLE tailrace." + table);
            assertThatThrownBy(() -> deleteFromEveryTable(stack)).hasMessageContaining("replica identity");
            assertThat(SchemaTestDatabase.differences(stack))
                    .singleElement()
                    .asString()
                    .contains("publication other");
            stack.execute("DROP PUBLICATION other");
        }
        deleteFromEveryTable(stack);
    }

    private static void deleteFromEveryTable(Stack stack) throws SQLException {
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            for (String table : SchemaTestDatabase.rows(
                    connection, "SELECT tablename FROM pg_tables WHERE schemaname = 'tailrace'")) {
                SchemaJdbc.run(connection, "DELETE FROM tailrace." + table);
            }
            connection.rollback();
        }
    }
}
