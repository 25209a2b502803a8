package io.tailrace.system.operations;

import static io.tailrace.system.operations.ErasedShop.DIES;
import static io.tailrace.system.operations.ErasedShop.RETRIES;
import static io.tailrace.system.operations.ErasedShop.SUCCEEDS;
import static io.tailrace.system.operations.Polling.awaitCostly;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.Samples;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code tailrace erase} beside running parts. Each test has tenants and keys of its own. */
@RealParts
class ErasureTest {

    private static final String NOTHING = "0 commands, 0 events, 0 inbox rows and 0 dead letters";
    private static final String IS_DEAD = "announced_at IS NOT NULL";
    private static final String WAITS = "status = 'PENDING' AND place IS NOT NULL";
    private static final String IS_DONE = "status = 'COMPLETED'";

    private static ErasedShop shop;

    @BeforeAll
    static void start(Stack stack) throws SQLException {
        shop = new ErasedShop(stack);
    }

    @AfterAll
    static void stop() throws SQLException {
        shop.close();
    }

    @Test
    void erasesRowsInEveryStateAndFreesTheirKeys() throws Exception {
        List<UUID> done = shop.both("north", "done", 1, SUCCEEDS);
        shop.awaitRows(done, IS_DONE);
        shop.awaitRows(shop.both("south", "done", 2, SUCCEEDS), IS_DONE);
        for (String key : List.of("stopped", "retrying")) {
            shop.both("north", key, 1, key.equals("stopped") ? DIES : RETRIES);
            shop.both("north", key, 2, SUCCEEDS);
            shop.both("south", key, 3, SUCCEEDS);
            shop.awaitRows(shop.both("north", key, 4, SUCCEEDS), WAITS);
        }
        shop.awaitRows(shop.both("north", null, 1, RETRIES), WAITS);
        shop.both("south", "kept", 1, DIES);
        shop.event("unrouted.event", UUID.randomUUID(), "north", null, 1, SUCCEEDS);
        UUID emitted = UUID.randomUUID();
        shop.sql.execute("""
                SELECT tailrace.emit('sales.order-placed', 'emitted', '{"fail": 1}', tenant_id => 'north', id => '%s');
                INSERT INTO tailrace.internal_command (command_name, tenant_id, ordering_key, run_at)
                VALUES ('shop.work', 'north', 'later', now() + '1 day'), ('shop.without-handler', 'north', 'paused', now())
                """.formatted(emitted));
        shop.command("south", "paused", 1, SUCCEEDS);
        shop.awaitRows(List.of(emitted), WAITS);
        shop.awaitLetters("north", 3);
        shop.awaitLetters("south", 2);
        String counts = "10 commands (9 unfinished), 9 events, 9 inbox rows and 3 dead letters.";

        assertThat(shop.erase("--tenant north --dry-run", 0)).startsWith("Would erase " + counts);
        assertThat(shop.rows("north")).hasSize(19);
        assertThat(shop.letters("north")).isEqualTo(3);
        assertThat(shop.erase("--tenant north --why closed", 0)).startsWith("Erased " + counts);

        shop.awaitEffects("stopped", "3", "3");
        shop.awaitEffects("retrying", "3", "3");
        shop.awaitEffects("paused", "1");
        shop.assertErased("north");
        assertThat(shop.rows("south")).hasSize(9);
        assertThat(shop.letters("south")).isEqualTo(2);
        assertThat(shop.sql.texts("""
                        SELECT concat_ws(' ', ordering_key, status) FROM tailrace.delivery
                        WHERE ordering_key IN ('done', 'stopped', 'retrying', 'emitted', 'kept')
                            OR status = 'CANCELLED' AND last_error IS NOT NULL"""))
                .containsExactlyInAnyOrder("done COMPLETED", "stopped COMPLETED", "retrying COMPLETED", "kept DEAD");
        assertThat(shop.pipeline.parts.run("trace " + done.get(0))).contains("erased or purged", "[hidden;");
        for (UUID id : List.of(done.get(0), done.get(1), emitted)) {
            assertThat(shop.pipeline.parts.run("trace --payload " + id))
                    .contains("[erased")
                    .doesNotContain("\"fail\"");
        }
        assertThat(shop.pipeline.parts.run("log")).contains("--tenant north", "erased: 10 commands", "closed");
        assertThat(shop.erase("--tenant north -o json", 0))
                .containsIgnoringWhitespaces("\"outcome\": \"erased\", \"commands\": 0")
                .containsIgnoringWhitespaces("events.dlq\", \"payloads\": true, \"bound\": \"date\"");
    }

