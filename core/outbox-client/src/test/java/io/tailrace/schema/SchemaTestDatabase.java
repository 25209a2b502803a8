package io.tailrace.schema;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** Migration, script and query helpers for the schema tests. */
final class SchemaTestDatabase {

    private SchemaTestDatabase() {}

    static Ownership ownership(Stack stack) {
        return Ownership.of(new Namespace(stack.namespace()), stack.database());
    }

    /** Migrates from a template. For tests of the schema, as opposed to tests of its migration. */
    static void migrateQuickly(Stack stack) throws SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        migrate(stack);
    }

    static MigrationReport migrate(Stack stack) throws SQLException {
        return migrate(stack, TableNames.DEFAULT, Scope.ALL);
    }

    static MigrationReport migrate(Stack stack, TableNames tables, Scope scope) throws SQLException {
        try (Connection connection = stack.connect()) {
            return Schema.migrate(connection, tables, scope, ownership(stack));
        }
    }

    static List<Difference> differences(Stack stack) throws SQLException {
        try (Connection connection = stack.connect()) {
            return Schema.differences(connection, TableNames.DEFAULT);
        }
    }

    /** All rows, columns joined by {@code |}, a NULL as {@code null}. */
    static List<String> rows(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            List<String> all = new ArrayList<>();
            int columns = rows.getMetaData().getColumnCount();
            while (rows.next()) {
                List<String> row = new ArrayList<>();
                for (int i = 1; i <= columns; i++) {
                    row.add(String.valueOf(rows.getString(i)));
                }
                all.add(String.join("|", row));
            }
            return all;
        }
    }

    static String value(Stack stack, String query) throws SQLException {
        try (Connection connection = stack.connect()) {
            return rows(connection, query).get(0);
        }
    }

    /** Runs a script like psql: one transaction at a time, stopping at the first error. */
    static void runScript(Stack stack, String script) throws SQLException {
        try (Connection connection = stack.connect()) {
            for (String part : script.split("(?m)^(?=BEGIN;$)|(?<=^COMMIT;$)", -1)) {
                if (!part.isBlank()) {
                    SchemaJdbc.run(connection, part.replaceAll("(?m)^(BEGIN|COMMIT);$", ""));
                }
            }
        }
    }

    /** Applies the files of this build, without publication and slot. */
    static void install(Connection connection, Scope scope) throws SQLException {
        SqlTemplate template = SqlTemplate.of(TableNames.DEFAULT);
        SchemaJdbc.run(connection, "CREATE SCHEMA tailrace;" + template.fillResource("schema_version.sql"));
        for (Migration migration : Migration.of(scope)) {
            SchemaJdbc.run(connection, migration.sql(template));
        }
    }
}
