package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Sha256;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Upgrades schemas that were created from the SQL files of the releases. */
@RealParts
class UpgradeTest {

    /** The last schema version of release 0.1.0. */
    static final int FIRST_RELEASE = 11;

    static final int SECOND_RELEASE = 13;

    private static final int THIRD_RELEASE = 17;

    private static final int FOURTH_RELEASE = 21;

    static final int FIFTH_RELEASE = 22;

    private static final int SIXTH_RELEASE = 23;

    private static final int SEVENTH_RELEASE = 25;

    private static final int LATEST_RELEASE = 27;

    /** The first release of each schema version. */
    private static final Map<Integer, String> RELEASES = Map.of(
            FIRST_RELEASE,
            "0.1.0",
            SECOND_RELEASE,
            "0.2.0",
            THIRD_RELEASE,
            "0.3.0",
            FOURTH_RELEASE,
            "0.4.0",
            FIFTH_RELEASE,
            "0.5.0",
            SIXTH_RELEASE,
            "0.6.0",
            SEVENTH_RELEASE,
            "0.8.0",
            LATEST_RELEASE,
            "0.9.0");

    /** The files of release 0.1.0, in their order. */
    private static final List<String> FIRST_FILES = List.of(
            "V001__inbox",
            "V001__tables",
            "V002__claim",
            "V003__messages",
            "V004__holds",
            "V005__deliveries",
            "V006__external",
            "V007__delivery_halts",
            "V007__command_halts",
            "V008__held_events",
            "V009__deliveries_by_id",
            "V009__commands_by_id",
            "V010__renew",
            "V011__delivery_guard",
            "V011__command_guard");

    /** The history of files and the functions that this build no longer has. A migration drops neither. */
    private static final Pattern LEFTOVER = Pattern.compile("""
            ^([2359]|10|R__dedup_reservations)\\s | FUNCTION\\stailrace[.](
                (has_tenant_index | skips_reservation | begin_reservations | notice_tenants_keys | may_use_plain_key | reserve_dedup_key
                    | expire_dedup_reservations | pending_commands | record_insert_time | schema_25 | await_flush)[(]
                | held_names[(][)] | (hold_name | release_name | probe_held | put_off_probe)[(]p_name
                | renew_external[(]p_id\\suuid,\\sp_token | stamp_(delivery_)?dead[(][^)]*p_error\\stext[)] | sync_permits[(][^)]*jsonb[)])""", Pattern.COMMENTS);

    /** System property with the version of the release to record. */
    private static final String RECORD_PROPERTY = "schema.record";

