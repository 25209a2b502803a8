package io.tailrace.system.operations;

import static io.tailrace.operations.verify.Verdict.CANCELLED;
import static io.tailrace.operations.verify.Verdict.DEAD;
import static io.tailrace.operations.verify.Verdict.DELIVERED;
import static io.tailrace.operations.verify.Verdict.WAITING;
import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.system.compatibility.DebeziumWorker;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Plants each kind of loss. {@code verify} must name its rows, and be clean after the remedy that it prints. */
@RealParts
class VerifyLossesTest {

    private static final String SET_PAYLOAD = "UPDATE tailrace.outbox SET payload = %s WHERE id = '%s'";

    private static final String EMIT = """
            SELECT tailrace.emit(event_name => '%s', ordering_key => 'order-1', payload => '{"n": 1, "%s": "mended"}')""";

    /** A broker that drops a transaction's marker loses or doubles the router's output in the same way. */
    @Test
    @Tag("smoke")
    void namesDeletedAndCopiedRecordsOfDestination(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            List<UUID> ids = pipeline.app.insertEvents(SOLD, "order-1", 1, 2);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L));

            pipeline.deleteRecords(pipeline.sales);
            pipeline.mend(pipeline.expectWrong("missing events", ids));
            List<ConsumerRecord<byte[], byte[]>> resent = pipeline.awaitRecords(pipeline.sales, 2);
            assertThat(resent)
                    .map(each -> TopicReader.header(each, "ce_id"))
                    .isEqualTo(ids.stream().map(UUID::toString).toList());
            assertThat(resent)
                    .map(each -> TopicReader.header(each, "tailrace-late"))
                    .containsOnly("true");

            pipeline.copy(resent.subList(0, 1), pipeline.sales, true);
            pipeline.mend(pipeline.expectWrong("doubled events", ids.subList(0, 1)));
            assertThat(pipeline.parts.run("verify -o json")).contains("\"result\" : \"clean\"", "\"delivered\" : 2");
        }
    }

    /** A mirror keeps the records and their headers, but not the offsets that the headers name. */
    @Test
    @Tag("long")
    void pairsMirroredRawRecordsWithTheirCopies(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            String raw = pipeline.parts.topics().rawEvents();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            List<UUID> ids = pipeline.app.insertEvents(SOLD, "order-1", 1, 2);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L));
            pipeline.parts.stop(PipelineStage.ROUTER);

            List<ConsumerRecord<byte[], byte[]>> captured = pipeline.awaitRecords(raw, 2);
            pipeline.deleteRecords(raw);
            pipeline.copy(captured, raw, true);
            pipeline.skip(pipeline.parts.config().namespace().routerApplicationId(), raw);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L));

            pipeline.deleteRecords(pipeline.sales);
            pipeline.expectWrong("missing events", ids);
            pipeline.parts.start(PipelineStage.ROUTER);
            pipeline.parts.run("verify --since 1h --resend");
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L));
        }
    }

    @Test
    @Tag("long")
    void advisesNoRecoveryThatWouldDoubleLaterEvents(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            UUID lost = pipeline.app.insertEvent(SOLD, "order-1", 1);
            pipeline.awaitRecords(pipeline.sales, 1);
            pipeline.deleteRecords(pipeline.sales);
            pipeline.app.insertEvent(SOLD, "order-1", 2);
            pipeline.awaitRecords(pipeline.sales, 1);
            pipeline.deleteRecords(pipeline.parts.topics().rawEvents());

            String output = pipeline.expectWrong("missing events", List.of(lost));
            assertThat(output).doesNotContain("engine recover");
            stack.execute("""
                    INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload)
                    SELECT id, event_name, ordering_key, payload FROM tailrace.outbox WHERE id = '%s'""".formatted(lost));
            pipeline.awaitRecords(pipeline.sales, 2);
            pipeline.mend(output);
            assertThat(pipeline.report().findings()).isEmpty();
        }
    }

    @Test
    @Tag("long")
    void leavesRowsBeforeRecoveryIntoNewTopicsToTheOldOnes(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            String raw = pipeline.parts.topics().rawEvents();
            pipeline.parts.start(PipelineStage.ENGINE);
            pipeline.app.insertEvents(SOLD, "order-1", 1, 2);
            pipeline.awaitRecords(raw, 2);
            pipeline.parts.stop(PipelineStage.ENGINE);
            AdminCalls.await(pipeline.admin.deleteTopics(List.of(raw)).all());

            Instant since = Instant.now();
            pipeline.app.insertEvent(SOLD, "order-1", 3);
            pipeline.parts.run("engine recover --from-table --since " + since);
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);

            assertThat(pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 1L)).notes())
                    .anyMatch(note -> note.startsWith("2 rows of events: inserted before"));
        }
    }

    @Test
    @Tag("long")
    void namesDifferentEventsUnderOneIdButNoTrueRepeat(Stack stack) throws SQLException {
        Logger logger = (Logger) LoggerFactory.getLogger("io.tailrace.executor.run.ReusedIds");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        String again = """
                INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload, tenant_id)
                SELECT id, '%s', ordering_key, payload, tenant_id FROM tailrace.outbox WHERE id = '%s' RETURNING id""";
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.subscription(BILLING, "sales.*"))) {
            List<UUID> ids = pipeline.app.insertEvents(SOLD, "order-1", 1, 2);
            pipeline.app.queryString(again.formatted(SOLD, ids.get(0)));
            pipeline.app.queryString(again.formatted("sales.order-paid", ids.get(1)));
            pipeline.app.insertEvent(SOLD, "order-1", 3);
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.startExecutor();
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.app.effectsOf("order-1").size() == 3);

            assertThat(log.list)
                    .map(ILoggingEvent::getFormattedMessage)
                    .singleElement()
                    .asString()
                    .contains("rowId=" + ids.get(1), "name=sales.order-paid");
            assertThat(pipeline.parts.runFailing("verify"))
                    .contains("missing billing " + ids.get(1))
                    .doesNotContain("missing billing " + ids.get(0));
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    @Tag("long")
    void namesEventsOfRecreatedDestinationWithoutAuditFeed(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.route("sales.*", Map.of("audit", "false")))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            UUID random = UUID.fromString(
                    pipeline.app.queryString("INSERT INTO tailrace.outbox (id, event_name) VALUES (gen_random_uuid(), '"
                            + SOLD + "') RETURNING id"));
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 1L));

            AdminCalls.await(
                    pipeline.admin.deleteTopics(List.of(pipeline.sales)).all());
            await().atMost(TIMEOUT).until(() -> !pipeline.report().findings().isEmpty());
            if (!stack.topics().contains(pipeline.sales)) {
                pipeline.admin.createTopics(List.of(new NewTopic(pipeline.sales, 1, (short) 1)));
            }
            await().atMost(TIMEOUT).until(() -> stack.topics().contains(pipeline.sales));
            pipeline.mend(pipeline.expectWrong("missing events", List.of(random)));
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 1L));
        }
    }

    @Test
    @Tag("long")
    void namesRowsWhoseOffsetsTheRouterCommittedWithAbortedOutput(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            Topics topics = pipeline.parts.topics();
            String router = pipeline.parts.config().namespace().routerApplicationId();
            pipeline.parts.start(PipelineStage.ENGINE);
            List<UUID> events = pipeline.app.insertEvents(SOLD, "order-1", 1, 3);
            pipeline.awaitClean(Topics.EVENTS, Map.of(WAITING, 3L));

            pipeline.copy(pipeline.awaitRecords(topics.rawEvents(), 3), pipeline.sales, false);
            pipeline.skip(router, topics.rawEvents());
            String output = pipeline.expectWrong("missing events", events);
            pipeline.parts.start(PipelineStage.ROUTER);
            pipeline.mend(output);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 3L));

            // An aborted transaction of the engine that a later marker commits leaves such a copy.
            pipeline.copy(pipeline.awaitRecords(topics.rawEvents(), 3).subList(0, 1), topics.rawEvents(), true);
            pipeline.awaitRecords(pipeline.sales, 4);
            pipeline.mend(pipeline.expectWrong("doubled events", events.subList(0, 1)));
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 3L));
        }
    }

    /**
     * The engine runs on beyond rows that it never published: it has skipped them in the WAL, a broker has lost its
     * transaction, or a restored snapshot has put them below its position. A restore also takes rows that Kafka has.
     */
    @Test
    @Tag("long")
    void namesRowsThatEngineSkipped(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            pipeline.startExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvent(SOLD, "order-1", 1);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 1L));
            pipeline.parts.stop(PipelineStage.ENGINE);
            stack.execute("DELETE FROM tailrace.outbox");
            UUID ordered = pipeline.app.insertEvent(SOLD, "order-1", 2);
            UUID random = UUID.fromString(pipeline.app.queryString(
                    "INSERT INTO tailrace.outbox (id, event_name, occurred_at) VALUES (gen_random_uuid(), '" + SOLD
                            + "', '2001-01-01') RETURNING id"));
            UUID command = pipeline.app.insertCommand("order-1", "{}");
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .untilAsserted(() -> stack.execute("SELECT pg_replication_slot_advance('%s', pg_current_wal_lsn())"
                            .formatted(pipeline.parts.config().slot())));
            assertThat(pipeline.parts.run("verify --wait 0", 3))
                    .contains("3 rows: the engine has not read all commits");

            pipeline.parts.run("engine recover --accept-gap");
            pipeline.parts.start(PipelineStage.ENGINE);
            String output = pipeline.parts.run("verify", 1);
            assertThat(output)
                    .contains(
                            "missing events " + ordered,
                            "missing events " + random,
                            "missing commands " + command,
                            "3 missing");

            pipeline.parts.stop(PipelineStage.ENGINE);
            pipeline.mend(output);
            pipeline.parts.start(PipelineStage.ENGINE);
            pipeline.awaitClean(Topics.COMMANDS, Map.of(DELIVERED, 1L));
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 3L));
            assertThat(pipeline.app.effects()).hasSize(1);
        }
    }

    @Test
    @Tag("long")
    void namesRowsThatExecutorsPassedAndDeadLettersThatKafkaLost(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.subscription(BILLING, "sales.*"))) {
            Topics topics = pipeline.parts.topics();
            pipeline.startExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvent(SOLD, "order-1", 1);
            UUID dead = pipeline.app.insertCommand(null, "{\"rejectUnless\": \"never\"}");
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L));
            pipeline.awaitRecords(topics.deadLetters(Topics.COMMANDS), 1);
            pipeline.awaitStream(BILLING);
            pipeline.stopExecutor();

            List<UUID> events = pipeline.app.insertEvents(SOLD, "order-1", 2, 2);
            UUID command = pipeline.app.insertCommand("order-1", "{}");
            pipeline.awaitRecords(topics.commands(), 2);
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L, WAITING, 2L));

            pipeline.skip(pipeline.executorGroup(Topics.COMMANDS), topics.commands());
            AdminCalls.await(pipeline.admin
                    .incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.TOPIC, topics.deadLetters(Topics.COMMANDS)),
                            List.of(new AlterConfigOp(
                                    new ConfigEntry("cleanup.policy", "compact,delete"), AlterConfigOp.OpType.SET))))
                    .all());
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .untilAsserted(() -> pipeline.deleteRecords(topics.deadLetters(Topics.COMMANDS)));
            await().atMost(TIMEOUT).until(() -> pipeline.report().findings().size() == 2);
            pipeline.mend(pipeline.expectWrong("missing commands", List.of(dead, command)));

            pipeline.skip(pipeline.executorGroup(BILLING), pipeline.stream);
            String skipped = pipeline.expectWrong("missing billing", events);
            assertThat(skipped).containsPattern("reconcile --subscription billing --since \\S+ --until \\S+");
            pipeline.mend(skipped);

            pipeline.startExecutor();
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 3L));
            pipeline.awaitClean(Topics.COMMANDS, Map.of(DELIVERED, 1L, DEAD, 1L));
            assertThat(pipeline.app.effects()).hasSize(4);
        }
    }

    /** The router holds nothing of the two events, and they are older than the window. */
    @Test
    @Tag("long")
    void advisedCancellationFreesKeyOfEventWithoutAnyCopy(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.subscription(BILLING, "sales.*"))) {
            Topics topics = pipeline.parts.topics();
            pipeline.startExecutor();
            pipeline.awaitStream(BILLING);
            pipeline.stopExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            stack.execute(EMIT.formatted(SOLD, "unless"), EMIT.formatted(SOLD, "unless"));
            pipeline.awaitRecords(pipeline.sales, 2);
            pipeline.parts.stop(PipelineStage.ROUTER);
            pipeline.startExecutor();
            pipeline.awaitRecords(topics.retry(BILLING), 2);
            pipeline.stopExecutor();
            pipeline.skip(pipeline.parts.config().namespace().routerApplicationId(), topics.retry(BILLING));
            pipeline.deleteRecords(topics.rawEvents());
            String lost = pipeline.app.queryString("SELECT string_agg(event_id::text, ' ') FROM tailrace.delivery");
            Instant since = Instant.now();
            String verify = "verify --since " + since;
            pipeline.parts.start(PipelineStage.ROUTER);
            pipeline.startExecutor();
            pipeline.app.insertEvent(SOLD, "order-1", 2);
            pipeline.awaitRecords(topics.retry(BILLING), 3);

            pipeline.mend(pipeline.parts.run(verify, 1));
            String advice = pipeline.parts.run("reconcile");
            assertThat(pipeline.parts.run(verify + " --accept missing", 1))
                    .contains("missing rows accepted: 0", "2 missing")
                    .contains(lost.split(" ", -1));
            VerifyReport withoutScan = pipeline.reportWithoutScan(since);
            assertThat(withoutScan.findings()).as("the index has pending rows").hasSize(2);
            assertThat(withoutScan.notes()).anyMatch(note -> note.contains("0 MiB of the inbox"));
            assertThat(pipeline.app.effects()).isEmpty();
            pipeline.parts.run(advice.replaceFirst("(?s).*tailrace (commands cancel [^\\n]+).*", "$1")
                    .replace("<id>", lost));

            await().atMost(TIMEOUT)
                    .until(() -> pipeline.app.effectsOf("order-1").equals(List.of(2)));
            assertThat(pipeline.parts.run(verify)).contains("Clean");
        }
    }

    /** The update undoes the row's death, as a failover can. */
    @Test
    @Tag("long")
    void advisedReplayRunsPendingEventThatOnlyItsDeadLetterHas(Stack stack) throws SQLException {
        // An index has the dead rows that stop their key.
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BILLING, "sales.*")
                        .with("subscriptions." + BILLING + ".on-dead-letter", "continue"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.startExecutor();
            stack.execute(EMIT.formatted(SOLD, "rejectUnless"));
            pipeline.awaitRecords(pipeline.parts.topics().deadLetters(BILLING), 1);
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.app.queryLong("SELECT count(announced_at) FROM tailrace.delivery") == 1);
            pipeline.stopExecutor();
            pipeline.deleteRecords(pipeline.parts.topics().rawEvents());
            Instant since = Instant.now();
            assertThat(pipeline.reportWithoutScan(since).count(DEAD))
                    .as("only a scan finds it")
                    .isZero();
            assertThat(pipeline.report(since, Duration.ZERO).count(DEAD)).isOne();
            stack.execute("UPDATE tailrace.delivery SET status = 'PENDING', turn = turn - 1, announced_at = NULL");
            String id = pipeline.app.queryString("SELECT event_id FROM tailrace.delivery");
            pipeline.app.switchOn("mended");
            pipeline.startExecutor();

            pipeline.parts.run("reconcile");
            String advice = pipeline.parts.run("verify --since " + since, 1);
            assertThat(advice).contains("missing billing " + id, "has a dead letter to replay");
            pipeline.parts.run(advice.replaceFirst("(?s).*tailrace (dlq replay [^.]+).*", "$1")
                    .replace("<id>", id)
                    .replace("<subscription>", BILLING));

            await().atMost(TIMEOUT)
                    .until(() -> pipeline.app.effectsOf("order-1").equals(List.of(1)));
        }
    }

    /** An outage that is longer than the window leaves the records of old rows unread. */
    @Test
    @Tag("long")
    void letsOlderCommandWaitForRouter(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            pipeline.parts.start(PipelineStage.ENGINE);
            pipeline.app.insertCommand("order-1", "{}");
            pipeline.awaitRecords(pipeline.parts.topics().rawCommands(), 1);

            VerifyReport report = pipeline.report(Instant.now().plus(Duration.ofHours(1)), Duration.ofHours(2));

            assertThat(VerifiedPipeline.counts(report, Topics.COMMANDS)).isEqualTo(Map.of(WAITING, 1L));
        }
    }

    @Test
    @Tag("long")
    void namesEventsThatTheStreamLostButNoneFromBeforeTheSubscription(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack,
                settings -> settings.route("stock.*", Map.of("audit", "false"))
                        .subscription(BILLING, "sales.*", "stock.*")
                        .with("subscriptions.billing.from", "latest"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvent(SOLD, "order-1", 1);
            pipeline.awaitClean(BILLING, Map.of(WAITING, 1L));
            pipeline.startExecutor();
            pipeline.awaitStream(BILLING);
            pipeline.stopExecutor();

            List<UUID> lost = List.of(
                    pipeline.app.insertEvent("stock.moved", "item-1", 1), pipeline.app.insertEvent(SOLD, "item-1", 2));
            pipeline.awaitClean(BILLING, Map.of(WAITING, 2L));
            pipeline.deleteRecords(pipeline.stream);

            String advice = pipeline.expectWrong("missing billing", lost);
            assertThat(advice).contains("no record in its stream").doesNotContain("--resend");
            pipeline.skip(pipeline.executorGroup(BILLING), pipeline.stream);
            pipeline.mend(advice);
            pipeline.startExecutor();
            await().atMost(TIMEOUT).until(() -> pipeline.app.effectsOf("item-1").equals(List.of(1, 2)));
            assertThat(pipeline.parts.run("verify")).contains("Clean");
        }
    }

    /** An engine that reads on while the payload's column has another name writes such raw records. */
    @Test
    @Tag("long")
    void namesEventsThatArrivedWithoutTheirPayloads(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            String raw = pipeline.parts.topics().rawEvents();
            pipeline.parts.start(PipelineStage.ENGINE);
            List<UUID> lost = List.of(insertPayloads(pipeline, "'{}', NULL"), insertPayloads(pipeline, "NULL, 'a'"));
            List<ConsumerRecord<byte[], byte[]>> whole = pipeline.awaitRecords(raw, 2);
            pipeline.deleteRecords(raw);
            pipeline.copy(whole.stream().map(VerifyLossesTest::withoutPayload).toList(), raw, true);
            stack.execute(
                    "ALTER TABLE tailrace.outbox RENAME payload TO x; ALTER TABLE tailrace.outbox RENAME x TO payload");

            for (String harmless : List.of("NULL, NULL", "'null', NULL", "NULL, ''")) {
                insertPayloads(pipeline, harmless);
            }
            stack.execute(
                    SET_PAYLOAD.formatted("'{}'", insertPayloads(pipeline, "NULL, NULL")),
                    SET_PAYLOAD.formatted("NULL", insertPayloads(pipeline, "'{}', NULL")));
            pipeline.parts.start(PipelineStage.ROUTER);
            pipeline.awaitRecords(pipeline.sales, 7);

            pipeline.mend(pipeline.expectWrong("missing events", lost));

            // After scrubbing, the row no longer proves what was inserted.
            stack.execute(SET_PAYLOAD.formatted("'{}'", lost.get(0)));
            assertThat(pipeline.parts.run("verify", 3)).contains("1 row: the event arrived without a payload");
        }
    }

    @Test
    @Tag("long")
    void isNotCleanAfterAttachUntilMissedRowsAreAccepted(Stack stack, @TempDir Path directory) throws Exception {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            DebeziumWorker.stopped(stack, directory).moveByAdvancingSlot(pipeline.parts);
            pipeline.parts.start(PipelineStage.ROUTER);
            pipeline.parts.run("db attach events");
            assertThat(pipeline.report().gaps()).isEmpty();

            // The first acceptance must not cover the second fault.
            for (int fault = 0; fault < 2; fault++) {
                stack.execute("ALTER TABLE events DISABLE TRIGGER ALL", "INSERT INTO events VALUES (DEFAULT, 'a')");
                pipeline.parts.run("db attach events");
                pipeline.parts.run("db attach events");

                assertThat(pipeline.parts.run("verify", 3))
                        .contains("moved table public.events may have missed rows", "--accept missing");
                assertThat(pipeline.report(Instant.now(), Duration.ZERO).gaps()).isEmpty();
                assertThat(pipeline.parts.run("verify --accept missing")).contains("Clean", "an operator has accepted");
            }
            pipeline.parts.run("db retire events");
            pipeline.parts.run("db attach events");
            assertThat(pipeline.report().gaps()).hasSize(1);
        }
    }

    @Test
    @Tag("long")
    void countsAndTracesOnlyTheEventsOfEachPatternsTime(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.subscription(BILLING, "sales.paid", SOLD))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvent("sales.paid", "order-1", 1);
            UUID beforePattern = pipeline.app.insertEvent("sales.lead", "order-1", 2);
            pipeline.awaitRecords(pipeline.sales, 2);
            pipeline.startExecutor();
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L));
            pipeline.awaitStream(BILLING);
            pipeline.stopExecutor();

            UUID unread = pipeline.app.insertEvent("sales.paid", "order-2", 3);
            pipeline.parts.configure(settings -> settings.subscription(BILLING, "sales.lead", SOLD));
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L, WAITING, 1L));
            assertThat(pipeline.parts.run("trace " + unread)).contains("No inbox row");

            pipeline.startExecutor();
            pipeline.awaitStream(BILLING);
            pipeline.parts.run("subscriptions forget billing --pattern sales.paid --why removed");
            UUID afterPattern = pipeline.app.insertEvent("sales.paid", "order-1", 4);
            pipeline.app.insertEvent("sales.lead", "order-1", 5);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 5L));
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 2L, CANCELLED, 1L));
            for (UUID other : List.of(beforePattern, afterPattern)) {
                assertThat(pipeline.parts.run("trace " + other)).doesNotContain(BILLING);
            }
        }
    }

    private static UUID insertPayloads(VerifiedPipeline pipeline, String jsonAndBinary) throws SQLException {
        return UUID.fromString(pipeline.app.queryString(
                "INSERT INTO tailrace.outbox (event_name, payload, payload_binary) VALUES ('%s', %s) RETURNING id"
                        .formatted(SOLD, jsonAndBinary)));
    }

    private static ConsumerRecord<byte[], byte[]> withoutPayload(ConsumerRecord<byte[], byte[]> whole) {
        ConsumerRecord<byte[], byte[]> empty = new ConsumerRecord<>(whole.topic(), 0, 0, whole.key(), null);
        whole.headers().forEach(empty.headers()::add);
        empty.headers().remove("tailrace-payload").add("tailrace-payload", "null".getBytes(StandardCharsets.UTF_8));
        return empty;
    }
}
