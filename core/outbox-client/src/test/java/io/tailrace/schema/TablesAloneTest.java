package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Installs the tables without a slot, by the script and by a migration, and completes them later. */
@RealParts
class TablesAloneTest {

    private static final String SCRIPT = Schema.tablesScript(TableNames.DEFAULT, Grants.NONE);

    private static final String HISTORY = "SELECT * FROM tailrace.schema_version ORDER BY 1, 2";
    private static final String INSERT = "INSERT INTO tailrace.outbox (event_name) VALUES ('sales.sold')";

    @Test
    @Tag("long")
    void ownerInstallsIntoSeveralDatabasesOfAStockServer() throws Exception {
        try (EmbeddedPostgres server =
                EmbeddedPostgres.builder().setting("wal_level", "replica").start()) {
            try (Connection admin = DriverManager.getConnection(server.jdbcUrl())) {
                for (String sql : List.of(
                        "ROLE app LOGIN PASSWORD '" + server.password() + "'",
                        "DATABASE one OWNER app",
                        "DATABASE two OWNER app")) {
                    SchemaJdbc.run(admin, "CREATE " + sql);
                }
            }
            try (Connection one = connect(server.jdbcUrlWithPassword("one"), "app");
                    Connection two = connect(server.jdbcUrlWithPassword("two"), "app")) {
                SchemaJdbc.run(one, SCRIPT);
                Schema.migrateTables(two, TableNames.DEFAULT, new Ownership("a", "a", "a"), Grants.NONE, _ -> {});

                for (Connection connection : List.of(one, two)) {
                    SchemaJdbc.run(connection, """
                            INSERT INTO tailrace.outbox_insert (event_name, payload) VALUES ('a.b', '{"n":  1}') RETURNING id;
                            SELECT tailrace.emit('a.b'), tailrace.begin_delivery('a', gen_random_uuid());
                            SELECT tailrace.cancel_command(scheduled) FROM tailrace.schedule_command('a', 'd')""");
                    assertThat(rows(
                                    connection,
                                    "SELECT o.payload, status FROM tailrace.outbox o, tailrace.internal_command"))
                            .containsExactly("{\"n\":  1}|CANCELLED");
                    // As the manual empties the tables between tests.
                    SchemaJdbc.run(connection, """
                            INSERT INTO tailrace.internal_command (command_name) VALUES ('pending');
                            TRUNCATE tailrace.outbox, tailrace.internal_command, tailrace.delivery""");
                    assertThat(Schema.tableDifferences(connection, TableNames.DEFAULT))
                            .isEmpty();
                }
            }
        }
    }