    @Test
    void numberAsKeyErasesOnlyTheChosenNames() throws Exception {
        shop.awaitRows(
                List.of(shop.event("sales.customer-joined", UUID.randomUUID(), "shop", "7", 1, SUCCEEDS)), IS_DONE);
        List<UUID> order = shop.both("shop", "7", 2, RETRIES);
        shop.awaitRows(order, WAITS);

        assertThat(shop.erase("--key 7", 3)).contains("sales.customer-joined, sales.order-placed, shop.work", "--name");
        assertThat(shop.erase("--tenant shop --key 7 --dry-run", 0).replaceAll(" +", " "))
                .contains(
                        "sales.customer-joined 0 1 1 0 0 1",
                        "sales.order-placed 0 1 1 1 0 1",
                        "shop.work 1 0 0 1 0 0",
                        "only a number");
        assertThat(shop.erase("--key 7 --name sales.customer-* --name shop_work", 0))
                .startsWith("Erased 0 commands, 1 event, 1 inbox row")
                .doesNotContain("sales.order-placed");

        assertThat(shop.rows("shop")).hasSize(2);
        shop.awaitRows(order, WAITS);
        assertThat(shop.sql.texts("SELECT id FROM tailrace.erased_event"))
                .doesNotContain(order.get(1).toString());
    }

    @Test
    @Tag("long")
    void numberAsKeyDiscardsOnlyTheChosenDeadLetters() throws Exception {
        shop.command("east", "8", 1, DIES);
        shop.event("west", "8", 1, DIES);
        shop.awaitLetters("east", 1);
        shop.awaitLetters("west", 1);

        assertThat(shop.pipeline.parts.run("dlq skip --key 8", 3)).contains("sales.order-placed, shop.work");
        assertThat(shop.pipeline.parts.run("dlq discard --key 8 --name *", 3)).contains("tenants: east, west");
        shop.pipeline.parts.run("dlq discard --key 8 --tenant east");

        assertThat(shop.letters("east")).isZero();
        assertThat(shop.letters("west")).isEqualTo(1);
    }

    @Test
    void refusesEmptySelection() {
        assertThat(shop.erase("--key k --name=", 2)).contains("--name is empty");
        assertThat(shop.erase("--dry-run", 2)).contains("--tenant, --key or both");
        assertThat(shop.erase("--tenant= --key k", 2)).contains("--tenant is empty");
        assertThat(shop.erase("--tenant t --wait soon", 2)).contains("--wait needs");
    }

    @Test
    @Tag("long")
    void printsWhatTheManualShows() throws Exception {
        // The retention of a destination that the router has created.
        ConfigResource sales = new ConfigResource(ConfigResource.Type.TOPIC, shop.pipeline.sales);
        AlterConfigOp retention =
                new AlterConfigOp(new ConfigEntry("retention.ms", "2592000000"), AlterConfigOp.OpType.SET);
        AdminCalls.await(shop.pipeline
                .admin
                .incrementalAlterConfigs(Map.of(sales, List.of(retention)))
                .all());
        shop.awaitRows(shop.both("acme", "acme-1", 1, SUCCEEDS), IS_DONE);
        shop.command("acme", "acme-1", 2, DIES);
        shop.awaitRows(List.of(shop.command("acme", "acme-1", 3, SUCCEEDS)), WAITS);
        shop.awaitLetters("acme", 1);
        await().atMost(VerifiedPipeline.TIMEOUT)
                .until(() -> shop.pipeline
                        .stack
                        .topics()
                        .contains(shop.pipeline.parts.topics().history()));

        Samples.of("docs/run/erase.md")
                .compare("erase", ErasureTest::runOnNewYear)
                .compare("erase", ErasureTest::runOnNewYear)
                .assertNoneLeft();
    }

    private static String runOnNewYear(String arguments) {
        Iterator<String> dates =
                List.of("2030-01-10", "2030-01-16", "2030-02-07", "2030-01-16").iterator();
        return Pattern.compile("\\d{4}-\\d\\d-\\d\\d")
                .matcher(ErasedShop.withoutProgress(shop.pipeline.parts.run(arguments)))
                .replaceAll(_ -> dates.next())
                .replace(shop.pipeline.stack.namespace(), "shop");
    }