    /** @param version the last applied version; below 11 simulates an interrupted migration */
    @ParameterizedTest
    @CsvSource({
        "INBOX, 11, false",
        "ALL, 11, false",
        "ALL, 11, true",
        "ALL, 4, false",
        "INBOX, 13, false",
        "ALL, 13, false",
        "ALL, 13, true",
        "INBOX, 17, false",
        "ALL, 17, false",
        "ALL, 17, true",
        "INBOX, 21, false",
        "ALL, 21, false",
        "ALL, 21, true",
        "INBOX, 22, false",
        "ALL, 22, false",
        "ALL, 22, true",
        "INBOX, 23, false",
        "ALL, 23, false",
        "ALL, 23, true",
        "INBOX, 25, false",
        "ALL, 25, false",
        "ALL, 25, true",
        "INBOX, 27, false",
        "ALL, 27, false",
        "ALL, 27, true"
    })
    void upgradedSchemaEqualsFreshSchema(Scope scope, int version, boolean partitioned, Stack stack) throws Exception {
        Ownership ownership = SchemaTestDatabase.ownership(stack);
        SqlTemplate template = PartitionedOutbox.template(TableNames.DEFAULT, ownership);
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            SchemaTestDatabase.install(connection, scope);
            if (partitioned) {
                SchemaJdbc.run(
                        connection,
                        template.fillResource("publication.sql") + template.fillResource("partition_outbox.sql"));
            }
            List<String> fresh = dump(connection);
            connection.rollback();

            installRelease(connection, scope, version);
            if (partitioned) {
                SchemaJdbc.run(
                        connection,
                        template.fill(readReleasedFile(version, "publication")
                                + readReleasedFile(version, "partition_outbox")));
            }
            connection.setAutoCommit(true);
            Schema.migrate(connection, TableNames.DEFAULT, scope, ownership);

            assertEqualApartFromLeftovers(dump(connection), fresh);
        }
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({
        "ALL, 11",
        "ALL, 13",
        "ALL, 17",
        "INBOX, 21",
        "ALL, 21",
        "INBOX, 22",
        "ALL, 22",
        "INBOX, 23",
        "ALL, 23",
        "INBOX, 25",
        "ALL, 25",
        "INBOX, 27",
        "ALL, 27"
    })
    void scriptOfTheTablesUpgradesToTheFreshSchema(Scope scope, int version, Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            SchemaTestDatabase.install(connection, Scope.ALL);
            SchemaJdbc.run(connection, SqlTemplate.of(TableNames.DEFAULT).fillResource("insert_views.sql"));
            List<String> fresh = dump(connection);
            connection.rollback();

            installRelease(connection, scope, version);
            SchemaJdbc.run(connection, Schema.tablesScript(TableNames.DEFAULT, Grants.NONE));

            assertEqualApartFromLeftovers(dump(connection), fresh);
        }
    }

    /** Knex has replaced the question marks in the script of 0.5.0 by parameters, under the checksums of the intact files. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void upgradeRepairsFunctionsThatAToolHasDamaged(boolean byScript, Stack stack) throws Exception {
        String damaged =
                "SELECT proname FROM pg_proc WHERE pronamespace = 'tailrace'::regnamespace AND strpos(prosrc, '$77') > 0";
        try (Connection connection = stack.connect()) {
            SchemaJdbc.run(
                    connection,
                    InstallScript.wrapInTransaction(
                            readReleasedFile(FIFTH_RELEASE, Scope.ALL.name()).replace("?", "$77")));
            assertThat(SchemaTestDatabase.rows(connection, damaged)).hasSize(5).contains("insert_on_dead");

            if (byScript) {
                stack.execute(Schema.tablesScript(TableNames.DEFAULT, Grants.NONE));
            } else {
                SchemaTestDatabase.migrate(stack);
            }

            assertThat(SchemaTestDatabase.rows(connection, damaged))
                    .as("only a leftover, which nothing calls")
                    .containsExactly("notice_tenants_keys");
        }
    }

    /** An application's start migrates in this way, without the later steps of {@code db migrate}. */
    @Test
    void tenantsPendingCommandSwallowsNoOtherAfterTheUpgrade(Stack stack) throws Exception {
        String schedule = "SELECT outcome FROM tailrace.schedule_command('reindex', 'x', 'ignore', tenant_id => %s)";
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            installRelease(connection, Scope.ALL, FOURTH_RELEASE);
            SchemaTestDatabase.rows(connection, schedule.formatted("'north'"));
            connection.setAutoCommit(true);

            SchemaUpdate.of("shop").withoutSlot().run(connection);
        }
        assertThat(SchemaTestDatabase.value(stack, schedule.formatted("NULL"))).isEqualTo("SCHEDULED");
        assertThat(SchemaTestDatabase.value(stack, schedule.formatted("'north'")))
                .isEqualTo("IGNORED");
    }

    @ParameterizedTest
    @CsvSource({"0.6.0, 23", "0.7.0, 23", "0.8.0, 25", "0.9.0, 27"})
    void releasedFilesChangeOnlyWithHigherRevision(String release, int version) throws IOException {
        List<MigrationHistory.Entry> released = Pattern.compile("checksum\\) VALUES \\((\\d+), '(\\w+)', '(\\w+)'")
                .matcher(readReleasedFile(release, Scope.ALL.name()))
                .results()
                .map(row -> new MigrationHistory.Entry(Integer.parseInt(row.group(1)), row.group(2), row.group(3)))
                .toList();
        // The last file is a repeatable one, whose version is the revision.
        int revision = released.get(released.size() - 1).version();

        assertThat(Migration.ALL)
                .filteredOn(file -> file.version() <= (file.kind() == Migration.Kind.REPEATABLE ? revision : version))
                .extracting(file -> new MigrationHistory.Entry(file.version(), file.description(), file.checksum()))
                .as("a change needs a new version, or for a repeatable file a higher Migration.REVISION")
                .isSubsetOf(released);
    }

    /** Records the schema of the current build. */
    @Test
    @EnabledIfSystemProperty(named = RECORD_PROPERTY, matches = ".+")
    void record() throws IOException {
        Path archive = archive(System.getProperty(RECORD_PROPERTY, ""));
        assertThat(archive).doesNotExist();
        SqlTemplate template = SqlTemplate.of(TableNames.DEFAULT);
        try (FileSystem files = FileSystems.newFileSystem(archive, Map.of("create", "true"))) {
            for (Scope scope : Scope.values()) {
                StringBuilder script =
                        new StringBuilder("CREATE SCHEMA tailrace;" + template.fillResource("schema_version.sql"));
                Migration.of(scope).forEach(migration -> script.append(migration.sql(template)));
                Files.writeString(files.getPath(scope.name() + ".sql"), script);
            }
            for (String name : List.of("publication.sql", "partition_outbox.sql")) {
                Files.writeString(files.getPath(name), SqlTemplate.readResource(name));
            }
        }
    }

    @Test
    void upgradeByAdministratorKeepsOwnersAndGrants(Stack stack) throws Exception {
        String owner = stack.namespace() + "_owner";
        String executor = stack.namespace() + "_executor";
        stack.execute(
                "CREATE ROLE " + owner,
                "CREATE ROLE " + executor,
                "GRANT CREATE ON DATABASE " + stack.database() + " TO " + owner);
        try (Connection connection = stack.connect()) {
            SchemaJdbc.run(connection, "SET ROLE " + owner);
            installRelease(connection, Scope.ALL, FIRST_RELEASE);
            SchemaJdbc.run(connection, """
                    GRANT USAGE ON SCHEMA tailrace TO %1$s;
                    GRANT INSERT ON tailrace.outbox TO %1$s;
                    GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO %1$s;
                    GRANT EXECUTE ON FUNCTION tailrace.emit TO PUBLIC;
                    REVOKE EXECUTE ON FUNCTION tailrace.millis FROM PUBLIC""".formatted(executor));
            String functions =
                    "SELECT oid, proowner, proacl FROM pg_proc WHERE pronamespace = 'tailrace'::regnamespace";
            List<String> before = SchemaTestDatabase.rows(connection, functions);

            SchemaTestDatabase.migrate(stack);

            assertThat(SchemaTestDatabase.rows(connection, functions)).containsAll(before);
            SchemaJdbc.run(
                    connection, "SELECT tailrace.declare_schedule('a', 'a', '@daily'), tailrace.run_schedule_now('a')");
            SchemaJdbc.run(connection, "SET ROLE " + executor);
            SchemaJdbc.run(connection, """
                    SELECT tailrace.await_callers(gen_random_uuid()), tailrace.complete_delivery('a', gen_random_uuid());
                    SELECT tailrace.cancel_command(scheduled) FROM tailrace.schedule_command('a', 'd');
                    SELECT tailrace.begin_external_delivery('a', NULL, 0, -1, 'a.b', 's', 'k', 0, 0, 0, NULL, 0);
                    SELECT tailrace.emit_control('wake', NULL), tailrace.emit('a.b'), tailrace.wake_held('a', 1);
                    INSERT INTO tailrace.outbox (event_name, occurred_at) VALUES ('a.b', '2001-01-01')""");
        } finally {
            stack.execute(
                    "DROP OWNED BY " + owner + ", " + executor + " CASCADE", "DROP ROLE " + owner + ", " + executor);
        }
    }

    @Test
    void upgradeLeavesAnApplicationsOwnSchedulesAlone(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            installRelease(connection, Scope.ALL, FIRST_RELEASE);
        }
        stack.execute(
                "CREATE TABLE tailrace.schedule (name text PRIMARY KEY)",
                "CREATE FUNCTION tailrace.remove_schedule(name text) RETURNS boolean RETURN true");
        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack))
                .hasMessageContaining("did not create: remove_schedule(name text). Fix");

        stack.execute("ALTER FUNCTION tailrace.remove_schedule RENAME TO remove_timetable");
        assertThat(SchemaTestDatabase.migrate(stack).done()).contains("applied V015 schedules");
    }

    @Test
    void upgradeMarksOnlyWhatAnErasureHasCancelled(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            installRelease(connection, Scope.INBOX, FOURTH_RELEASE);
            stack.execute("""
                    INSERT INTO tailrace.delivery (subscription, event_id, source, status, event_name, ordering_key, place, failed_at, last_error)
                    SELECT 'billing', gen_random_uuid(), 's', 'CANCELLED', * FROM (VALUES
                        ('erased unread', NULL, NULL, NULL, NULL), ('erased dead', NULL, 1, now(), NULL),
                        ('erased or forgotten', NULL, 1, NULL, NULL), ('forgotten', 'k', 1, NULL, NULL),
                        ('discarded', NULL, 1, now(), 'error')) v""");

            SchemaTestDatabase.migrate(stack, TableNames.DEFAULT, Scope.INBOX);

            assertThat(
                            SchemaTestDatabase.rows(
                                    connection,
                                    "SELECT event_name || ' ' || needs_key FROM tailrace.erased_event JOIN tailrace.delivery ON event_id = id"))
                    .containsExactlyInAnyOrder("erased unread false", "erased dead false", "erased or forgotten true");
        }
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                FIRST_RELEASE,
                SECOND_RELEASE,
                THIRD_RELEASE,
                FOURTH_RELEASE,
                FIFTH_RELEASE,
                SIXTH_RELEASE,
                SEVENTH_RELEASE,
                LATEST_RELEASE
            })
    void adoptionFindsTheReleaseOfTablesWithoutHistory(int version, Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            installRelease(connection, Scope.ALL, version);
            connection.setAutoCommit(true);
            String versions =
                    "SELECT version, description, checksum FROM tailrace.schema_version WHERE NOT starts_with(description, 'R__')"
                            + " AND version NOT IN (2, 3, 5, 9, 10, 23, 25)";
            List<String> history = SchemaTestDatabase.rows(connection, versions);
            stack.execute("TRUNCATE tailrace.schema_version");

            new CopyAdoption(connection, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack))
                    .restoreHistory(_ -> {});

            // The query omits the versions that have no file any more, and those without a table, whose work the
            // migration repeats.
            assertThat(SchemaTestDatabase.rows(connection, versions)).containsExactlyInAnyOrderElementsOf(history);
            assertThat(SchemaTestDatabase.migrate(stack).changed()).isTrue();
            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
        }
    }

    private static void assertEqualApartFromLeftovers(List<String> upgraded, List<String> fresh) {
        assertThat(upgraded).filteredOn(line -> !fresh.contains(line)).allMatch(LEFTOVER.asPredicate());
        assertThat(upgraded).filteredOn(fresh::contains).containsExactlyInAnyOrderElementsOf(fresh);
    }

    private static List<String> dump(Connection connection) throws Exception {
        return SchemaTestDatabase.rows(connection, SqlTemplate.readResource("dump.sql"));
    }

    /** Installs release 0.1.0 with its publication, slot and source row, as an installation in use has them. */
    static void installReleaseInUse(Connection connection, Ownership ownership) throws Exception {
        installReleaseInUse(connection, ownership, FIRST_RELEASE, false);
    }

    static void installReleaseInUse(Connection connection, Ownership ownership, int version, boolean partitioned)
            throws Exception {
        installRelease(connection, Scope.ALL, version);
        for (String file : List.of("publication", "slot", "source")) {
            SchemaJdbc.run(
                    connection,
                    SqlTemplate.of(TableNames.DEFAULT).with(ownership).fill(readReleasedFile(FIRST_RELEASE, file)));
        }
        if (partitioned) {
            String sql = PartitionedOutbox.template(TableNames.DEFAULT, ownership)
                    .fill(readReleasedFile(version, "partition_outbox"));
            SchemaJdbc.inTransaction(connection, () -> SchemaJdbc.run(connection, sql));
        }
    }

    static void installRelease(Connection connection, Scope scope, int version) throws Exception {
        if (version > FIRST_RELEASE) {
            String sql = readReleasedFile(version, scope.name());
            // The driver would commit between the statements of a file.
            SchemaJdbc.run(connection, connection.getAutoCommit() ? InstallScript.wrapInTransaction(sql) : sql);
            return;
        }
        SqlTemplate template = SqlTemplate.of(TableNames.DEFAULT);
        SchemaJdbc.run(
                connection, "CREATE SCHEMA tailrace;" + template.fill(readReleasedFile(version, "schema_version")));
        for (String name : FIRST_FILES) {
            int number = Integer.parseInt(name.substring(1, 4));
            if (number <= version && (scope == Scope.ALL || name.contains("inbox") || name.contains("deliver"))) {
                String text = readReleasedFile(version, name);
                SchemaJdbc.run(connection, template.fill(text));
                SchemaJdbc.run(
                        connection,
                        "INSERT INTO tailrace.schema_version VALUES (%s, '%s', now(), '%s')"
                                .formatted(number, name.substring(6), Sha256.hex(text)));
            }
        }
    }

    /** Installs a release as it stands after an upgrade from 0.1.0, whose indexes and constraints it keeps in a table with a row. */
    static void installReleaseWithFirstTables(Connection connection, String release) throws Exception {
        if (release.equals(RELEASES.get(FIRST_RELEASE))) {
            installRelease(connection, Scope.ALL, FIRST_RELEASE);
            return;
        }
        String sql = readReleasedFile(release, Scope.ALL.name())
                .replace("-- V004 holds\n", "INSERT INTO tailrace.internal_command (command_name) VALUES ('first');\n");
        SchemaJdbc.run(connection, InstallScript.wrapInTransaction(sql));
    }

    private static Path archive(String release) {
        return Path.of("src/test/resources/schema-" + release + ".zip");
    }

    private static String readReleasedFile(int version, String name) throws IOException {
        return readReleasedFile(Objects.requireNonNull(RELEASES.get(Math.max(version, FIRST_RELEASE))), name);
    }

    private static String readReleasedFile(String release, String name) throws IOException {
        try (FileSystem files = FileSystems.newFileSystem(archive(release))) {
            return Files.readString(files.getPath(name + ".sql"));
        }
    }
}
