package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests version 25, which gives the indexes and triggers of a new installation to one that has rows. */
@RealParts
class FormerTablesTest {

    private static final TableNames TABLES = TableNames.DEFAULT;

    private static final List<String> TENANTS = List.of("north", "south", "");

    private static final String SCHEDULE =
            "SELECT outcome FROM tailrace.schedule_command('a', '%s', '%s', ordering_key => '%3$s', tenant_id => nullif('%3$s', ''))";

    private static final String INSERT = """
            INSERT INTO tailrace.internal_command (command_name, dedup_key, tenant_id) VALUES ('a', '%s', nullif('%s', ''))
            ON CONFLICT DO NOTHING RETURNING 1""";

    private static final String COMMANDS = "SELECT c::text FROM tailrace.internal_command c ORDER BY id";

    private static final String IDENTITY =
            "SELECT relreplident FROM pg_class WHERE oid = 'tailrace.internal_command'::regclass";

    private static final String UNIQUE_INDEXES = """
            SELECT indexname FROM pg_indexes WHERE tablename = 'internal_command' AND indexdef LIKE 'CREATE UNIQUE%' ORDER BY 1""";

    private static final String INVALIDATE =
            "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'tailrace.%s'::regclass";

    /** The statements of {@code db migrate --tenant-index} and {@code --lean-tables} in 0.6 and 0.7. */
    private static final Map<String, String> CONVERSION_STEPS = Map.of(
            "id",
            "CREATE UNIQUE INDEX tailrace_command_id ON tailrace.internal_command (id)",
            "sha256",
            """
            CREATE UNIQUE INDEX tailrace_command_dedup_key
                ON tailrace.internal_command (sha256(decode(replace(dedup_key, chr(92), repeat(chr(92), 2)), 'escape')))
                WHERE status = 'PENDING' AND dedup_key IS NOT NULL""",
            "tenant",
            """
            CREATE UNIQUE INDEX tailrace_command_tenant_key ON tailrace.internal_command (
                    sha256(decode(replace(regexp_replace(dedup_key, '^(tailrace[.]next:|)tailrace[.]tenant:[^:]*:', chr(92) || '1'),
                        chr(92), repeat(chr(92), 2)), 'escape')),
                    repeat(coalesce(tenant_id, ''), (dedup_key !~ '^(tailrace[.]next:|)tailrace[.]all:')::integer) COLLATE "C")
                WHERE status = 'PENDING' AND dedup_key IS NOT NULL""",
            "drop-md5",
            "DROP INDEX tailrace.internal_command_md5_idx",
            "drop-exclusion",
            "ALTER TABLE tailrace.internal_command DROP CONSTRAINT internal_command_id_excl",
            "lean-outbox",
            """
            SELECT set_config('tailrace.lean_table', 'tailrace.outbox', false);
            %s;
            DO $$ DECLARE s text; BEGIN FOR s IN SELECT statement FROM tailrace.trigger_repairs() LOOP EXECUTE s; END LOOP; END $$""".formatted(SqlTemplate.of(TABLES).fillResource("V017__lean_tables.sql")));

    @ParameterizedTest
    @CsvSource({
        "0.1.0, migration",
        "0.2.0, migration",
        "0.3.0, migration",
        "0.4.0, migration",
        "0.5.0, migration",
        "0.6.0, migration",
        "0.7.0, migration",
        "0.3.0, start",
        "0.7.0, start",
        "0.3.0, script",
        "0.7.0, script"
    })
    void everyReleaseKeepsItsCommandsAndThenKeepsTenantsApart(String release, String route, Stack stack)
            throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseWithFirstTables(connection, release);
            // Releases before 0.5 store only the first. The later ones give the others a prefix.
            List<String> stored = new ArrayList<>();
            for (String tenant : TENANTS) {
                if (!rows(connection, INSERT.formatted("before", tenant)).isEmpty()) {
                    stored.add(tenant);
                }
            }
            assertThat(stored).hasSize(release.compareTo("0.5") < 0 ? 1 : TENANTS.size());
            List<String> commands = rows(connection, COMMANDS);
            assertThat(Schema.tableDifferences(connection, TABLES))
                    .extracting(Difference::fix)
                    .containsOnly("run tailrace db migrate");