    @Test
    @Tag("long")
    void recordsThatAreReadLaterRunNothing() throws Exception {
        shop.awaitRows(shop.both("late", "late", 1, SUCCEEDS), IS_DONE);
        shop.pipeline.stopExecutor();
        try {
            shop.both("late", "late", 2, SUCCEEDS);
            shop.erase("--tenant late", 0);
            Map<TopicPartition, OffsetAndMetadata> start =
                    Map.of(new TopicPartition(shop.pipeline.parts.topics().commands(), 0), new OffsetAndMetadata(0));
            await().atMost(VerifiedPipeline.TIMEOUT)
                    .ignoreExceptions()
                    .untilAsserted(() -> AdminCalls.await(shop.pipeline
                            .admin
                            .alterConsumerGroupOffsets(shop.pipeline.executorGroup(Topics.COMMANDS), start)
                            .all()));
        } finally {
            shop.pipeline.startExecutor();
        }
        shop.pipeline.parts.run("subscriptions rerun billing --since 1h");
        shop.both("other", "late", 3, SUCCEEDS);

        await().atMost(VerifiedPipeline.TIMEOUT)
                .untilAsserted(() -> assertThat(shop.effects("late")).containsSubsequence("1", "3", "1", "3"));
        assertThat(shop.effects("late")).containsExactly("1", "3", "1", "3");
        assertThat(shop.erase("--tenant late", 0)).contains(NOTHING);
        shop.assertErased("late");
    }

    @Test
    @Tag("long")
    void runningRowFinishesFirstAndIsNotRetried() throws Exception {
        try (Connection gate = shop.sql.connect()) {
            SqlRunner.execute(gate, "SELECT pg_advisory_lock(4711)");
            shop.both("busy", "running", 1, ", \"lock\": 4711" + RETRIES);
            shop.both("busy", "running", 2, SUCCEEDS);
            shop.both("other", "running", 3, SUCCEEDS);
            await().atMost(VerifiedPipeline.TIMEOUT)
                    .until(() -> shop.sql
                                    .texts("SELECT pid FROM pg_locks WHERE objid = 4711 AND NOT granted")
                                    .size()
                            == 2);

            assertThat(shop.erase("--tenant busy --wait 0", 1))
                    .contains("incomplete", "A handler or an open transaction still holds 2 rows.")
                    .doesNotContain("until");
            assertThat(shop.rows("busy"))
                    .as("the outbox row leads to the inbox")
                    .hasSize(2);
            assertThat(shop.effects("running")).isEmpty();
        }
        shop.awaitEffects("running", "3");

        shop.erase("--tenant busy", 0);

        shop.awaitEffects("running", "3", "3");
        shop.assertErased("busy");
    }

    @Test
    @Tag("long")
    void stoppedKeyStaysStoppedWhileOneOfItsRowsIsBusy() throws Exception {
        List<UUID> heads = shop.both("held", "held", 1, DIES);
        shop.awaitRows(shop.both("held", "held", 2, SUCCEEDS), WAITS);
        shop.both("other", "held", 3, SUCCEEDS);
        shop.awaitRows(heads, IS_DEAD);
        shop.awaitLetters("held", 2);

        // As the lease of a webhook, and then as an executor's report that is still on its way.
        for (List<String> change : List.of(
                List.of("claimed_until = now() + '1 h' WHERE status = 'PENDING'", "claimed_until = NULL WHERE true"),
                List.of("announced_at = NULL WHERE status = 'DEAD'", "announced_at = now() WHERE status = 'DEAD'"))) {
            updateHeld(change.get(0));
            assertThat(shop.erase("--tenant held --wait 0", 1)).contains("still holds 2 rows");
            assertThat(shop.letters("held")).isEqualTo(2);
            shop.awaitRows(heads, "halts");
            updateHeld(change.get(1));
        }
        shop.erase("--tenant held", 0);

        shop.awaitEffects("held", "3", "3");
        shop.assertErased("held");
    }

    private static void updateHeld(String change) throws SQLException {
        shop.sql.execute(
                "UPDATE tailrace.internal_command SET " + change + " AND tenant_id = 'held'",
                "UPDATE tailrace.delivery SET " + change
                        + " AND event_id IN (SELECT id FROM tailrace.outbox WHERE tenant_id = 'held')");
    }

