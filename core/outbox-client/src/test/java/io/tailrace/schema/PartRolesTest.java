package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the parts' roles get their rights and keep them. {@code SetupsTest} shows that the rights suffice. */
@RealParts
class PartRolesTest {

    private final List<String> roles = new ArrayList<>();

    @AfterEach
    void dropRoles(Stack stack) throws SQLException {
        for (String role : roles) {
            stack.execute("DROP OWNED BY %1$s CASCADE; DROP ROLE %1$s".formatted(TableNames.quoted(role)));
        }
    }

    @Test
    void scriptsTakeAnyNamesAndCanBeRepeated(Stack stack) throws Exception {
        TableNames tables = new TableNames("Odd \"Schema\"", "it's", "a.b");
        String existing = createRole(stack, " O'Brien; \\ \"x\" $$");
        String created = stack.namespace() + "-Operator";
        PartRoles parts = new PartRoles(existing, existing, existing, created);
        SchemaTestDatabase.migrate(stack, tables, Scope.ALL);

        for (int run = 0; run < 2; run++) {
            SchemaTestDatabase.runScript(stack, parts.createScript(stack.database()));
            SchemaTestDatabase.runScript(stack, parts.grantScript(tables));
        }
        roles.add(created);

        try (Connection connection = stack.connect()) {
            assertThat(SchemaJdbc.list(
                            connection,
                            "SELECT rolname FROM pg_roles WHERE rolreplication AND rolname IN (?, ?)",
                            row -> row.getString(1),
                            existing,
                            created))
                    .containsExactly(existing);
            assertThat(denied(connection, tables, existing)).isEmpty();
            assertThat(denied(connection, tables, created)).isEmpty();
            assertThat(mayMovePositions(connection, tables, created)).isTrue();
        }
    }

    @Test
    void administratorWhoMayNotAlterRolesIsToldToUseTheProvidersConsole(Stack stack) throws Exception {
        String administrator = createRole(stack, "_admin");
        String replicating = createRole(stack, "_console");
        stack.execute("ALTER ROLE %s CREATEROLE; GRANT ALL ON DATABASE %s TO %1$s WITH GRANT OPTION"
                .formatted(administrator, stack.database()));
        String script = new PartRoles(replicating, replicating, replicating, replicating)
                .createScript(stack.database())
                .replaceFirst("(?m)^BEGIN;$", "BEGIN;\nSET ROLE " + administrator + ";");

        assertThatThrownBy(() -> SchemaTestDatabase.runScript(stack, script))
                .hasMessageContainingAll(replicating, "right to replicate", "provider's console");
        stack.execute("ALTER ROLE " + replicating + " REPLICATION");
        SchemaTestDatabase.runScript(stack, script);
        stack.execute("REVOKE ALL ON DATABASE %s FROM %s CASCADE".formatted(stack.database(), administrator));
    }

    @ParameterizedTest
    @ValueSource(ints = {UpgradeTest.FIRST_RELEASE, UpgradeTest.SECOND_RELEASE, 17})
    void upgradeGrantsNewFunctionsOnlyToRolesThatHadAll(int release, Stack stack) throws Exception {
        String executor = createRole(stack, "-Executor");
        String nearly = createRole(stack, "_nearly");
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(connection, SchemaTestDatabase.ownership(stack), release, false);
            stack.execute(
                    "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO \"%s\", \"%s\"".formatted(executor, nearly),
                    "REVOKE EXECUTE ON FUNCTION tailrace.emit FROM " + TableNames.quoted(nearly),
                    "GRANT UPDATE, DELETE ON tailrace.outbox TO " + TableNames.quoted(executor),
                    "GRANT INSERT ON tailrace.outbox TO " + TableNames.quoted(nearly),
                    "CREATE FUNCTION tailrace.own() RETURNS int RETURN 1",
                    "REVOKE ALL ON FUNCTION tailrace.own FROM PUBLIC");

            MigrationReport report = SchemaTestDatabase.migrate(stack);

            assertThat(denied(connection, TableNames.DEFAULT, executor)).containsExactly("own");
            assertThat(denied(connection, TableNames.DEFAULT, nearly)).contains("emit", "on_command_deleted");
            assertThat(mayMovePositions(connection, TableNames.DEFAULT, executor))
                    .isTrue();
            assertThat(mayMovePositions(connection, TableNames.DEFAULT, nearly)).isFalse();
            String mayScrub = "SELECT WHERE has_table_privilege(?, 'tailrace.waiting_scrub', 'INSERT')";
            assertThat(SchemaJdbc.exists(connection, mayScrub, executor)).isTrue();
            assertThat(SchemaJdbc.exists(connection, mayScrub, nearly)).isFalse();
            assertThat(report.done()).contains("applied R deletions, and granted its new functions to " + executor);
        }
    }

    @Test
    void allFunctionsOfAnInboxEarnNoOthers(Stack stack) throws Exception {
        String consumer = createRole(stack, "_consumer");
        SchemaTestDatabase.migrate(stack, TableNames.DEFAULT, Scope.INBOX);
        stack.execute("GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO " + TableNames.quoted(consumer));

        SchemaTestDatabase.migrate(stack);

        try (Connection connection = stack.connect()) {
            assertThat(denied(connection, TableNames.DEFAULT, consumer)).contains("emit", "complete_command");
        }
    }

    @Test
    void applicationThatRunsAnExecutorKeepsTheInboxWhenItsInsertGrantIsRepeated(Stack stack) throws Exception {
        String role = createRole(stack, "_app");
        SchemaTestDatabase.migrateQuickly(stack);
        SchemaTestDatabase.runScript(stack, new PartRoles(role, role, role, role).grantScript(TableNames.DEFAULT));
        Grants insertOnly = new Grants(List.of(), List.of(role));

        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection,
                    TableNames.DEFAULT,
                    Scope.ALL,
                    SchemaTestDatabase.ownership(stack),
                    insertOnly,
                    _ -> {});

            assertThat(denied(connection, TableNames.DEFAULT, role)).isEmpty();
            assertThat(new RoleGrant(role, RoleGrant.Kind.WRITER).isInPlace(connection, TableNames.DEFAULT, Scope.ALL))
                    .isTrue();
        }
    }

    private String createRole(Stack stack, String suffix) throws SQLException {
        String role = stack.namespace() + suffix;
        stack.execute("CREATE ROLE " + TableNames.quoted(role));
        roles.add(role);
        return role;
    }

    private static boolean mayMovePositions(Connection connection, TableNames tables, String role) throws SQLException {
        return SchemaJdbc.exists(
                connection,
                "SELECT WHERE has_table_privilege(?, ?, 'UPDATE') AND has_table_privilege(?, ?, 'UPDATE')"
                        + " AND has_table_privilege(?, ?, 'INSERT')",
                role,
                tables.qualified("inbound_position"),
                role,
                tables.qualified("inbound_start"),
                role,
                tables.qualified("subscription_start"));
    }

    private static List<String> denied(Connection connection, TableNames tables, String role) throws SQLException {
        return SchemaJdbc.list(connection, """
                SELECT proname FROM pg_proc f JOIN pg_namespace n ON n.oid = pronamespace
                WHERE nspname = ? AND NOT has_function_privilege(?, f.oid, 'EXECUTE')""", row -> row.getString(1), tables.schema(), role);
    }
}
