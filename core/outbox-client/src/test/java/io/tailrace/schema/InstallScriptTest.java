package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.PersianLocale;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
class InstallScriptTest {

    private static final TableNames SPECIAL_NAMES =
            new TableNames("Schéma \"ß\" 'q' \\", "Aus.gang\"", "BEFEHLE ${x} 表");

    @Test
    void scriptCreatesSameSchemaAsMigration(Stack stack) throws Exception {
        String script = PersianLocale.during(
                () -> Schema.script(TableNames.DEFAULT, Scope.ALL, SchemaTestDatabase.ownership(stack)));
        SchemaTestDatabase.runScript(stack, script);

        assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
        assertThat(SchemaTestDatabase.migrate(stack).changed()).isFalse();
        assertThatThrownBy(() -> SchemaTestDatabase.runScript(stack, script)).hasMessageContaining("already exists");
        assertThat(SchemaTestDatabase.migrate(stack).changed()).isFalse();
    }

    @Test
    void inboxCanBeInstalledAlone(Stack stack) throws Exception {
        SchemaTestDatabase.runScript(
                stack, Schema.script(TableNames.DEFAULT, Scope.INBOX, SchemaTestDatabase.ownership(stack)));

        try (Connection connection = stack.connect()) {
            assertThat(Schema.differences(connection, TableNames.DEFAULT, Scope.INBOX))
                    .isEmpty();
            assertThat(
                            SchemaTestDatabase.rows(
                                    connection,
                                    "SELECT relname FROM pg_class WHERE relnamespace = 'tailrace'::regnamespace AND relkind = 'r' ORDER BY 1"))
                    .containsExactly("delivery", "erased_event", "inbox_owner", "schema_version");
            assertThat(SchemaTestDatabase.rows(connection, "SELECT FROM pg_publication"))
                    .isEmpty();
            assertThat(SchemaTestDatabase.rows(
                            connection, "SELECT FROM pg_replication_slots WHERE database = current_database()"))
                    .isEmpty();
            // An inbox-only schema can be extended to the full schema.
            assertThat(Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, SchemaTestDatabase.ownership(stack))
                            .done())
                    .contains("applied V001 tables")
                    .doesNotContain("applied V001 inbox");
        }
    }

    @Test
    void supportsSpecialCharactersInTableNames(Stack stack) throws Exception {
        SchemaTestDatabase.runScript(
                stack,
                Schema.script(SPECIAL_NAMES, Scope.ALL, SchemaTestDatabase.ownership(stack), List.of("postgres")));

        try (Connection connection = stack.connect()) {
            assertThat(Schema.differences(connection, SPECIAL_NAMES)).isEmpty();
            assertThat(Schema.migrate(connection, SPECIAL_NAMES, Scope.ALL, SchemaTestDatabase.ownership(stack))
                            .changed())
                    .isFalse();
            SchemaTestDatabase.runScript(
                    stack, Schema.partitionScript(SPECIAL_NAMES, SchemaTestDatabase.ownership(stack)));
            assertThat(Schema.differences(connection, SPECIAL_NAMES)).isEmpty();
            SchemaJdbc.run(
                    connection,
                    "ALTER TABLE " + SPECIAL_NAMES.qualified(SPECIAL_NAMES.internalCommand())
                            + " ALTER id DROP DEFAULT");
            assertThat(Schema.differences(connection, SPECIAL_NAMES))
                    .singleElement()
                    .asString()
                    .startsWith(
                            "schema mismatch in \"Schéma \"\"ß\"\" 'q' \\\".\"BEFEHLE ${x} 表\": default of column id is none, expected \"Schéma");
        }
    }

    @Test
    @Tag("long")
    void scriptOfTheTablesSupportsThemToo(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            String script = PersianLocale.during(
                    () -> Schema.tablesScript(SPECIAL_NAMES, new Grants(List.of("postgres"), List.of())));
            SchemaJdbc.run(connection, script);
            SchemaJdbc.run(connection, "TRUNCATE " + SPECIAL_NAMES.qualified("schema_version") + ";" + script);

            assertThat(Schema.tableDifferences(connection, SPECIAL_NAMES)).isEmpty();
        }
    }

    @Test
    void rejectsNameContainingDollarQuote() {
        TableNames names = new TableNames("a$sql$b", "outbox", "internal_command");
        assertThatThrownBy(() -> Schema.script(names, Scope.ALL, new Ownership("shop", "shop", "shop")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("a$sql$b");
    }
}
