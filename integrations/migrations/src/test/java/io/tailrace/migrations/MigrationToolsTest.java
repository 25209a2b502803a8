package io.tailrace.migrations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.TableNames;
import io.tailrace.migrations.Shop.Way;
import io.tailrace.schema.Grants;
import io.tailrace.schema.ReleasedSchema;
import io.tailrace.schema.Schema;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.logging.Level;
import java.util.logging.Logger;
import liquibase.Contexts;
import liquibase.LabelExpression;
import liquibase.Liquibase;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.flywaydb.core.Flyway;
import org.flywaydb.database.postgresql.PostgreSQLConfigurationExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs Flyway and Liquibase, alone and in Spring Boot. */
@RealParts
class MigrationToolsTest {
    private static final String PUBLISH = "INSERT INTO tailrace.outbox (event_name) VALUES ('shop.ordered')";
    private static final String CATALOG_VERSIONS =
            "SELECT oid || '/' || xmin FROM pg_proc WHERE pronamespace = 'tailrace'::regnamespace ORDER BY oid";

    @ParameterizedTest
    @EnumSource
    void installsOnceAndCapturesRowsOfTheFirstMigration(Way way, Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.migrate(way);
        shop.as(shop.app).execute(PUBLISH);
        List<String> before = shop.query(CATALOG_VERSIONS);

        shop.migrate(way);

        assertThat(shop.query(CATALOG_VERSIONS)).isEqualTo(before);
        assertThat(shop.captured()).containsExactly("shop.migrated", "shop.ordered");
        assertThatThrownBy(() -> shop.as(shop.app).execute("TABLE tailrace.outbox"))
                .hasStackTraceContaining("permission denied");
        assertCurrent(stack);
    }

