package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.Databases.sql;
import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;
import static io.tailrace.system.fixture.PipelineStage.ENGINE;
import static io.tailrace.system.fixture.PipelineStage.EXECUTOR;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.Health;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.system.fixture.SteeredHandlers.Behaviour;
import io.tailrace.system.setups.PostgresVersions;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory.Findings;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Follows the page through failovers and a restore under load. These keys show the commits that are lost:
 *
 * <pre>
 * key        in the surviving copy     in the lost commits
 * running    not handled               completed
 * retrying   waits for a retry         completed
 * doomed     waits for a retry         dead, stops the key
 * cancelled  scheduled                 cancelled
 * stopped    dead, stops the key       replayed and completed (if Kafka can be ahead)
 * lost       absent                    inserted and completed (the same)
 * orphan     absent                    inserted, waits for a retry (the same)
 * </pre>
 */
@RealParts
class DatabaseLossTest {

    @TempDir
    Path directory;

    @Test
    @Tag("long")
    void failoverWithSlot(Stack stack) throws Exception {
        try (Databases databases = new Databases(directory, EmbeddedPostgres::builder)) {
            failOverWithSlot(stack, databases, "Failover with the slot");
        }
    }

    @Test
    @Tag("long")
    void failoverToSynchronousStandbyKeepsEveryGuarantee(Stack stack) throws Exception {
        try (Databases databases = new Databases(directory, EmbeddedPostgres::builder);
                DisasterInstallation installation = install(stack, databases)) {
            EmbeddedPostgres standby = prepareStandby(databases);
            sql(databases.primary)
                    .execute("ALTER SYSTEM SET synchronous_standby_names = 'walreceiver'", "SELECT pg_reload_conf()");
            awaitUntil(
                    "the standby is synchronous",
                    () -> sql(databases.primary)
                                    .number("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'")
                            == 1);
            writeSurvivingRows(installation);
            installation.workload.handlers.release();
            installation.workload.awaitLoadHandled();

            promote(installation, databases, standby).step();

            Outcome outcome = finish(installation, "Failover to a synchronous standby");
            assertThat(outcome.subscription().outOfOrder()).isEmpty();
            assertThat(outcome.commands().outOfOrder()).isEmpty();
            assertThat(outcome.lostRows()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 16, 17, 19})
    @Tag("long")
    void failoverOnOtherVersion(int major, Stack stack) throws Exception {
        PostgresVersions.Binaries binaries = PostgresVersions.fetch(major, directory);
        try (URLClassLoader loader = binaries.loader();
                Databases databases = new Databases(
                        directory, () -> EmbeddedPostgres.builder().version(binaries.version(), loader))) {
            if (major >= 17) {
                failOverWithSlot(stack, databases, "Failover with the slot, PostgreSQL " + major);
            } else {
                failOverWithoutSlot(stack, databases, "Failover without the slot, PostgreSQL " + major);
            }
        }
    }

    @Test
    @Tag("long")
    void restoreToEarlierTime(Stack stack) throws Exception {
        try (Databases databases = new Databases(directory, EmbeddedPostgres::builder);
                DisasterInstallation installation = install(stack, databases)) {
            DisasterWorkload workload = installation.workload;
            databases.takeBaseBackup();
            writeSurvivingRows(installation);
            String time =
                    workload.database.texts("SELECT clock_timestamp()::text").get(0);
            finishRows(installation);
            publishRows(installation);
            String lostEvent = workload.database
                    .texts("SELECT id FROM tailrace.outbox WHERE ordering_key = 'lost'")
                    .get(0);
            String lostCommand = workload.database
                    .texts("SELECT id FROM tailrace.internal_command WHERE ordering_key = 'lost'")
                    .get(0);

            Procedure page = new Procedure("Restore to an earlier time");
            page.step();
            workload.stopLoad();
            installation.stop(ENGINE, EXECUTOR);
            page.step();
            databases.restoreTo(time);
            page.step();
            assertRefusal(installation, page);
            installation.run(page.command());
            page.step();
            installation.run(page.command());
            page.step();
            page.end();
            repairHandlers(workload);
            installation.start();
            workload.startLoad();
            // An application that did not advance its sequences.
            workload.database.execute("""
                    INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload) VALUES ('%s', 'sales.placed', 'reused', '{"n":1}');
                    INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload) VALUES ('%s', 'work', 'reused', '{"n":1}')
                    """.formatted(lostEvent, lostCommand));

            assertLostRows(installation, finish(installation, "Restore to an earlier time"));
            assertThat(TopicReader.on(stack.bootstrapServers()).read(stack.namespace() + ".events.sales"))
                    .filteredOn(record -> lostEvent.equals(TopicReader.header(record, "ce_id")))
                    .as("events with the reused id")
                    .hasSize(2);
        }
    }

    private void failOverWithSlot(Stack stack, Databases databases, String title) throws Exception {
        try (DisasterInstallation installation = install(stack, databases)) {
            EmbeddedPostgres standby = prepareStandby(databases);
            writeSurvivingRows(installation);
            databases.cutReplication(standby);
            finishRows(installation);

            Procedure page = promote(installation, databases, standby);
            assertThat(installation.workload.effects(DisasterWorkload.BILLING)).doesNotContain("running/1");
            page.step();
            installation.run(page.command());
            page.end();

            Outcome outcome = finish(installation, title);
            assertThat(outcome.lostRows()).isEmpty();
            discardDeadLettersOfLostAttempts(installation);
        }
    }

    /** Crashes the primary, and takes the steps until the engine streams from the standby. */
    private static Procedure promote(DisasterInstallation installation, Databases databases, EmbeddedPostgres standby)
            throws Exception {
        databases.primary.stopImmediate();
        Procedure page = new Procedure("Failover with the slot");
        page.step();
        installation.awaitState(ENGINE, Health.State.WAITING);
        // An executor notices the outage only when a row is due.
        assertThat(installation.health(EXECUTOR).state()).isIn(Health.State.READY, Health.State.WAITING);
        repairHandlers(installation.workload);
        sql(standby).execute(page.command());
        page.step();
        sql(standby).execute(page.command(), page.command());
        page.step();
        databases.pointTo(standby);
        installation.run(page.command());
        installation.awaitState(ENGINE, Health.State.READY);
        return page;
    }

    private static EmbeddedPostgres prepareStandby(Databases databases) throws Exception {
        Procedure page = new Procedure("Prepare a standby");
        page.step();
        EmbeddedPostgres standby = databases.startStandby(page.settings());
        page.step();
        sql(databases.primary).execute(page.command(), page.command());
        page.step();
        String query = page.command();
        awaitUntil("the slot is synchronized", () -> {
            // Otherwise the primary's slot advances only every 15 s, and the standby looks every 30 s.
            sql(databases.primary).execute("SELECT pg_log_standby_snapshot()");
            sql(standby).execute("SELECT pg_reload_conf()");
            return "t".equals(sql(standby).texts(query).get(0));
        });
        page.end();
        return standby;
    }

    private void failOverWithoutSlot(Stack stack, Databases databases, String title) throws Exception {
        try (DisasterInstallation installation = install(stack, databases)) {
            EmbeddedPostgres standby = databases.startStandby("primary_slot_name = 'standby_1'\n");
            writeSurvivingRows(installation);
            databases.cutReplication(standby);
            finishRows(installation);
            publishRows(installation);
            databases.primary.stopImmediate();

            Procedure page = new Procedure("Failover without the slot");
            page.step();
            sql(standby).execute(page.command());
            page.step();
            installation.stop(ENGINE, EXECUTOR);
            databases.pointTo(standby);
            installation.workload.write("uncaptured", 1, 2);
            assertRefusal(installation, page);
            page.step();
            installation.run(page.command());
            page.step();
            installation.run(page.command());
            page.end();
            repairHandlers(installation.workload);
            installation.start();

            assertLostRows(installation, finish(installation, title));
        }
    }

    private DisasterInstallation install(Stack stack, Databases databases) throws Exception {
        DisasterInstallation installation =
                new DisasterInstallation(directory, databases, stack.namespace(), stack.bootstrapServers());
        try {
            installation.start();
            installation.workload.write("first", 1);
            return installation;
        } catch (Exception | AssertionError e) {
            installation.close();
            throw e;
        }
    }

    private static void writeSurvivingRows(DisasterInstallation installation) throws Exception {
        DisasterWorkload workload = installation.workload;
        workload.startLoad();
        workload.handlers.set("stopped", Behaviour.REJECT);
        workload.handlers.set("retrying", Behaviour.FAIL);
        workload.handlers.set("doomed", Behaviour.FAIL);
        workload.handlers.set("running", Behaviour.HOLD);
        for (String key : List.of("running", "stopped", "retrying", "doomed")) {
            workload.write(key, 1, 2);
        }
        for (String key : List.of("stopped", "retrying", "doomed")) {
            workload.awaitRows(key, 2, "place IS NOT NULL");
        }
        workload.awaitRows("stopped", 1, "announced_at IS NOT NULL");
        workload.schedule("cancelled", 4);
    }

    /** Makes the commits that need no engine, and that the database will lose. */
    private static void finishRows(DisasterInstallation installation) throws Exception {
        DisasterWorkload workload = installation.workload;
        workload.database.execute(
                "SELECT tailrace.cancel_command(id) FROM tailrace.internal_command WHERE ordering_key = 'cancelled'");
        workload.handlers.release();
        workload.handlers.set("retrying", Behaviour.SUCCEED);
        workload.handlers.set("doomed", Behaviour.REJECT);
        workload.awaitHandled("running", 2);
        workload.awaitHandled("retrying", 2);
        installation.awaitDeadLetters("doomed");
    }

    /** Makes the commits that reach Kafka, and that the database will lose. */
    private static void publishRows(DisasterInstallation installation) throws Exception {
        DisasterWorkload workload = installation.workload;
        workload.handlers.set("orphan", Behaviour.FAIL);
        workload.write("orphan", 1);
        workload.write("lost", 1);
        workload.handlers.set("stopped", Behaviour.SUCCEED);
        installation.replay("stopped");
        workload.awaitHandled("stopped", 2);
        workload.awaitHandled("lost", 1);
        workload.awaitRows("orphan", 1, "attempts > 0");
        workload.awaitLoadHandled();
    }

    private static void repairHandlers(DisasterWorkload workload) {
        List.of("stopped", "retrying", "doomed", "orphan")
                .forEach(key -> workload.handlers.set(key, Behaviour.SUCCEED));
    }

    private static void assertRefusal(DisasterInstallation installation, Procedure page) throws Exception {
        assertThat(installation.run(page.command(), 1)).contains(page.report());
        assertThat(installation.engineRefusal()).contains(page.report());
        assertThat(installation.run("tailrace reconcile", 3)).contains("engine recover");
    }

    /** Checks that the stopped key is still stopped, replays its dead letters, and compares all rows. */
    private static Outcome finish(DisasterInstallation installation, String title) throws Exception {
        DisasterWorkload workload = installation.workload;
        workload.write("stopped", 3);
        workload.awaitLoadHandled();
        workload.stopLoad();
        workload.awaitRows("stopped", 3, "status <> 'COMPLETED' AND place IS NOT NULL");
        installation.replay("stopped");

        Outcome outcome = Outcome.await(title, installation, "sales");
        outcome.destinations().assertClean();
        for (Findings handled : List.of(outcome.subscription(), outcome.commands())) {
            assertThat(handled.missing()).as("missing effects").isEmpty();
            assertThat(handled.duplicated()).as("doubled effects").isEmpty();
            assertThat(handled.unknown()).as("effects without a row").isEmpty();
        }
        assertThat(outcome.openCommands()).isZero();
        assertThat(workload.effects(DisasterWorkload.COMMANDS)).contains("cancelled/1");
        return outcome;
    }

    private static void assertLostRows(DisasterInstallation installation, Outcome outcome) throws Exception {
        assertThat(outcome.lostRows()).contains("lost/1", "orphan/1");
        awaitUntil(
                "the waiting event is handled",
                () -> installation.workload.effects(DisasterWorkload.BILLING).contains("orphan/1"));
        assertThat(installation.workload.effects(DisasterWorkload.BILLING)).doesNotContain("lost/1");
        awaitUntil(
                "the waiting command is a dead letter",
                () -> installation.deadLetters(DisasterWorkload.COMMANDS).stream()
                        .anyMatch(letter -> letter.reason().equals("row-gone")
                                && letter.orderingKey().filter("orphan"::equals).isPresent()));
        discardDeadLettersOfLostAttempts(installation);
    }

    private static void discardDeadLettersOfLostAttempts(DisasterInstallation installation) throws Exception {
        installation.awaitDeadLetters("doomed");
        installation.run("tailrace dlq discard --key doomed --why lost");
        for (String channel : DisasterWorkload.CHANNELS) {
            assertThat(installation.deadLetters(channel))
                    .allMatch(letter -> letter.reason().equals("row-gone"));
        }
    }
}
