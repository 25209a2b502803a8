package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cli.movein.MovedTableAdmin;
import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.moved.MovedTableCheck;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which changes of a moved table are named, and that attaching and retiring end each report. */
@RealParts
class MovedTableCheckTest {

    private static final TableNames TABLES = TableNames.DEFAULT;

    private static final String CREATE = "CREATE TABLE events (" + DebeziumWorker.COLUMNS
            + ") PARTITION BY HASH (id); CREATE TABLE part PARTITION OF events FOR VALUES WITH (MODULUS 1, REMAINDER 0)";

    /** Release 0.2.0 stored neither column. */
    private static final String AS_RELEASED = "ALTER TABLE tailrace.moved_table DROP table_name, DROP state";

    @TempDir
    Path directory;

    @Test
    @Tag("long")
    void namesEachChangeUntilTableIsAttached(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings);
                Connection connection = stack.connect()) {
            DebeziumWorker.stopped(stack, directory).moveByAdvancingSlot(pipeline);
            String function = Sql.one(
                    connection,
                    "SELECT tgfoid::regprocedure FROM pg_trigger WHERE tgname = 'tailrace_move_in'",
                    row -> row.getString(1));
            List<String> lines = """
                    ALTER TABLE events DISABLE TRIGGER USER | is disabled
                    ALTER TABLE events ENABLE REPLICA TRIGGER tailrace_move_in | is disabled
                    ALTER TABLE events DISABLE TRIGGER ALL; ALTER TABLE events ENABLE TRIGGER ALL | may have missed
                    ALTER TABLE events DISABLE TRIGGER ALL; ALTER TABLE events ENABLE ALWAYS TRIGGER tailrace_move_in | may have missed
                    DROP TRIGGER tailrace_move_in ON events | was dropped
                    ALTER TRIGGER tailrace_move_in ON events RENAME TO other | may have missed
                    DROP FUNCTION {function} CASCADE | was dropped
                    CREATE OR REPLACE FUNCTION {function} RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END' | function of its trigger
                    DO $$ BEGIN EXECUTE replace(pg_get_functiondef('{function}'::regprocedure), 'BEGIN', 'BEGIN RETURN NULL;'); END $$ | may have missed
                    ALTER TABLE events RENAME TO old{round}; CREATE TABLE events (LIKE old{round} INCLUDING ALL) | recreated
                    DROP TABLE events; {create} | recreated
                    ALTER TABLE part DISABLE TRIGGER ALL | its partition part
                    ALTER TABLE part DISABLE TRIGGER ALL; ALTER TABLE part ENABLE ALWAYS TRIGGER tailrace_move_in | its partition part
                    ALTER TABLE events ALTER payload TYPE jsonb USING NULL | column payload
                    DROP TABLE events; CREATE TABLE events (id bigserial, aggregatetype text, aggregateid text, payload jsonb) | recreated
                    ALTER TABLE events ALTER id DROP NOT NULL, ALTER id DROP DEFAULT | column id""".lines().toList();
            for (int round = 0; round < 2; round++) {
                for (String line : lines) {
                    String[] changeAndCause = line.replace("{function}", function)
                            .replace("{create}", CREATE)
                            .replace("{round}", Integer.toString(round))
                            .split(" \\| ", -1);
                    if (round == 0) {
                        // Only the first definition: that release does not say which of several is the last.
                        stack.execute("DELETE FROM tailrace.moved_table WHERE state = 'replaced'", AS_RELEASED);
                    }
                    assertThat(problems(stack)).as("before " + line).isEmpty();
                    stack.execute(changeAndCause[0]);
                    assertThat(problems(stack))
                            .as(line)
                            .singleElement()
                            .asString()
                            .contains(changeAndCause[1], "tailrace db attach public.events");
                    attach(stack, "events");
                    assertCopiesOnce(stack, "events");
                }
            }
            assertThat(problems(stack)).isEmpty();
        }
    }

    @Test
    void ordinaryMaintenanceIsNoProblemAndNeedsNoRightOnTheTable(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings);
                Connection connection = stack.connect();
                Connection locking = stack.connect()) {
            DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
            debezium.moveByAdvancingSlot(pipeline);
            stack.execute("DROP TABLE events; CREATE SCHEMA \"App's\"; SET LOCAL search_path = \"App's\"; " + CREATE);
            pipeline.run("db attach \"App's\".events --replaces events");
            String role = debezium.slot("reader");
            Sql.run(connection, """
                    CREATE ROLE %1$s; GRANT USAGE ON SCHEMA tailrace TO %1$s;
                    GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO %1$s; SET search_path = "App's";
                    ALTER TABLE events ADD note text, ALTER aggregateid TYPE varchar(99), ALTER payload SET NOT NULL;
                    TRUNCATE events; ALTER TABLE events DETACH PARTITION part;
                    CREATE TABLE fresh PARTITION OF events FOR VALUES WITH (MODULUS 2, REMAINDER 0);
                    CREATE TABLE loaded (LIKE events);
                    ALTER TABLE events ATTACH PARTITION loaded FOR VALUES WITH (MODULUS 2, REMAINDER 1)""".formatted(role));
            Sql.run(connection, "VACUUM (FULL, FREEZE) events, pg_trigger, pg_depend");
            pipeline.run("db migrate --partition-outbox");
            Sql.run(locking, "BEGIN; ALTER TABLE \"App's\".events DISABLE TRIGGER ALL");
            Sql.run(connection, "SET ROLE " + role + "; SET lock_timeout = '1ms'");

            assertThat(MovedTableCheck.problems(connection, TABLES)).isEmpty();
            Sql.run(locking, "ROLLBACK");
            assertThat(MovedTableCheck.statuses(connection, TABLES))
                    .singleElement()
                    .satisfies(status -> assertThat(status.problem()).isEmpty());
        }
    }

    @Test
    void followsRenamesAndRetires(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
            debezium.moveByAdvancingSlot(pipeline);
            // What release 0.2.0 leaves of a table that was moved under an earlier name.
            stack.execute(AS_RELEASED, """
                    INSERT INTO tailrace.moved_table SELECT gen_random_uuid(), slot, replace(definition, 'public.events', 'public.earlier')
                      FROM tailrace.moved_table""", "DROP PUBLICATION events");
            assertThat(problems(stack)).isEmpty();

            stack.execute("ALTER TABLE events RENAME TO renamed");
            assertThat(problems(stack)).singleElement().asString().contains("tailrace db attach public.renamed");
            attach(stack, "renamed");
            assertCopiesOnce(stack, "renamed");

            stack.execute("ALTER TABLE renamed RENAME payload TO body");
            assertThat(problems(stack)).singleElement().asString().contains("lacks the published column payload");
            assertThatThrownBy(() -> attach(stack, "renamed")).hasMessageContaining("repeat tailrace db move-in");
            stack.execute("DROP TRIGGER tailrace_move_in ON renamed");
            Path file = directory.resolve("events.properties");
            Files.writeString(
                    file,
                    Files.readString(file).replace("public.events", "public.renamed")
                            + "transforms.outbox.table.field.event.payload=body");
            assertThat(pipeline.run(debezium.moveIn("events"))).contains("may be missing");
            assertCopiesOnce(stack, "renamed");

            pipeline.run("db retire renamed");
            assertThat(copiesOfInsert(stack, "renamed")).isZero();
            assertThat(problems(stack)).isEmpty();
            attach(stack, "renamed");
            assertCopiesOnce(stack, "renamed");

            stack.execute("DROP TABLE renamed");
            assertThat(problems(stack)).singleElement().asString().contains("tailrace db retire public.renamed");
            assertThatThrownBy(() -> pipeline.run("db retire other")).hasMessageContaining("one of public.renamed");
            pipeline.run("db retire public.renamed");
            assertThat(problems(stack)).isEmpty();
        }
    }

    @Test
    @Tag("long")
    void renameIsNamedAlthoughViewKeepsTheOldNameAndRetiringItCanBeUndone(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            DebeziumWorker.stopped(stack, directory).moveByAdvancingSlot(pipeline);
            stack.execute("ALTER TABLE events RENAME TO renamed; CREATE VIEW events AS TABLE renamed");
            assertThat(problems(stack)).singleElement().asString().contains("tailrace db attach public.renamed");

            String undo = "db attach public.renamed --replaces public.events";
            assertThat(pipeline.run("db retire renamed")).contains("public.events any more", undo);
            pipeline.run(undo);
            assertCopiesOnce(stack, "events");
        }
    }

    @Test
    @Tag("long")
    void backupDoesNotKeepTableFromBeingAttached(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings);
                Connection backup = stack.connect()) {
            DebeziumWorker.stopped(stack, directory).moveByAdvancingSlot(pipeline);
            stack.execute("ALTER TABLE events DISABLE TRIGGER ALL");
            // The locks of pg_dump.
            Sql.run(backup, "BEGIN; LOCK events, tailrace.moved_table, tailrace.outbox IN ACCESS SHARE MODE");

            attach(stack, "events");

            assertCopiesOnce(stack, "events");
        }
    }

    @Test
    @Tag("long")
    void replacingHealthyTableSaysWhichRowsAreNotPublished(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            DebeziumWorker.stopped(stack, directory).moveByAdvancingSlot(pipeline);
            stack.execute("CREATE TABLE successor (LIKE events INCLUDING ALL)");

            assertThat(pipeline.run("db attach successor --replaces events"))
                    .contains("no longer those of public.events", "may be missing");
        }
    }

    @Test
    @Tag("long")
    void retiringNeedsNoRightOnTheApplicationsSchema(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings);
                Connection connection = stack.connect()) {
            DebeziumWorker debezium = DebeziumWorker.stopped(stack, directory);
            debezium.moveByAdvancingSlot(pipeline);
            Sql.run(connection, """
                    CREATE ROLE %1$s; CREATE SCHEMA app; ALTER TABLE events SET SCHEMA app;
                    ALTER SCHEMA tailrace OWNER TO %1$s; ALTER TABLE tailrace.outbox OWNER TO %1$s;
                    ALTER TABLE tailrace.moved_table OWNER TO %1$s""".formatted(debezium.slot("owner")));
            attach(stack, "app.events");
            Sql.run(connection, "SET ROLE " + debezium.slot("owner"));

            new MovedTableAdmin(connection, TABLES).retire("app.events");

            assertThat(copiesOfInsert(stack, "app.events")).isZero();
        }
    }

    @Test
    @Tag("long")
    void connectorWithHeartbeatTableIsToldTheWayOn(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings)) {
            String dryRun = DebeziumWorker.stopped(stack, directory).moveIn("events") + " --dry-run";
            stack.execute("CREATE TABLE beat (id int PRIMARY KEY); ALTER PUBLICATION events ADD TABLE beat");

            assertThatThrownBy(() -> pipeline.run(dryRun + " --set table.include.list=public.events,public.beat"))
                    .hasMessageContaining("add --set table.include.list=<outbox table>");
            assertThat(pipeline.run(dryRun + " --set table.include.list=public.events"))
                    .contains("would add trigger");
        }
    }

    private static List<String> problems(Stack stack) throws SQLException {
        try (Connection connection = stack.connect()) {
            return MovedTableCheck.problems(connection, TABLES);
        }
    }

    private static void attach(Stack stack, String table) throws SQLException {
        try (Connection connection = stack.connect()) {
            new MovedTableAdmin(connection, TABLES).attach(table, null);
        }
    }

    private static void assertCopiesOnce(Stack stack, String table) throws SQLException {
        assertThat(problems(stack)).isEmpty();
        assertThat(copiesOfInsert(stack, table)).isOne();
    }

    private static int copiesOfInsert(Stack stack, String table) throws SQLException {
        try (Connection connection = stack.connect()) {
            Sql.run(connection, "INSERT INTO " + table + " VALUES (DEFAULT, 'orders')");
            return Sql.run(connection, "DELETE FROM tailrace.outbox");
        }
    }
}
