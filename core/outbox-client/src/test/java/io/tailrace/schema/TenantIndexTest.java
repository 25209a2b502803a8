package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.FormerIndex;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how installations get the index on {@code dedup_key} and tenant. */
@RealParts
class TenantIndexTest {

    private static final TableNames TABLES = TableNames.DEFAULT;

    private static final String HAS_INDEX = "SELECT tailrace.has_tenant_index()";

    private static final String INDEXES = """
            SELECT indexdef FROM pg_indexes WHERE tablename = 'internal_command' AND indexdef LIKE '%dedup_key%' ORDER BY 1""";

    private static final String SCHEDULE =
            "SELECT outcome FROM tailrace.schedule_command('a', '%s', '%s', ordering_key => '%3$s', tenant_id => nullif('%3$s', ''))";

    @ParameterizedTest
    @ValueSource(strings = {"migration", "update", "script", "tables", "schema of 0.5 alone"})
    void newInstallationHasTheIndexAndReservesNothing(String route, Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            switch (route) {
                case "migration" -> SchemaTestDatabase.migrate(stack);
                case "update" -> SchemaUpdate.of("shop").withoutSlot().run(connection);
                case "script" ->
                    SchemaTestDatabase.runScript(
                            stack, Schema.script(TABLES, Scope.ALL, SchemaTestDatabase.ownership(stack)));
                case "tables" -> stack.execute(Schema.tablesScript(TABLES, Grants.NONE));
                default -> {
                    UpgradeTest.installRelease(connection, Scope.ALL, UpgradeTest.FIFTH_RELEASE);
                    stack.execute(
                            "TRUNCATE tailrace.schema_version, tailrace.message_key",
                            Schema.tablesScript(TABLES, Grants.NONE));
                }
            }
            assertTenantsAreApart(connection, "x");

            assertThat(rows(connection, "SELECT dedup_key FROM tailrace.internal_command"))
                    .containsOnly("x");
            assertThat(rows(connection, "SELECT FROM tailrace.dedup_reservation"))
                    .isEmpty();
            assertThat(Schema.buildTenantIndex(connection, TABLES, line -> {})).isFalse();
        }
    }

    /** The first release has the index on md5. */
    @ParameterizedTest
    @ValueSource(ints = {UpgradeTest.FIRST_RELEASE, UpgradeTest.FIFTH_RELEASE})
    void upgradedInstallationKeepsItsIndexUntilAsked(int release, Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(connection, SchemaTestDatabase.ownership(stack), release, false);
            List<String> released = rows(connection, INDEXES);
            SchemaTestDatabase.migrate(stack);
            assertThat(rows(connection, INDEXES)).isEqualTo(released);
            assertThat(Schema.tenantIndexNotice(connection, TABLES))
                    .as("without tenants")
                    .isEmpty();
            assertTenantsAreApart(connection, "before");
            assertThat(Schema.tenantIndexNotice(connection, TABLES).orElseThrow())
                    .contains("--tenant-index");

            assertThat(Schema.buildTenantIndex(connection, TABLES, line -> {})).isTrue();
            Schema.makeTablesLean(connection, TABLES, line -> {});

            assertThat(rows(connection, HAS_INDEX)).containsExactly("t");
            assertThat(rows(connection, INDEXES)).hasSize(1);
            assertThat(Schema.tenantIndexNotice(connection, TABLES)).isEmpty();
            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
            assertRepeatsAreIgnored(connection, "before");
            assertTenantsAreApart(connection, "after");
        }
    }

    /** An open transaction holds the conversion in each of its waits, where it is then killed. */
    @ParameterizedTest
    @ValueSource(strings = {"building", "dropping"})
    void conversionBlocksNoWriterAndContinuesAfterAKill(String step, Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute(FormerIndex.RESTORE);
        try (Connection converter = stack.connect();
                Connection open = stack.connect();
                Connection writer = stack.connect()) {
            SchemaJdbc.run(writer, "SET lock_timeout = '1ms'");
            assertTenantsAreApart(writer, "before");
            String pid = rows(converter, "SELECT pg_backend_pid()").get(0);
            FutureTask<Boolean> conversion = start(() -> Schema.buildTenantIndex(converter, TABLES, line -> {
                if (line.startsWith(step)) {
                    beginWriting(open);
                }
            }));
            await().until(() -> !rows(writer, "SELECT FROM pg_locks WHERE NOT granted AND pid = " + pid)
                    .isEmpty());
            assertTenantsAreApart(writer, "during");

            rows(writer, "SELECT pg_terminate_backend(" + pid + ", 60000)");
            assertThatThrownBy(conversion::get).hasCauseInstanceOf(SQLException.class);
            SchemaJdbc.run(open, "COMMIT");
            stack.execute("DELETE FROM tailrace.dedup_reservation");
            assertRepeatsAreIgnored(writer, "before");
            assertThat(rows(writer, SCHEDULE.formatted("before", "ignore", "east")))
                    .containsExactly("SCHEDULED");
            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();

            SchemaJdbc.run(writer, "RESET lock_timeout");
            assertThat(Schema.buildTenantIndex(writer, TABLES, line -> {})).isTrue();
            assertThat(rows(writer, INDEXES)).hasSize(1);
            assertThat(rows(writer, HAS_INDEX)).containsExactly("t");
            assertRepeatsAreIgnored(writer, "during");
        }
    }

    /** For a session that has not noticed the last step yet, while others have. */
    @Test
    void reservingSessionFindsWhatOthersStoredWithoutAReservation(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        try (Connection connection = stack.connect()) {
            assertTenantsAreApart(connection, "x");
            // South's reservation is older than north's command.
            stack.execute("""
                    ALTER INDEX tailrace.tailrace_command_dedup_key RENAME TO unnoticed;
                    INSERT INTO tailrace.dedup_reservation VALUES (sha256('tailrace.tenant:south:x'), sha256('x'));
                    DELETE FROM tailrace.internal_command WHERE tenant_id = 'south'""");

            assertThat(rows(connection, SCHEDULE.formatted("x", "queue", "south")))
                    .containsExactly("SCHEDULED");
            assertRepeatsAreIgnored(connection, "x");
        }
    }

    @Test
    void deadCommandWithAPrefixThatStopsItsKeyCanBeReplayed(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, dedup_key, tenant_id, ordering_key, status, place, halts)
                VALUES ('a', 'tailrace.tenant:south:x', 'south', 'south', 'DEAD', 1, true)""");
        try (Connection connection = stack.connect()) {
            assertThat(rows(connection, SCHEDULE.formatted("x", "queue", "south")))
                    .containsExactly("SCHEDULED");

            assertThat(rows(
                            connection,
                            "SELECT tailrace.requeue_command(id) FROM tailrace.internal_command WHERE halts"))
                    .containsExactly("OK");
        }
    }

    private static FutureTask<Boolean> start(Callable<Boolean> work) {
        FutureTask<Boolean> task = new FutureTask<>(work);
        new Thread(task).start();
        return task;
    }

    private static void beginWriting(Connection connection) {
        try {
            SchemaJdbc.run(connection, "BEGIN; INSERT INTO tailrace.internal_command (command_name) VALUES ('open')");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void assertTenantsAreApart(Connection connection, String key) throws SQLException {
        for (String tenant : List.of("north", "south", "")) {
            assertThat(rows(connection, SCHEDULE.formatted(key, "ignore", tenant)))
                    .containsExactly("SCHEDULED");
        }
        assertRepeatsAreIgnored(connection, key);
    }

    private static void assertRepeatsAreIgnored(Connection connection, String key) throws SQLException {
        for (String tenant : List.of("north", "south", "")) {
            for (String mode : List.of("ignore", "queue")) {
                assertThat(rows(connection, SCHEDULE.formatted(key, mode, tenant)))
                        .containsExactly("IGNORED");
            }
        }
    }
}
