package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.engine.recovery.RecoveryRequest.RecoveryMode;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.PublicationCheck;
import io.tailrace.schema.Schema;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a row which was written while its table had another shape arrives whole, or stops the engine. */
@RealParts
class RowShapeChangesTest {

    private static final String OUTBOX = "tailrace.outbox";

    @Test
    void renamedColumnStopsTheEngineUntilItsRowIsRecovered(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        // The trigger would refuse the row. An upgraded installation does not have it.
        stack.execute("ALTER TABLE tailrace.outbox DISABLE TRIGGER tailrace_check");
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("BEGIN; " + insert(OUTBOX, 1)
                    + "; ALTER TABLE tailrace.outbox RENAME event_name TO x"
                    + "; INSERT INTO tailrace.outbox (x, ordering_key, payload) VALUES ('a.b', 'k', '2')"
                    + "; ALTER TABLE tailrace.outbox RENAME x TO event_name; " + insert(OUTBOX, 3) + "; COMMIT");
            assertThat(awaitFailure(fixture)).contains("no column event_name", "engine recover --from-table");
        }
        assertThat(payloads(stack, 1)).containsExactly("1");

        assertThat(recover(stack, RecoveryMode.FROM_TABLE)).isEqualTo(2);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute(insert(OUTBOX, 4));
            assertThat(payloads(fixture.stack, 4)).containsExactly("1", "2", "3", "4");
        }
    }

    @Test
    void rowOfAnotherTableStopsTheEngineOnlyIfItMayBeAnEvent(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String alter = "ALTER PUBLICATION " + EngineFixture.config(stack).publication();
        stack.execute(
                "CREATE TABLE orders (id int, tags int[])",
                "CREATE TABLE former (id int, event_name text)",
                alter + " ADD TABLE orders, former",
                "INSERT INTO orders VALUES (1, '{1}')",
                insert(OUTBOX, 1),
                "INSERT INTO former VALUES (1, 'a.b')",
                alter + " DROP TABLE orders, former");
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            assertThat(awaitFailure(fixture)).contains("a row of public.former");
        }
        assertThat(payloads(stack, 1)).containsExactly("1");
    }

    @Test
    @Tag("long")
    void rowsOfRenamedOrMovedTableArriveWhole(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.execute(
                // Without a column list, the WAL also has columns that the engine could not decode.
                "ALTER PUBLICATION %s SET TABLE tailrace.outbox, tailrace.internal_command"
                        .formatted(EngineFixture.config(stack).publication()),
                "ALTER TABLE tailrace.outbox ADD COLUMN tags int[] DEFAULT '{1}'",
                "ALTER TABLE tailrace.outbox RENAME TO renamed",
                insert("tailrace.renamed", 1),
                "ALTER TABLE tailrace.renamed SET SCHEMA public",
                insert("public.renamed", 2));
        RefusalTest.assertRefused(stack, EngineFixture.config(stack), "was renamed or moved", "\"public\".\"renamed\"");
        stack.execute(
                "ALTER TABLE public.renamed SET SCHEMA tailrace", "ALTER TABLE tailrace.renamed RENAME TO outbox");

        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            stack.execute(
                    "ALTER SCHEMA tailrace RENAME TO elsewhere",
                    "SET session_replication_role = replica",
                    insert("elsewhere.outbox", 3));
            // The next heartbeat fails, and ends the stream.
            assertThat(awaitFailure(fixture)).contains("was renamed or moved", "\"elsewhere\".\"outbox\"");
        }
        stack.execute("ALTER SCHEMA elsewhere RENAME TO tailrace", insert(OUTBOX, 4));
        try (EngineFixture _ = new EngineFixture(stack).started()) {
            assertThat(payloads(stack, 4)).containsExactly("1", "2", "3", "4");
        }
    }

    /** Otherwise unsigned messages would pass, and the rows of moved tables would become dead letters. */
    @Test
    void renamedSchemaIsNotTakenForOneWithoutKeyOrMovedTables(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        SourceDatabase source = new SourceDatabase(new SourceConnections(config.source()), PreflightCheck.of(config));
        assertThat(source.messageKeys().read()).isNotNull();
        assertThat(source.movedTables().definition("any")).isEmpty();

        stack.execute("ALTER SCHEMA tailrace RENAME TO elsewhere");
        assertThatThrownBy(() -> source.messageKeys().read()).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> source.movedTables().definition("any")).isInstanceOf(IllegalStateException.class);
    }

    /** The slot holds an event of emit, so the engine itself has to get past the row. */
    @Test
    @Tag("long")
    void rowWithoutItsPayloadIsPassedOnlyAfterItWasNamed(Stack stack) throws Exception {
        TailraceConfig config = captureFirstRow(stack);
        String publish = "ALTER PUBLICATION %s SET TABLE %s"
                .formatted(config.publication(), PublicationCheck.tableList(TableNames.DEFAULT));
        stack.execute(
                publish.replaceFirst(" payload,", ""),
                insert(OUTBOX, 2),
                insert(OUTBOX, 3),
                publish,
                "SELECT tailrace.emit(event_name => 'a.b', ordering_key => 'k', payload => '4')");
        RefusalTest.assertRefused(stack, config, "was altered since the last position");
        recover(stack, RecoveryMode.ACCEPT_GAP);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            assertThat(awaitFailure(fixture)).contains("no column payload");
        }

        assertThatThrownBy(() -> recover(stack, RecoveryMode.FROM_TABLE)).hasMessageContaining("--accept-gap");
        recover(stack, RecoveryMode.ACCEPT_GAP);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            assertThat(payloads(fixture.stack, 2)).containsExactly("1", "4");
            String end = EngineFixture.query(stack, "SELECT pg_current_wal_lsn()");
            String confirmed = "SELECT confirmed_flush_lsn >= '%s' FROM pg_replication_slots WHERE slot_name = '%s'"
                    .formatted(end, config.slot());
            await().atMost(EngineFixture.TIMEOUT)
                    .until(() -> EngineFixture.query(stack, confirmed).equals("t"));
        }
        assertThat(recover(stack, RecoveryMode.FROM_TABLE)).isEqualTo(2);
        assertThat(payloads(stack, 4)).containsExactly("1", "4", "2", "3");
    }

    @Test
    @Tag("long")
    void retypedColumnStopsEngineAndRecoveryUntilItIsRestored(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        String retype = "ALTER TABLE tailrace.internal_command ALTER run_at TYPE ";
        stack.execute(
                "ALTER PUBLICATION %s SET TABLE tailrace.outbox, tailrace.internal_command"
                        .formatted(config.publication()),
                "DROP TRIGGER tailrace_check ON tailrace.internal_command",
                """
                DO $$ DECLARE name text; BEGIN
                    FOR name IN SELECT viewname FROM pg_views WHERE schemaname = 'tailrace' AND viewname LIKE '%command%'
                    LOOP EXECUTE 'DROP VIEW tailrace.' || name; END LOOP;
                    FOR name IN SELECT indexrelid::regclass FROM pg_index
                        WHERE indrelid = 'tailrace.internal_command'::regclass AND NOT indisexclusion
                    LOOP EXECUTE 'DROP INDEX ' || name; END LOOP;
                END $$""");
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            stack.execute(retype + "timestamp", "INSERT INTO tailrace.internal_command (command_name) VALUES ('a.b')");
            assertThat(awaitFailure(fixture)).contains("run_at has the type timestamp");
        }
        assertThatThrownBy(() -> recover(stack, RecoveryMode.FROM_TABLE))
                .hasMessageContaining("run_at has the type timestamp");

        stack.execute(retype + "timestamptz");
        recover(stack, RecoveryMode.FROM_TABLE);
        assertThat(stack.reader().read(config.topicNames().rawCommands())).hasSize(1);
    }

    @Test
    @Tag("long")
    void unloggedPartitionStopsTheEngineUntilItsRowsAreRecovered(Stack stack) throws Exception {
        TailraceConfig config = captureFirstRow(stack);
        try (Connection connection = stack.connect()) {
            Schema.partitionOutbox(connection, TableNames.DEFAULT, Ownership.of(config.namespace(), stack.database()));
        }
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            stack.execute("ALTER TABLE tailrace.outbox_first SET UNLOGGED", insert(OUTBOX, 2));
            assertThat(awaitFailure(fixture)).contains("ALTER TABLE tailrace.outbox_first SET LOGGED");
        }
        stack.execute("ALTER TABLE tailrace.outbox_first SET LOGGED");
        RefusalTest.assertRefused(stack, config, "no recovery was run since");

        assertThat(recover(stack, RecoveryMode.FROM_TABLE)).isEqualTo(1);
        assertThat(payloads(stack, 2)).containsExactly("1", "2");
    }

    private static TailraceConfig captureFirstRow(Stack stack) throws SQLException {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute(insert(OUTBOX, 1));
            payloads(fixture.stack, 1);
        }
        RefusalTest.awaitNoSessions(stack);
        return EngineFixture.config(stack);
    }

    private static String awaitFailure(EngineFixture fixture) {
        fixture.awaitState(Health.State.FAILED);
        return fixture.engine.health().detail();
    }

    private static long recover(Stack stack, RecoveryMode mode) throws SQLException {
        RefusalTest.awaitNoSessions(stack);
        return GapTest.recover(EngineFixture.config(stack), mode).publishedEvents();
    }

    private static String insert(String table, int payload) {
        return "INSERT INTO %s (event_name, ordering_key, payload) VALUES ('a.b', 'k', '%s')".formatted(table, payload);
    }

    private static List<String> payloads(Stack stack, int count) {
        return stack.reader().awaitCount(count, EngineFixture.TIMEOUT, stack.namespace() + ".raw.events").stream()
                .map(record -> String.valueOf(TopicReader.text(record.value())))
                .toList();
    }
}