    @Test
    @Tag("long")
    void rowsBehindAnotherTenantsDeadLetterKeepItIncomplete() throws Exception {
        List<UUID> heads = shop.both("first", "queue", 1, DIES);
        shop.awaitRows(shop.both("second", "queue", 2, SUCCEEDS), WAITS);
        shop.awaitLetters("first", 2);

        assertThat(shop.erase("--key queue", 3)).contains("several tenants: first, second. Choose one with --tenant");
        assertThat(shop.rows("second")).hasSize(2);
        await().atMost(VerifiedPipeline.TIMEOUT)
                .untilAsserted(() -> assertThat(shop.erase("--key queue --tenant second --wait 1", 1))
                        .contains(
                                "holds 1 row of commands with the key queue",
                                "holds 1 row of billing with the key queue")
                        .contains("tailrace trace " + heads.get(0), "tailrace trace " + heads.get(1)));
        assertThat(shop.letters("first")).isEqualTo(2);

        shop.erase("--key queue", 0);

        assertThat(shop.effects("queue")).isEmpty();
        shop.assertErased("first");
        shop.assertErased("second");
    }

    @Test
    @Tag("long")
    void eventsThatShareAnIdStayApart() throws Exception {
        UUID shared = UUID.randomUUID();
        shop.event(VerifiedPipeline.SOLD, shared, "stays", null, 1, DIES);
        shop.awaitLetters("stays", 1);
        shop.event(VerifiedPipeline.SOLD, shared, "goes", null, 2, SUCCEEDS);
        UUID emitted = UUID.randomUUID();
        shop.sql.execute("SELECT tailrace.emit('sales.order-placed', payload => '{\"fail\": 1}', id => '%s')"
                .formatted(emitted));
        shop.awaitRows(List.of(emitted), WAITS);
        shop.event(VerifiedPipeline.SOLD, emitted, "goes", null, 3, SUCCEEDS);
        shop.sql.execute("""
                INSERT INTO tailrace.outbox (id, event_name, tenant_id, payload, event_version)
                SELECT '%s', 'sales.order-placed', 'goes', '{}', v FROM unnest(ARRAY[NULL, NULL, 1]) v""".formatted(UUID.randomUUID()));

        // The subscription has skipped the second event of each id.
        Polling.awaitCostly()
                .atMost(VerifiedPipeline.TIMEOUT)
                .until(() -> shop.pipeline.report().findings().size() == 2);
        shop.pipeline.parts.run("verify --accept missing");

        assertThat(shop.erase("--tenant goes --dry-run", 0)).contains("5 events, 1 inbox row ");
        assertThat(shop.erase("--tenant goes", 0)).contains("5 events, 1 inbox row ", "inbox rows of 2 events stay");

        shop.awaitRows(List.of(shared), "status = 'DEAD'");
        shop.awaitRows(List.of(emitted), WAITS);
        assertThat(shop.rows("stays")).hasSize(1);
        assertThat(shop.letters("stays")).isEqualTo(1);
        shop.assertErased("goes");
    }

    @Test
    @Tag("long")
    void letterWithoutTenantGoesWithItsRow() throws Exception {
        shop.awaitRows(List.of(shop.command(null, "unnamed", 1, DIES), shop.command(null, null, 1, DIES)), IS_DEAD);
        shop.awaitLetters("", 2);
        shop.sql.execute("UPDATE tailrace.internal_command SET tenant_id = 'named' WHERE ordering_key = 'unnamed'");

        assertThat(shop.erase("--tenant named", 0)).contains("1 command (1 unfinished)", "1 dead letter.");

        assertThat(shop.letters("")).isEqualTo(1);
        shop.assertErased("named");
    }

    @Test
    @Tag("long")
    void asksBeforeItReleasesBlockedEvents() throws Exception {
        shop.event("unrouted.event", UUID.randomUUID(), "withheld", "withheld", 1, SUCCEEDS);
        UUID blocked = shop.event("withheld", "withheld", 2, SUCCEEDS);
        awaitCostly()
                .atMost(VerifiedPipeline.TIMEOUT)
                .untilAsserted(() -> assertThat(shop.erase("--tenant withheld --dry-run", 0))
                        .contains("would deliver 1 event that"));

        assertThat(shop.erase("--tenant withheld", 3)).contains("--deliver-blocked");
        assertThat(shop.rows("withheld")).hasSize(2);
        shop.erase("--tenant withheld --deliver-blocked", 0);

        shop.event("other", "withheld", 3, SUCCEEDS);
        shop.awaitEffects("withheld", "3");
        shop.awaitRows(List.of(blocked), "status = 'CANCELLED'");
        shop.assertErased("withheld");
    }