    @Tag("long")
    @ParameterizedTest
    @CsvSource({"FLYWAY, 11", "LIQUIBASE, 13", "BOOT_FLYWAY, 13", "BOOT_LIQUIBASE, 11"})
    void upgradeFromBeforeTheSignaturesNamesTheCommand(Way way, int version, Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        try (Connection connection = shop.dataSource(shop.owner).getConnection()) {
            ReleasedSchema.install(connection, version, shop.ownership);
        }

        assertThatThrownBy(() -> shop.migrate(way))
                .hasStackTraceContaining("tailrace db migrate --unsigned-messages refuse");

        assertThat(shop.query("SELECT max(version) FROM tailrace.schema_version"))
                .containsExactly(Integer.toString(version));
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource
    void upgradeKeepsRowsAndNeedsNoReplication(Way way, Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        try (Connection connection = shop.dataSource(shop.owner).getConnection()) {
            ReleasedSchema.install(connection, 17, shop.ownership);
        }
        stack.execute(
                PUBLISH,
                "INSERT INTO tailrace.internal_command (command_name) VALUES ('remind')",
                "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO " + shop.app,
                "ALTER ROLE " + shop.owner + " NOREPLICATION");

        shop.migrate(way);

        assertCurrent(stack);
        assertThat(shop.query("SELECT command_name FROM tailrace.internal_command"))
                .containsExactly("remind");
        assertThat(shop.query("SELECT event_name FROM tailrace.outbox")).contains("shop.ordered");
        shop.as(shop.app).execute("SELECT tailrace.declare_schedule('a', 'a', '@daily')");
        stack.execute("ALTER ROLE " + shop.owner + " REPLICATION");
        assertThat(shop.captured()).containsExactly("shop.ordered", "shop.migrated");
    }

    /** An open transaction holds the first instance at the slot until the second has arrived. */
    @Tag("long")
    @ParameterizedTest
    @EnumSource(names = {"FLYWAY", "LIQUIBASE", "BOOT_FLYWAY"})
    void twoInstancesMigrateAtOnce(Way way, Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        Logger log = Logger.getLogger("liquibase.lockservice");
        List<String> logged = new CopyOnWriteArrayList<>();
        FutureTask<?> first;
        FutureTask<?> second;
        try (Connection writer = stack.connect();
                Statement statement = writer.createStatement()) {
            statement.execute("BEGIN; SELECT pg_current_xact_id()");
            first = startUntil(() -> shop.migrate(way), () -> waitsFor(shop, "transactionid"));
            log.setLevel(Level.INFO);
            log.setFilter(line -> logged.add(line.getMessage()));
            second = way == Way.LIQUIBASE
                    ? startUntil(
                            shop::migrateWithAnotherLiquibase,
                            () -> logged.toString().contains("Waiting for changelog lock"))
                    : startUntil(() -> shop.migrate(way), () -> waitsFor(shop, "advisory"));
        } finally {
            log.setFilter(null);
        }
        first.get();
        second.get();

        assertThat(shop.captured()).containsExactly("shop.migrated");
        assertCurrent(stack);
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource
    void roleWithoutReplicationInstallsNothing(Way way, Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        stack.execute("ALTER ROLE " + shop.owner + " NOREPLICATION");

        assertThatThrownBy(() -> shop.migrate(way))
                .hasMessageContainingAll("may not create a replication slot", "ALTER ROLE");
        assertThat(shop.query("SELECT concat(to_regnamespace('tailrace'), to_regclass('orders'))"))
                .containsExactly("");
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource
    void sharesTheApplicationsSchema(Way way, Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.settings.putAll(Map.of("outbox_schema", "public", "tailrace_schema", "public"));
        shop.migrate(way);
        assertThat(shop.captured()).containsExactly("shop.migrated");
    }

    @Tag("long")
    @Test
    void leavesNoTransactionThatBlocksAConcurrentIndex(Stack stack) throws Exception {
        var flyway = new Shop(stack).flyway().locations("db/migration", "db/concurrent");
        flyway.getConfigurationExtension(PostgreSQLConfigurationExtension.class).setTransactionalLock(false);

        assertThat(flyway.load().migrate().migrationsExecuted).isEqualTo(2);
    }

    @Tag("long")
    @Test
    void liquibaseRunsAgainForOtherSettingsAndRollsNothingBack(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.migrate(Way.LIQUIBASE);
        shop.settings.put("tailrace_grant_executor_to", shop.app);
        shop.migrate(Way.LIQUIBASE);
        try (Liquibase liquibase = shop.liquibase()) {
            assertThat(liquibase.listUnrunChangeSets(new Contexts(), new LabelExpression()))
                    .isEmpty();
            liquibase.rollback(2, "");
        }
        assertThat(shop.as(shop.app).queryForList("TABLE tailrace.outbox")).hasSize(1);
    }

    @Test
    @SuppressWarnings("deprecation") // The shortest call of update-sql.
    void liquibaseChangesNothingWhenItOnlyPrints(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        try (Liquibase liquibase = shop.liquibase()) {
            assertThatThrownBy(() -> liquibase.update("", new StringWriter()))
                    .hasMessageContaining("cannot be printed");
        }
        try (Liquibase liquibase = shop.liquibase()) {
            StringWriter sql = new StringWriter();
            liquibase.update(new Contexts(), new LabelExpression("!tailrace"), sql);
            assertThat(sql.toString()).contains("CREATE TABLE orders");
        }
        assertThat(shop.query("SELECT concat(to_regnamespace('tailrace'))")).containsExactly("");
    }

    @Test
    void namesAllWrongSettings(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.settings.putAll(Map.of("tailrace_namespace", "", "tailrace_shema", "a"));
        assertThatThrownBy(() -> shop.migrate(Way.FLYWAY))
                .hasMessageContainingAll("tailrace_shema is unknown", "placeholder tailrace_namespace is missing");
        assertThatThrownBy(() -> shop.migrate(Way.LIQUIBASE))
                .hasMessageContaining("parameter tailrace_namespace is missing");
    }

    @Test
    void installsTheInboxAlone(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        stack.execute("ALTER ROLE " + shop.owner + " NOREPLICATION");
        shop.settings.putAll(Map.of("tailrace_namespace", "", "tailrace_only", "inbox"));
        shop.flyway().locations("none").load().migrate();
        shop.as(shop.app).execute("SELECT tailrace.begin_delivery('a', gen_random_uuid())");
    }

    @Test
    @Tag("long")
    void installsTheTablesAloneByCallbackOrAsAPlainFile(Stack stack, @TempDir Path files) throws Exception {
        Shop shop = new Shop(stack);
        stack.execute("ALTER ROLE " + shop.owner + " NOREPLICATION");
        shop.settings.put("tailrace_only", "tables");
        shop.flyway().locations("none").load().migrate();
        shop.as(shop.app).execute("INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')");

        stack.execute("DROP SCHEMA tailrace CASCADE");
        Files.writeString(files.resolve("V1__tailrace.sql"), Schema.tablesScript(TableNames.DEFAULT, Grants.NONE));
        Flyway.configure()
                .dataSource(shop.flyway().getDataSource())
                .locations("filesystem:" + files)
                .load()
                .migrate();
        try (Connection connection = stack.connect()) {
            assertThat(Schema.tableDifferences(connection, TableNames.DEFAULT)).isEmpty();
        }
    }

    private static FutureTask<?> startUntil(ThrowingCallable instance, Callable<Boolean> waits) {
        FutureTask<?> task = new FutureTask<>(() -> assertThatCode(instance).doesNotThrowAnyException(), true);
        new Thread(task, "instance").start();
        await().atMost(Duration.ofMinutes(1)).until(() -> task.isDone() || waits.call());
        return task;
    }

    private static boolean waitsFor(Shop shop, String lock) {
        return shop.query("SELECT wait_event FROM pg_stat_activity WHERE usename = current_user")
                .contains(lock);
    }

    private static void assertCurrent(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            assertThat(Schema.differences(connection, TableNames.DEFAULT)).isEmpty();
        }
    }
}
