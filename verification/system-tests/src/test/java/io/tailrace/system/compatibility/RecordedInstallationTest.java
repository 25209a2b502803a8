package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.operations.work.RowActions;
import io.tailrace.system.fixture.AliasHandler;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that this build finishes the rows stored by an earlier release, once each and in key order. Each archive has
 * rows in every state, and was created by running {@link #record} on its release.
 */
@RealParts
class RecordedInstallationTest {

    /** System property with the file name of the archive to create. */
    private static final String RECORD_PROPERTY = "installation.record";

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String REPAIR_SWITCH = "mended";
    private static final String PAUSED = "shop.paused";
    private static final String MISSING = "shop.missing";
    /** Advisory lock that blocks the handler, so that the executor is killed during a run. */
    private static final int LOCK = 7;

    @TempDir
    Path directory;

    /** The minor version of the restored release. */
    private int minor;

    @ParameterizedTest
    @CsvSource({"installation-0.1.0.zip.gz, accept", "installation-0.2.0.zip.gz, refuse"})
    void migrationAsksOnceAboutUnsignedMessagesAndNoRowIsLost(String recorded, String answer, Stack stack)
            throws Exception {
        try (ArchivedInstallation installation = restore(recorded, stack);
                TestPipeline pipeline = TestPipeline.unmigrated(stack, installation.settings())) {
            assertThat(pipeline.run("db migrate", 3))
                    .contains("--unsigned-messages " + answer)
                    .doesNotContain("applied");
            assertThat(pipeline.run("db migrate --unsigned-messages " + answer))
                    .contains("applied", "unsigned messages are " + answer);
            assertThat(pipeline.run("db migrate")).contains("up to date");

            finishEveryRow(installation, pipeline, stack);
        }
    }

    private static void finishEveryRow(ArchivedInstallation installation, TestPipeline pipeline, Stack stack)
            throws Exception {
        TestApplication app = TestApplication.attach(stack);
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        try (CommandExecutor executor = executor(pipeline, PAUSED, MISSING)) {
            executor.start();
            insertNewRows(app);
            unblockAllRows(app, pipeline);
            awaitAllDone(app);
        }
        assertResults(app, installation, pipeline);
    }

    /** Like {@link #finishEveryRow}, with the features of 0.3.0. */
    @Test
    void rowsSchedulesLimitsAndHistoryContinue(Stack stack) throws Exception {
        try (ArchivedInstallation installation = restore("installation-0.3.0.zip.gz", stack);
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings())) {
            TestApplication app = TestApplication.attach(stack);
            RecordedFeatures features = new RecordedFeatures(app, pipeline.configure(RecordedFeatures::settings));
            features.setAgeOfSpentPermits(Duration.ZERO);
            String schedules = features.scheduleDefinitions();
            features.assertRecordedHistory();
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            try (CommandExecutor executor = executor(pipeline, PAUSED, MISSING, RecordedFeatures.LIMITED)) {
                executor.start();
                finishRowsAndSchedules(app, pipeline, features, schedules);
            }
            assertResults(app, installation, pipeline);
            features.awaitInHistory(PAUSED);
        }
    }

    /** Like {@link #rowsSchedulesLimitsAndHistoryContinue}, with the features of 0.4.0. */
    @Test
    void contractsReceivedEventsQueuedCommandsAndErasureContinue(Stack stack) throws Exception {
        try (ArchivedInstallation installation = restore("installation-0.4.0.zip.gz", stack);
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings())) {
            TestApplication app = TestApplication.attach(stack);
            RecordedErasure erasure =
                    finishAllFeatures(app, pipeline, handlers(PAUSED, MISSING, RecordedFeatures.LIMITED), () -> {});
            assertResults(app, installation, pipeline);
            erasure.assertNewSubscriptionSkipsErasedEvents();
        }
    }

    /** Like {@link #contractsReceivedEventsQueuedCommandsAndErasureContinue}, with the features of 0.5.0. */
    @Test
    void tenantsOutcomesAndChangedInstallationContinue(Stack stack) throws Exception {
        try (ArchivedInstallation installation = restore("installation-0.5.0.zip.gz", stack);
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings())) {
            TestApplication app = TestApplication.attach(stack);
            finishTenantsOutcomesAndChanges(app, installation, pipeline, allHandlers(), () -> {});
        }
    }

    /** Like {@link #tenantsOutcomesAndChangedInstallationContinue}, with the features of 0.6.0 and 0.7.0. */
    @ParameterizedTest
    @ValueSource(strings = {"installation-0.6.0.zip.gz", "installation-0.7.0.zip.gz"})
    void cancelledEventAndLostRequestFreeTheirKeys(String recorded, Stack stack) throws Exception {
        try (ArchivedInstallation installation = restore(recorded, stack);
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings())) {
            finishInterventions(installation, pipeline, allHandlers(), () -> {});
        }
    }

    /** Like {@link #cancelledEventAndLostRequestFreeTheirKeys}, with the features of 0.8.0. */
    @Test
    void storedSecretsAndCorrectionsStillApply(Stack stack) throws Exception {
        try (ArchivedInstallation installation = restore("installation-0.8.0.zip.gz", stack);
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings())) {
            finishSecrets(installation, pipeline);
        }
    }

    /** Like {@link #storedSecretsAndCorrectionsStillApply}, with the features of 0.9.0. */
    @Test
    void changedPatternsAndEventsThatAreSetAsideContinue(Stack stack) throws Exception {
        try (ArchivedInstallation installation = restore("installation-0.9.0.zip.gz", stack);
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings())) {
            finishSecrets(installation, pipeline.configure(RecordedPatterns::settings));
            new RecordedPatterns(TestApplication.attach(stack), pipeline).assertEachPatternContinues();
        }
    }

    /** Finishes and checks the rows of all features that 0.8.0 has. */
    private void finishSecrets(ArchivedInstallation installation, TestPipeline pipeline) throws Exception {
        RecordedSecrets secrets = new RecordedSecrets(pipeline.configure(RecordedSecrets::settingsAfter));
        finishInterventions(
                installation,
                pipeline,
                allHandlers().add(secrets.handlerAfter()),
                secrets::assertCorrectionRunsAndSecretsAreErased);
    }

    /**
     * Finishes and checks the rows of all features that 0.7.0 has.
     *
     * @param laterFeatures runs while all parts do
     */
    private void finishInterventions(
            ArchivedInstallation installation, TestPipeline pipeline, Handlers.Builder handlers, Checks laterFeatures)
            throws Exception {
        TestApplication app = TestApplication.attach(pipeline.stack());
        RecordedInterventions interventions = new RecordedInterventions(app, pipeline);
        interventions.prepare();
        finishTenantsOutcomesAndChanges(app, installation, pipeline, handlers, () -> {
            interventions.assertKeyContinuesWithoutCancelledEvent();
            interventions.assertLostRequestBlocksItsKeyUntilTheLeaseIsEnded();
            laterFeatures.run();
        });
    }

    /**
     * Finishes and checks the rows of all features that 0.5.0 has.
     *
     * @param laterFeatures runs while all parts do
     */
    private void finishTenantsOutcomesAndChanges(
            TestApplication app,
            ArchivedInstallation installation,
            TestPipeline pipeline,
            Handlers.Builder handlers,
            Checks laterFeatures)
            throws Exception {
        RecordedChanges changes = new RecordedChanges(pipeline.configure(RecordedChanges::settingsAfter));
        RecordedTenants tenants = new RecordedTenants(app, pipeline);
        RecordedOutcomes outcomes = new RecordedOutcomes(app, pipeline);
        List<String> starts = changes.starts();
        tenants.assertRepeatsFindEachTenantsCommand();
        outcomes.assertRunsWithoutAttemptAreKnown();
        handlers.add(changes.handlerAfter());
        RecordedErasure erasure = finishAllFeatures(app, pipeline, handlers, () -> {
            changes.assertRenamedSubscriptionContinues(starts);
            tenants.assertPausedTenantRunsOnlyAfterResume();
            outcomes.assertDeathInsertsOneCommand();
            laterFeatures.run();
        });
        assertResults(app, installation, pipeline);
        erasure.assertNewSubscriptionSkipsErasedEvents();
    }

    private interface Checks {
        void run() throws Exception;
    }

    /**
     * Finishes the rows of all features that 0.4.0 has.
     *
     * @param laterFeatures runs while all parts do
     */
    private RecordedErasure finishAllFeatures(
            TestApplication app, TestPipeline pipeline, Handlers.Builder handlers, Checks laterFeatures)
            throws Exception {
        RecordedFeatures features = new RecordedFeatures(app, pipeline.configure(RecordedFeatures::settings));
        RecordedInbound inbound = new RecordedInbound(app, pipeline.configure(RecordedInbound::settings));
        RecordedErasure erasure = new RecordedErasure(app, pipeline.configure(RecordedErasure::settings));
        RecordedDeduplication deduplication = new RecordedDeduplication(app);
        RecordedContracts contracts = new RecordedContracts(pipeline, directory);
        contracts.allowFractions();
        inbound.constrainOutbox();
        erasure.makeDeletionsRecent();
        features.setAgeOfSpentPermits(Duration.ZERO);
        String schedules = features.scheduleDefinitions();
        features.assertRecordedHistory();
        deduplication.assertRepeatsFindRecordedCommands();
        pipeline.configure(contracts::settings).start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        try (CommandExecutor executor = pipeline.newExecutor(handlers.build())) {
            executor.start();
            contracts.assertViolationsCanBeReadAndReplayed();
            contracts.assertNewEventsAreChecked(minor >= 8);
            erasure.assertKeysContinueWithoutErasedRows();
            inbound.assertReadingContinuesAtStoredPositions();
            inbound.assertRepeatsMatchStoredIds(minor >= 5);
            deduplication.assertEachRunsOnce();
            erasure.assertNothingCameBack();
            laterFeatures.run();
            finishRowsAndSchedules(app, pipeline, features, schedules);
        }
        features.awaitInHistory(PAUSED);
        return erasure;
    }

    /** @param schedules their definitions before the executor started */
    private static void finishRowsAndSchedules(
            TestApplication app, TestPipeline pipeline, RecordedFeatures features, String schedules) throws Exception {
        insertNewRows(app);
        features.awaitNewOccurrence(RecordedFeatures.ACTIVE_SCHEDULE);
        assertThat(features.scheduleDefinitions()).isEqualTo(schedules);
        assertThat(pipeline.run("commands paused -o json")).contains(PAUSED, "stocktaking");
        assertThat(app.effectsOf(PAUSED)).isEmpty();
        features.assertRowsWaitForLimit();

        features.setAgeOfSpentPermits(Duration.ofDays(2));
        unblockAllRows(app, pipeline);
        features.resumePausedSchedule();
        features.pauseSchedules();
        awaitAllDone(app);
    }

    private ArchivedInstallation restore(String recorded, Stack stack) throws Exception {
        minor = Integer.parseInt(recorded.split("[.]", -1)[1]);
        try (InputStream file =
                Objects.requireNonNull(RecordedInstallationTest.class.getResourceAsStream("/" + recorded))) {
            ArchivedInstallation installation = ArchivedInstallation.restore(file, stack, directory);
            try {
                // One router task restores its state from the changelogs; the others use their local stores.
                TestPipeline.deleteRecursively(directory.resolve("state/shop.router/0_1"));
                movePosition(TestApplication.attach(stack), installation.bootstrapServers());
                return installation;
            } catch (Exception e) {
                installation.close();
                throw e;
            }
        }
    }

    private static void insertNewRows(TestApplication app) throws Exception {
        app.insertCommand("done", "{\"n\":3}");
        app.insertEvent("shop.order", "event-done", 3);
    }

    private static void assertResults(TestApplication app, ArchivedInstallation installation, TestPipeline pipeline)
            throws Exception {
        assertOnceAndInOrder(app, installation.bootstrapServers(), pipeline.destination("shop"));
        assertThat(app.queryLong("SELECT sum(attempts) FROM " + TestApplication.COMMANDS
                        + " WHERE ordering_key IN ('done', 'due', 'raw', 'later', 'shop.limited')"))
                .as("attempts of commands that never fail")
                .isZero();
        assertThat(app.queryLong("""
                        WITH stored AS (INSERT INTO tailrace.internal_command (command_name, dedup_key, tenant_id, run_at)
                            SELECT 'shop.work', 'equal', tenant, 'infinity' FROM unnest(ARRAY['north', 'south', 'north']) tenant
                            ON CONFLICT DO NOTHING RETURNING 1)
                        SELECT count(*) FROM stored"""))
                .as("commands of two tenants with equal keys")
                .isEqualTo(2);
    }

    /** Points the recorded position at the WAL and the publication of the test's database. All other fields stay as recorded. */
    static void movePosition(TestApplication app, String bootstrapServers) throws Exception {
        var last = TopicReader.on(bootstrapServers).read(ArchivedInstallation.NAME + ".positions").stream()
                .reduce((_, after) -> after)
                .orElseThrow();
        ObjectNode position = (ObjectNode) new ObjectMapper().readTree(last.value());
        position.put("systemId", app.queryString("SELECT system_identifier FROM pg_control_system()"))
                .put("publicationId", app.queryString("SELECT oid FROM pg_publication"))
                .put("lsnCommit", app.queryString("SELECT pg_current_wal_flush_lsn()"))
                .put("txId", 0)
                .put("lsn", "0/0")
                .put("index", 0);
        // The engine would look for this commit in the WAL, which no archive holds.
        position.remove("lastCommitMicros");
        if (position.has("publicationVersion")) {
            position.put("publicationVersion", app.queryString("""
                    SELECT format('%s/%s ', pubowner, xmin)
                        || (SELECT string_agg(format('%s/%s', oid, xmin), ' ' ORDER BY prrelid) FROM pg_publication_rel)
                    FROM pg_publication"""));
        }
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", bootstrapServers),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>(
                            last.topic(), last.key(), position.toString().getBytes(StandardCharsets.UTF_8)))
                    .get();
        }
    }

    /** Performs the operator actions that let all waiting and dead rows finish. */
    private static void unblockAllRows(TestApplication app, TestPipeline pipeline) throws Exception {
        app.switchOn(REPAIR_SWITCH);
        assertThat(new PauseAdmin(pipeline.config().source()).resume(PAUSED)).isTrue();
        UUID later = UUID.fromString(
                app.queryString("SELECT id FROM " + TestApplication.COMMANDS + " WHERE ordering_key = 'later'"));
        RowActions.ActionResult result =
                RowActions.run(pipeline.config().source(), false, actions -> actions.runNow("commands", later));
        assertThat(result).isEqualTo(RowActions.ActionResult.OK);
        for (String channel : List.of(Topics.COMMANDS, BillingHandler.BILLING)) {
            assertThat(pipeline.deadLetters()
                            .replay(
                                    channel,
                                    DeadLetterFilter.ALL,
                                    new Replay.OperatorRequest(UUID.randomUUID().toString(), "tester", false))
                            .count(Replay.Outcome.REPLAYED))
                    .as("dead letters of %s", channel)
                    .isEqualTo(1);
        }
    }

    static void awaitAllDone(TestApplication app) {
        await("commands and deliveries done")
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(100))
                .untilAsserted(() -> {
                    assertThat(app.queryString("SELECT string_agg(command_name || ' ' || ordering_key, ', ') FROM "
                                    + TestApplication.COMMANDS
                                    + " WHERE status <> 'COMPLETED' AND ordering_key <> 'cancelled'"))
                            .isEqualTo("null");
                    assertThat(
                                    app.queryLong(
                                            "SELECT count(*) FROM tailrace.delivery WHERE subscription = 'billing' AND status = 'COMPLETED'"))
                            .isEqualTo(app.queryLong("SELECT count(*) FROM " + TestApplication.EVENTS
                                    + " WHERE event_name = 'shop.order' AND NOT "
                                    + RecordedInterventions.IS_CANCELLED));
                });
    }

    static void assertOnceAndInOrder(TestApplication app, String bootstrapServers, String destination)
            throws Exception {
        String rows = "(SELECT id FROM " + TestApplication.COMMANDS
                + " WHERE ordering_key <> 'cancelled' UNION ALL SELECT id FROM " + TestApplication.EVENTS
                + " WHERE event_name = 'shop.order' AND NOT " + RecordedInterventions.IS_CANCELLED + ")";
        assertThat(app.effects())
                .extracting(TestApplication.Effect::commandId)
                .doesNotHaveDuplicates()
                .hasSize((int) app.queryLong("SELECT count(*) FROM " + rows + " row"));
        for (String key : app.queryString("SELECT string_agg(DISTINCT key, ' ') FROM app.effect")
                .split(" ", -1)) {
            assertThat(app.effectsOf(key)).as(key).isSorted();
        }
        // Erased events have left the outbox but not the destination, and received events are never published.
        assertThat(TopicReader.on(bootstrapServers).read(destination))
                .filteredOn(record -> !RecordedErasure.EVENT.equals(TopicReader.header(record, "ce_type")))
                .extracting(record -> TopicReader.header(record, "ce_id"))
                .doesNotHaveDuplicates()
                .hasSize((int) app.queryLong("SELECT count(*) FROM " + TestApplication.EVENTS
                        + " WHERE event_name = 'shop.order' AND NOT " + RecordedInbound.IS_RECEIVED));
    }

    /** Records the archive for the current build. */
    @Test
    @EnabledIfSystemProperty(named = RECORD_PROPERTY, matches = ".+")
    void record(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (RecordedInterventions.ImpatientEndpoint endpoint = new RecordedInterventions.ImpatientEndpoint();
                ArchivedInstallation installation = ArchivedInstallation.create(stack, directory.resolve("data"));
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings())) {
            RecordedFeatures features = new RecordedFeatures(app, pipeline.configure(RecordedFeatures::settings));
            RecordedInbound inbound = new RecordedInbound(app, pipeline.configure(RecordedInbound::settings));
            RecordedErasure erasure = new RecordedErasure(app, pipeline.configure(RecordedErasure::settings));
            RecordedContracts contracts = new RecordedContracts(pipeline, directory.resolve("data"));
            RecordedChanges changes = new RecordedChanges(pipeline.configure(RecordedChanges::settingsBefore));
            RecordedTenants tenants = new RecordedTenants(app, pipeline);
            RecordedInterventions interventions =
                    new RecordedInterventions(app, pipeline.configure(endpoint::settings));
            RecordedSecrets secrets = new RecordedSecrets(pipeline.configure(RecordedSecrets::settingsBefore));
            RecordedPatterns patterns = new RecordedPatterns(app, pipeline.configure(RecordedPatterns::settings));
            contracts.writeFiles();
            inbound.constrainOutbox();
            pipeline.configure(contracts::settings).start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            inbound.createTopics();
            changes.createTopic();
            patterns.create();
            tenants.pause();
            try (CommandExecutor executor = pipeline.newExecutor(handlers(PAUSED, RecordedFeatures.LIMITED)
                    .add(changes.handlerBefore())
                    .add(secrets.handlerBefore())
                    .build())) {
                new PauseAdmin(pipeline.config().source()).pause(PAUSED, "tester", "stocktaking");
                executor.start();
                createRowsInEveryState(app);
                contracts.create();
                inbound.create();
                erasure.eraseDeadRows();
                new RecordedDeduplication(app).create();
                tenants.create();
                new RecordedOutcomes(app, pipeline).create();
                changes.create();
                interventions.create();
                secrets.create(directory);
                features.create();
            }
            changes.renameAndGrow();
            killExecutorDuringRun(stack, app, pipeline, BillingHandler.writeServiceFile(directory.resolve("classes")));
            interventions.cancelEvent();
            inbound.sendUnreadRecord();
            erasure.insertUnreadRows();
            awaitRecords(installation, "commands", RecordedErasure.UNREAD);
            awaitRecords(installation, "events.shop", RecordedErasure.UNREAD);
            erasure.eraseUnreadRows();
            // A due command that no executor has read.
            app.insertCommand("due", "{\"n\":1}");
            awaitRecords(installation, "commands", "due");
            pipeline.stop(PipelineStage.ROUTER);
            // Rows that are captured but not routed.
            app.insertCommand("raw", "{\"n\":1}");
            app.insertEvent("shop.order", "event-raw", 1);
            awaitRecords(installation, "raw.commands", "raw");
            awaitRecords(installation, "raw.events", "event-raw");
            pipeline.stop(PipelineStage.ENGINE);
            installation.save(pipeline.config(), Path.of("src/test/resources", System.getProperty(RECORD_PROPERTY)));
        }
    }

    private static void createRowsInEveryState(TestApplication app) throws Exception {
        for (int n = 1; n <= 2; n++) {
            app.insertCommand("done", "{\"n\":" + n + "}");
            app.insertEvent("shop.order", "event-done", n);
            // The first command fails and blocks the second.
            app.insertCommand("waits", "{\"n\":" + n + ",\"unless\":\"" + REPAIR_SWITCH + "\"}");
            app.insertCommand("stops", "{\"n\":" + n + ",\"rejectUnless\":\"" + REPAIR_SWITCH + "\"}");
            for (String name : List.of(PAUSED, MISSING)) {
                String payload = "{\"n\":" + n + "}";
                app.inTransaction(connection -> TestApplication.insertCommand(connection, name, name, payload));
            }
            for (String failureMode : List.of("needs", "unless")) {
                String payload = "{\"n\":" + n + ",\"" + failureMode + "\":\"" + REPAIR_SWITCH + "\"}";
                app.inTransaction(connection -> {
                    try (Statement insert = connection.createStatement()) {
                        return insert.execute("INSERT INTO " + TestApplication.EVENTS
                                + " (event_name, ordering_key, payload) VALUES ('shop.order', 'event-" + failureMode
                                + "', '"
                                + payload
                                + "')");
                    }
                });
            }
        }
        app.inTransaction(connection -> {
            try (Statement insert = connection.createStatement()) {
                return insert.execute(
                        "INSERT INTO " + TestApplication.COMMANDS
                                + " (command_name, ordering_key, payload, run_at) VALUES ('shop.work', 'later', '{\"n\":1}', '2999-01-01')");
            }
        });
        // The pause keeps this command from running before it is cancelled.
        UUID cancelled =
                app.inTransaction(connection -> TestApplication.insertCommand(connection, PAUSED, "cancelled", "{}"));
        app.queryString("SELECT tailrace.cancel_command('" + cancelled + "')");
        assertThat(app.commandColumn(cancelled, "status")).isEqualTo("CANCELLED");
        app.insertEvent("nowhere.to-go", null, 1);
        await("rows in every state").atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(app.effectsOf("done")).hasSize(2);
            assertThat(app.effectsOf("event-done")).hasSize(2);
            assertThat(app.queryString(
                            "SELECT string_agg(ordering_key || ' ' || status || ' ' || coalesce(hold, ''), ', ' ORDER BY ordering_key)"
                                    + " FROM " + TestApplication.COMMANDS
                                    + " WHERE turn > 0 AND status <> 'COMPLETED'"))
                    .contains(
                            "shop.missing PENDING shop.missing",
                            "shop.paused PENDING shop.paused",
                            "stops DEAD",
                            "waits PENDING");
            assertThat(app.queryString("SELECT string_agg(ordering_key || ' ' || status, ', ') FROM tailrace.delivery"))
                    .contains("event-needs PENDING", "event-unless DEAD");
        });
    }

    private static void killExecutorDuringRun(Stack stack, TestApplication app, TestPipeline pipeline, Path handlers)
            throws Exception {
        try (Connection holder = stack.connect();
                Statement lock = holder.createStatement()) {
            lock.execute("SELECT pg_advisory_lock(" + LOCK + ")");
            ChildPart executor = pipeline.startChild(PipelineStage.EXECUTOR, handlers);
            executor.awaitReady();
            app.insertCommand("runs", "{\"n\":1,\"lock\":" + LOCK + "}");
            await("the handler is running")
                    .atMost(TIMEOUT)
                    .until(() ->
                            app.queryLong("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted")
                                    > 0);
            executor.kill();
        }
    }

    private static void awaitRecords(ArchivedInstallation installation, String topic, String key) {
        TopicReader.on(installation.bootstrapServers())
                .await(
                        "a record of " + key,
                        records -> records.stream().anyMatch(record -> key.equals(TopicReader.text(record.key()))),
                        TIMEOUT,
                        ArchivedInstallation.NAME + "." + topic);
    }

    private static CommandExecutor executor(TestPipeline pipeline, String... aliases) {
        return pipeline.newExecutor(handlers(aliases).build());
    }

    private static Handlers.Builder allHandlers() {
        return handlers(PAUSED, MISSING, RecordedFeatures.LIMITED, RecordedInterventions.RENDER);
    }

    private static Handlers.Builder handlers(String... aliases) {
        return Handlers.builder()
                .add(new EffectHandler())
                .add(new BillingHandler())
                .add(new AliasHandler(Set.of(aliases)));
    }
}