    @Test
    @Tag("long")
    void continuesAfterAFailureInEachStep() throws Exception {
        shop.awaitRows(shop.both("crash", "crash", 1, SUCCEEDS), IS_DONE);
        shop.both("crash", "crash", 2, DIES);
        shop.both("crash", "crash", 3, SUCCEEDS);
        shop.awaitRows(shop.both("other", "crash", 4, SUCCEEDS), WAITS);
        shop.awaitLetters("crash", 2);
        shop.sql.execute(
                "CREATE FUNCTION app.fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'as planned'; END $$");

        for (String step : List.of(
                "UPDATE ON tailrace.delivery FOR EACH ROW WHEN (new.status = 'CANCELLED')",
                "UPDATE ON tailrace.delivery FOR EACH ROW WHEN (old.status = 'DEAD' AND new.status = 'CANCELLED')",
                "DELETE ON tailrace.outbox FOR EACH ROW")) {
            shop.sql.execute("CREATE TRIGGER fail BEFORE " + step + " EXECUTE FUNCTION app.fail()");
            try {
                assertThat(shop.erase("--tenant crash", 1)).as(step).contains("as planned");
            } finally {
                shop.sql.execute("DROP TRIGGER fail ON " + step.split(" ", -1)[2]);
            }
            assertThat(shop.pipeline.report().findings()).as(step).isEmpty();
        }
        shop.erase("--tenant crash", 0);

        shop.awaitEffects("crash", "1", "4", "1", "4");
        shop.assertErased("crash");
    }

    @Test
    @Tag("long")
    void erasesInSlicesWhatDoesNotFitTheHeap() throws Exception {
        for (int n = 1; n <= 6; n++) {
            shop.both("large", "large", n, n == 4 ? DIES : SUCCEEDS);
        }
        shop.awaitRows(shop.both("other", "large", 7, SUCCEEDS), WAITS);
        shop.awaitLetters("large", 2);
        String counts = "6 commands (3 unfinished), 6 events, 6 inbox rows and 2 dead letters";

        assertThat(shop.eraseInSlices("large", true)).isEqualTo("would-erase " + counts);
        assertThat(shop.eraseInSlices("large", false)).isEqualTo("erased " + counts);

        shop.awaitEffects("large", "1", "2", "3", "7", "1", "2", "3", "7");
        shop.assertErased("large");
    }

    @Test
    @Tag("long")
    void namesWhatStandsInItsWay() throws Exception {
        shop.awaitRows(shop.both("guarded", "guarded", 1, SUCCEEDS), IS_DONE);
        String trigger = "ALTER TABLE tailrace.internal_command %s TRIGGER tailrace_delete";
        String grant = "GRANT DELETE ON tailrace.outbox TO " + shop.operator + ";";
        List<List<String>> faults = List.of(
                List.of(trigger.formatted("DISABLE"), "db migrate", trigger.formatted("ENABLE")),
                List.of("REVOKE DELETE ON tailrace.outbox FROM " + shop.operator, grant, grant));
        for (List<String> fault : faults) {
            shop.sql.execute(fault.get(0));
            try {
                assertThat(shop.erase("--tenant guarded", 3)).contains(fault.get(1));
                assertThat(shop.erase("--tenant guarded --dry-run", 0)).contains("1 command,", fault.get(1));
            } finally {
                shop.sql.execute(fault.get(2));
            }
        }

        shop.sql.execute("SELECT tailrace.declare_schedule('report', 'shop.work', '@yearly', tenant_id => 'guarded')");
        shop.pipeline.parts.stop(PipelineStage.ENGINE);
        try {
            assertThat(shop.erase("--tenant guarded --wait 0", 1))
                    .contains("Erased 1 command, 1 event", "The schedule report", "The engine of");
        } finally {
            shop.sql.execute("SELECT tailrace.remove_schedule('report')");
            shop.pipeline.parts.start(PipelineStage.ENGINE);
        }
        assertThat(shop.erase("--tenant guarded", 0)).contains(NOTHING);
    }
}