            switch (route) {
                case "migration" -> migrateTables(connection, stack, MigrationLock.MAX_ATTEMPTS);
                case "start" -> SchemaUpdate.of("shop").withoutSlot().run(connection);
                default -> stack.execute(Schema.tablesScript(TABLES, Grants.NONE));
            }

            assertThat(rows(connection, COMMANDS)).isEqualTo(commands);
            assertConverted(connection);
            for (String tenant : TENANTS) {
                assertThat(rows(connection, SCHEDULE.formatted("before", "ignore", tenant)))
                        .containsExactly(stored.contains(tenant) ? "IGNORED" : "SCHEDULED");
            }
        }
    }

    /** @param steps those that the conversion has begun; {@code !name} leaves that index half built or half dropped */
    @ParameterizedTest
    @CsvSource({
        "0.6.0, tenant !tailrace_command_tenant_key",
        "0.7.0, tenant",
        "0.6.0, tenant !internal_command_md5_idx",
        "0.7.0, tenant drop-md5",
        "0.7.0, id !tailrace_command_id",
        "0.6.0, id sha256 !tailrace_command_dedup_key",
        "0.7.0, id sha256 drop-md5 drop-exclusion lean-outbox",
        "0.7.0, id sha256 drop-md5 drop-exclusion tenant !tailrace_command_dedup_key"
    })
    void interruptedConversionIsFinished(String release, String steps, Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseWithFirstTables(connection, release);
            assertTenantsAreApart(connection, "before");
            for (String step : steps.split(" ", -1)) {
                stack.execute(CONVERSION_STEPS.getOrDefault(step, INVALIDATE.formatted(step.substring(1))));
            }

            migrateTables(connection, stack, MigrationLock.MAX_ATTEMPTS);

            assertConverted(connection);
            assertRepeatsAreIgnored(connection, "before");
        }
    }

    /** A migration can stop after any file, and applications go on writing. */
    @ParameterizedTest
    @ValueSource(strings = {"0.5.0", "0.7.0"})
    void limitsAndTenantsKeysHoldAfterEachFile(String release, Stack stack) throws Exception {
        SqlTemplate template = SqlTemplate.of(TABLES);
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseWithFirstTables(connection, release);
            MigrationHistory history = MigrationHistory.read(connection, template);
            for (Migration file : Migration.ALL.stream().filter(history::needs).toList()) {
                SchemaJdbc.inTransaction(connection, () -> SchemaJdbc.run(connection, file.sql(template)));

                assertTenantsAreApart(connection, file.name());
                for (String table : List.of("outbox (event_name", "internal_command (command_name")) {
                    assertThatThrownBy(() -> SchemaJdbc.run(
                                    connection,
                                    "INSERT INTO tailrace.%s, tenant_id) VALUES ('a.b', repeat('x', 65))"
                                            .formatted(table)))
                            .as(file.name())
                            .hasMessageContaining("tenant_id_check");
                }
                SchemaJdbc.run(
                        connection,
                        "DELETE FROM tailrace.dated_event; INSERT INTO tailrace.outbox (event_name, occurred_at) VALUES ('a.b', '2001-01-01')");
                assertThat(rows(connection, "SELECT FROM tailrace.dated_event"))
                        .as(file.name())
                        .hasSize(1);
            }
        }
    }

    /** The script is one transaction. If it held one table while it waited for the other, the application could fail as a deadlock. */
    @Test
    void scriptLetsATransactionFinishThatWritesBothTables(Stack stack) throws Exception {
        try (Connection application = stack.connect()) {
            UpgradeTest.installReleaseWithFirstTables(application, "0.7.0");
            SchemaJdbc.run(application, "BEGIN; INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')");
            FutureTask<Boolean> script = new FutureTask<>(() -> {
                stack.execute(Schema.tablesScript(TABLES, Grants.NONE));
                return true;
            });
            new Thread(script).start();
            await().pollInterval(Duration.ofMillis(20))
                    .until(() -> !rows(
                                    application,
                                    "SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))")
                            .isEmpty());

            SchemaJdbc.run(
                    application, "SET LOCAL lock_timeout = '1ms'; " + INSERT.formatted("x", "north") + "; COMMIT");

            assertThat(script.get()).isTrue();
            assertConverted(application);
        }
    }

    @Test
    void ownConstraintAndAnotherToolsIdentityStay(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseWithFirstTables(connection, "0.7.0");
            stack.execute(
                    "ALTER TABLE tailrace.outbox ADD CONSTRAINT own CHECK (length(tenant_id) <= 8)",
                    "CREATE PUBLICATION other FOR TABLE tailrace.internal_command");

            migrateTables(connection, stack, MigrationLock.MAX_ATTEMPTS);

            assertThat(rows(connection, IDENTITY)).containsExactly("f");
            assertThat(
                            rows(
                                    connection,
                                    "SELECT conname FROM pg_constraint WHERE conrelid = 'tailrace.outbox'::regclass AND contype = 'c'"))
                    .containsExactly("own");
        }
    }

    @Test
    void convertedTablesAreNotLockedAndKeepAChosenIdentity(Stack stack) throws Exception {
        try (Connection connection = stack.connect();
                Connection writer = stack.connect()) {
            SchemaTestDatabase.migrateQuickly(stack);
            stack.execute(
                    "ALTER INDEX tailrace.tailrace_delivery_lease RENAME TO built_by_hand",
                    "ALTER TABLE tailrace.internal_command REPLICA IDENTITY FULL; SELECT tailrace.set_replica_identity()",
                    "DELETE FROM tailrace.schema_version WHERE version = 25 AND NOT starts_with(description, 'R__')");
            SchemaJdbc.run(
                    writer,
                    "BEGIN; LOCK tailrace.outbox, tailrace.internal_command, tailrace.delivery IN ROW EXCLUSIVE MODE");

            assertThat(migrateTables(connection, stack, 1).done()).hasSize(4);

            assertThat(rows(connection, IDENTITY)).containsExactly("f");
        }
    }

    /** An open transaction holds the build in its wait, where it first gives up and is then killed. */
    @Test
    void largeTablesAreIndexedOnlyByDbMigrateWhichBlocksNoWriter(Stack stack) throws Exception {
        try (Connection migrator = stack.connect();
                Connection open = stack.connect();
                Connection writer = stack.connect()) {
            UpgradeTest.installReleaseWithFirstTables(writer, "0.7.0");
            assertTenantsAreApart(writer, "before");
            // One row fills a page.
            stack.execute("""
                    DROP INDEX tailrace.tailrace_delivery_lease;
                    ALTER TABLE tailrace.delivery SET (fillfactor = 10);
                    ALTER TABLE tailrace.internal_command SET (fillfactor = 10);
                    INSERT INTO tailrace.delivery (subscription, event_id, last_error)
                        SELECT 'a', gen_random_uuid(), repeat('x', 800) FROM generate_series(1, 33000);
                    INSERT INTO tailrace.internal_command (command_name, status, last_error)
                        SELECT 'a', 'COMPLETED', repeat('x', 800) FROM generate_series(1, 33000)""");
            assertThatThrownBy(() -> stack.execute(Schema.tablesScript(TABLES, Grants.NONE)))
                    .hasMessageContainingAll("tailrace.delivery needs a new index", "run tailrace db migrate");

            SchemaJdbc.run(open, "BEGIN; INSERT INTO tailrace.internal_command (command_name) VALUES ('open')");
            List<String> timeout = rows(migrator, "SHOW lock_timeout");
            assertThatThrownBy(() -> migrateTables(migrator, stack, 1))
                    .hasMessageContaining("building index tailrace_command_id waited 3 s for an older transaction");
            assertThat(rows(migrator, "SHOW lock_timeout")).isEqualTo(timeout);
            assertThatThrownBy(() -> SchemaUpdate.of(stack.namespace()).run(writer))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageStartingWith("tailrace.internal_command needs a new index")
                    .hasMessageEndingWith("while the table is in use");

            String pid = rows(migrator, "SELECT pg_backend_pid()").getFirst();
            FutureTask<MigrationReport> killed =
                    new FutureTask<>(() -> migrateTables(migrator, stack, MigrationLock.MAX_ATTEMPTS));
            new Thread(killed).start();
            await().until(() -> !rows(writer, "SELECT FROM pg_locks WHERE NOT granted AND pid = " + pid)
                    .isEmpty());
            assertThatThrownBy(() -> migrateTables(writer, stack, 1))
                    .hasMessageContaining("another migration is building");
            SchemaJdbc.run(writer, "SET lock_timeout = '1ms'");
            assertTenantsAreApart(writer, "during");
            SchemaJdbc.run(writer, "RESET lock_timeout; SELECT pg_terminate_backend(" + pid + ", 60000)");
            assertThatThrownBy(killed::get).hasCauseInstanceOf(SQLException.class);
            SchemaJdbc.run(open, "COMMIT");

            assertThat(migrateTables(writer, stack, MigrationLock.MAX_ATTEMPTS).done())
                    .startsWith(
                            "built index tailrace_command_id",
                            "built index tailrace_command_dedup_key",
                            "applied V025 command_indexes");
            assertConverted(writer);
            assertRepeatsAreIgnored(writer, "before");
            assertRepeatsAreIgnored(writer, "during");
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

    private static MigrationReport migrateTables(Connection connection, Stack stack, int maxAttempts)
            throws SQLException {
        return new Migrator(connection, TABLES, Scope.ALL, SchemaTestDatabase.ownership(stack), maxAttempts, _ -> {})
                .migrate(Grants.NONE, false);
    }

    private static void assertConverted(Connection connection) throws SQLException {
        assertThat(Schema.tableDifferences(connection, TABLES)).isEmpty();
        assertThat(rows(connection, UNIQUE_INDEXES))
                .containsExactly("tailrace_command_dedup_key", "tailrace_command_id");
        assertThat(rows(connection, """
                SELECT conname FROM pg_constraint WHERE contype IN ('c', 'x') AND conrelid::regclass::text ~ 'outbox|internal_command'""")).containsExactly("internal_command_status_check");
        assertThat(rows(connection, IDENTITY)).containsExactly("i");
        assertTenantsAreApart(connection, "after");
        assertThat(rows(connection, "SELECT FROM tailrace.dedup_reservation")).isEmpty();
    }

    /** Uses plain inserts, because those lose a command without an error if the index lacks the tenant. */
    private static void assertTenantsAreApart(Connection connection, String key) throws SQLException {
        for (String tenant : TENANTS) {
            assertThat(rows(connection, INSERT.formatted(key, tenant)))
                    .as("%s of '%s'", key, tenant)
                    .hasSize(1);
        }
        assertRepeatsAreIgnored(connection, key);
    }

    private static void assertRepeatsAreIgnored(Connection connection, String key) throws SQLException {
        for (String tenant : TENANTS) {
            assertThat(rows(connection, INSERT.formatted(key, tenant))).isEmpty();
            for (String mode : List.of("ignore", "queue")) {
                assertThat(rows(connection, SCHEDULE.formatted(key, mode, tenant)))
                        .containsExactly("IGNORED");
            }
        }
    }
}