    @Test
    void scriptStaysWithinTheToolsTransactionAndRunsOnce(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            SchemaJdbc.run(connection, "SET lock_timeout = '7s'");
            // A prepared statement is the strictest way in which a tool sends it.
            connection.prepareStatement(SCRIPT).execute();
            List<String> history = rows(connection, HISTORY);
            SchemaJdbc.run(connection, SCRIPT);

            assertThat(rows(connection, HISTORY)).isEqualTo(history).hasSameSizeAs(Migration.ALL);
            assertThat(rows(connection, "SHOW lock_timeout")).containsExactly("7s");
            connection.rollback();
            assertThat(rows(connection, "SELECT to_regnamespace('tailrace')")).containsExactly("null");
        }
    }

    @Test
    @Tag("long")
    void scriptFollowsTheRulesOfTheHistory(Stack stack) throws Exception {
        stack.execute("CREATE SCHEMA tailrace", "CREATE FUNCTION tailrace.new_id() RETURNS uuid RETURN NULL::uuid");
        assertThatThrownBy(() -> stack.execute(SCRIPT)).hasMessageContaining("\"new_id\" already exists");
        stack.execute("DROP FUNCTION tailrace.new_id", SCRIPT);

        String checksum =
                "SELECT checksum FROM tailrace.schema_version WHERE description = 'R__ids' ORDER BY version DESC";
        stack.execute("UPDATE tailrace.schema_version SET checksum = 'older' WHERE description = 'R__ids'", SCRIPT);
        assertThat(SchemaTestDatabase.value(stack, checksum)).hasSize(64);
        stack.execute("INSERT INTO tailrace.schema_version VALUES (1000, 'R__ids', now(), 'newer')");
        try (Connection connection = stack.connect()) {
            List<String> history = rows(connection, HISTORY);
            stack.execute(SCRIPT);
            assertThat(rows(connection, HISTORY)).isEqualTo(history);
        }

        stack.execute("UPDATE tailrace.schema_version SET checksum = 'x' WHERE description = 'tables'");
        assertThatThrownBy(() -> stack.execute(SCRIPT)).hasMessageContaining("applied with different content");
    }

    @Test
    @Tag("long")
    void scriptTakesOverADumpOfAnEarlierSchemaAlone(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installRelease(connection, Scope.ALL, 21);
            stack.execute("TRUNCATE tailrace.schema_version, tailrace.message_key", SCRIPT);
            stack.execute("TRUNCATE tailrace.schema_version, tailrace.message_key, tailrace.data_origin", SCRIPT);

            assertThat(rows(connection, "SELECT FROM tailrace.message_key, tailrace.data_origin"))
                    .hasSize(1);
            assertThat(SchemaTestDatabase.migrate(stack).done()).noneMatch(line -> line.startsWith("applied"));
        }
    }

    @Test
    @Tag("long")
    void upgradeByScriptLetsInsertsPassWhileItWaitsAndKeepsExecutorsRights(Stack stack) throws Exception {
        String executor = stack.namespace() + "_executor";
        try (Connection holder = stack.connect();
                Connection other = stack.connect()) {
            UpgradeTest.installReleaseInUse(other, SchemaTestDatabase.ownership(stack), 21, false);
            stack.execute(
                    "CREATE ROLE " + executor, "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO " + executor);
            holder.setAutoCommit(false);
            SchemaJdbc.run(holder, "INSERT INTO tailrace.internal_command (command_name) VALUES ('a')");
            FutureTask<?> upgrade = start(() -> stack.execute(SCRIPT));
            await().atMost(1, TimeUnit.MINUTES).until(() -> isWaiting(other, "relation"));

            SchemaJdbc.run(other, "INSERT INTO tailrace.internal_command (command_name) VALUES ('b')");
            holder.commit();
            upgrade.get(1, TimeUnit.MINUTES);

            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
            assertThat(rows(other, """
                            SELECT proname FROM pg_proc WHERE pronamespace = 'tailrace'::regnamespace
                                AND NOT has_function_privilege('%s', oid, 'EXECUTE')""".formatted(executor))).isEmpty();
        }
    }

    @Test
    @Tag("long")
    void scriptLeavesTheSchemaOfAnotherRoleAlone(Stack stack) throws Exception {
        try (Connection admin = stack.connect();
                Connection application = connect(stack.jdbcUrl(), createOwner(stack))) {
            UpgradeTest.installRelease(admin, Scope.ALL, 21);
            assertThatThrownBy(() -> SchemaJdbc.run(application, SCRIPT))
                    .hasMessageContaining("belongs to role postgres. Fix: first run tailrace db migrate");

            SchemaTestDatabase.migrate(stack);
            SchemaJdbc.run(application, SCRIPT);
        }
    }

    @Test
    @Tag("long")
    void completionNeedsTheRoleThatOwnsTheTables(Stack stack) throws Exception {
        String owner = createOwner(stack);
        String role = stack.namespace() + "_tailrace";
        stack.execute("CREATE ROLE " + role + " LOGIN REPLICATION");
        Ownership ownership = SchemaTestDatabase.ownership(stack);
        try (Connection application = connect(stack.jdbcUrl(), owner);
                Connection tailrace = connect(stack.jdbcUrl(), role)) {
            SchemaJdbc.run(application, SCRIPT);
            String grant = "GRANT %s TO %s".formatted(owner, role);
            assertThatThrownBy(() -> Schema.migrate(tailrace, TableNames.DEFAULT, Scope.ALL, ownership))
                    .hasMessageContaining(grant);
            stack.execute(grant);

            MigrationReport report = Schema.migrate(tailrace, TableNames.DEFAULT, Scope.ALL, ownership);

            assertThat(report.done()).hasSize(3).contains("created slot " + ownership.slot());
            assertThat(report.notes()).isEmpty();
            assertThat(rows(application, "SELECT pubowner::regrole, refusal FROM pg_publication, tailrace.source"))
                    .containsExactly(owner + "|null");
        }
    }

    @Test
    void completionNoticesARowThatCommitsWhileTheSlotIsCreated(Stack stack) throws Exception {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        try (Connection writer = stack.connect();
                Connection other = stack.connect()) {
            writer.setAutoCommit(false);
            SchemaJdbc.run(writer, INSERT);
            FutureTask<MigrationReport> migration = new FutureTask<>(() -> SchemaTestDatabase.migrate(stack));
            new Thread(migration).start();
            await().atMost(1, TimeUnit.MINUTES).until(() -> isWaiting(other, "transactionid"));
            writer.commit();

            assertThat(migration.get(1, TimeUnit.MINUTES).notes())
                    .singleElement()
                    .asString()
                    .contains("rows from before the slot", "engine recover --from-table");
        }
    }

    @Test
    @Tag("long")
    void noAdviceDropsTheSlotOfAnotherDatabase(Stack stack) throws Exception {
        Stack other = stack.neighbour();
        Ownership taken = SchemaTestDatabase.ownership(other);
        try (Connection neighbour = other.connect();
                Connection connection = stack.connect()) {
            rows(neighbour, "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(taken.slot()));

            assertThatThrownBy(() ->
                            SchemaTestDatabase.runScript(stack, Schema.script(TableNames.DEFAULT, Scope.ALL, taken)))
                    .hasMessageContaining("another database")
                    .hasMessageNotContaining("drop");
            assertThatThrownBy(() -> Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, taken))
                    .hasMessageContainingAll("belongs to database", "--only tables")
                    .hasMessageNotContaining("drop");
        }
    }

    @Test
    @Tag("long")
    void bothScriptsWarnOfABackupThatTheyBreak(Stack stack) throws Exception {
        String reader = stack.namespace() + "_reader";
        stack.execute(
                "CREATE TABLE orders (id int)",
                "CREATE ROLE " + reader + " LOGIN",
                "GRANT SELECT ON orders TO " + reader);
        String inbox = Schema.script(TableNames.DEFAULT, Scope.INBOX, SchemaTestDatabase.ownership(stack));
        for (String script : List.of(SCRIPT, inbox)) {
            try (Connection connection = stack.connect();
                    Statement statement = connection.createStatement()) {
                connection.setAutoCommit(false);
                statement.execute(script.replaceAll("(?m)^(BEGIN|COMMIT);$", ""));

                assertThat((Iterable<Throwable>) statement.getWarnings())
                        .filteredOn(warning -> warning.toString().contains("pg_dump"))
                        .singleElement()
                        .asString()
                        .contains("GRANT SELECT ON ALL TABLES IN SCHEMA tailrace TO " + reader + ";")
                        .contains(script.equals(inbox) ? "the inbox's keys and errors" : "the key that signs messages")
                        .doesNotContain("CREATE ROLE");
            }
        }
    }

    private static String createOwner(Stack stack) throws SQLException {
        String role = stack.namespace() + "_app";
        stack.execute("CREATE ROLE " + role + " LOGIN", "ALTER DATABASE " + stack.database() + " OWNER TO " + role);
        return role;
    }

    private static Connection connect(String url, String role) throws SQLException {
        return DriverManager.getConnection(url.replace("user=postgres", "user=" + role));
    }

    private static boolean isWaiting(Connection connection, String lock) throws SQLException {
        return SchemaJdbc.exists(
                connection, "SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event = ?", lock);
    }

    private static FutureTask<?> start(SchemaJdbc.SqlAction work) {
        FutureTask<?> task = new FutureTask<>(() -> {
            work.run();
            return true;
        });
        new Thread(task).start();
        return task;
    }
}
