package io.tailrace.system.operations;

import static io.tailrace.operations.verify.Verdict.DEAD;
import static io.tailrace.operations.verify.Verdict.DELIVERED;
import static io.tailrace.operations.verify.Verdict.DISCARDED;
import static io.tailrace.operations.verify.Verdict.UNKNOWN;
import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static io.tailrace.system.operations.VerifiedPipeline.counts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.RecordedDestinations;
import io.tailrace.kafka.topic.RecordedRules;
import io.tailrace.kafka.topic.RouterRules;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code verify} on rows with a past: an older schema, an earlier route, or an earlier event with their id. */
@RealParts
@Tag("long")
class VerifyHistoryTest {

    @Test
    void judgesUndatedEventsReusedIdAndEarlierRoute(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.route("sales.*", Map.of("audit", "false")))) {
            Instant start = Instant.now().minusSeconds(1);
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            stack.execute(
                    "INSERT INTO tailrace.outbox (event_name, occurred_at) VALUES ('sales.planned', now() + interval '2 hours')",
                    "INSERT INTO tailrace.outbox (id, event_name, occurred_at) VALUES (gen_random_uuid(), 'sales.planned', now() + interval '2 hours')");
            UUID reused = pipeline.app.insertEvent("invalid", null, 1);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L, DEAD, 1L));

            // As after an upgrade, the insert times are younger than the rows.
            stack.execute(
                    "DELETE FROM tailrace.dated_event",
                    "ALTER VIEW tailrace.event_insert_time RENAME TO absent",
                    "ALTER VIEW tailrace.absent RENAME TO event_insert_time");
            VerifyReport later = pipeline.report(start.plus(Duration.ofHours(2)), Duration.ofHours(3));
            assertThat(counts(later, Topics.EVENTS)).isEqualTo(Map.of(UNKNOWN, 1L, DEAD, 1L));
            assertThat(later.summary()).contains("insert time was not recorded");

            pipeline.parts.run("dlq discard " + reused);
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L, DISCARDED, 1L));
            stack.execute("INSERT INTO tailrace.outbox (id, event_name) VALUES ('%s', '%s')".formatted(reused, SOLD));
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 3L, DISCARDED, 1L));
            pipeline.deleteRecords(pipeline.sales);
            assertThat(pipeline.parts.run("verify", 1)).contains("missing events " + reused, "3 missing");

            pipeline.parts.stop(PipelineStage.ROUTER);
            String moved = stack.createTopic("events.moved", 1);
            pipeline.parts.configure(settings -> settings.route("sales.*", Map.of("audit", "false", "topic", moved)));
            // As a router does at its start. It records a destination only with the first event.
            new RecordedRules(pipeline.parts.config()).write(RouterRules.of(pipeline.parts.config()));
            assertThat(pipeline.parts.run("verify", 3)).contains("3 rows: no router has recorded the destination");

            new RecordedDestinations(pipeline.parts.config())
                    .write(Map.of(moved, new RecordedDestinations.Destination("id", 1, 1)));
            AdminCalls.await(
                    pipeline.admin.deleteTopics(List.of(pipeline.sales)).all());
            await().atMost(TIMEOUT).until(() -> !stack.topics().contains(pipeline.sales));
            VerifyRecords.Alarm alarm = new VerifyRecords.Alarm(start, Instant.now(), 3, 0, Set.of(Topics.EVENTS));
            VerifyReport report = pipeline.report(start, Duration.ZERO);
            assertThat(counts(report, Topics.EVENTS)).isEqualTo(Map.of(UNKNOWN, 3L, DISCARDED, 1L));
            assertThat(report.summary()).contains(pipeline.sales + " no longer exists", "--also-topic");
            assertThat(new VerifyRecords(pipeline.parts.config()).endIfMended(alarm, report, false))
                    .isFalse();
            assertThat(pipeline.parts.run("verify --also-topic " + moved, 1)).contains("3 missing");
        }
    }

    @Test
    void verifyAndTraceTellACancelledRowFromADiscardedOne(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.subscription(BILLING, "sales.*"))) {
            pipeline.startExecutor();
            pipeline.awaitStream(BILLING);
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            String event = pipeline.app.queryString(
                    "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.failing', '{\"fail\": 9}') RETURNING id");
            String command = pipeline.app.queryString(
                    "INSERT INTO tailrace.internal_command (command_name, payload) VALUES ('shop.work', '{\"rejectUnless\": \"repaired\"}') RETURNING id");
            String timer = pipeline.app.queryString(
                    "INSERT INTO tailrace.internal_command (command_name, run_at) VALUES ('shop.work', now() + '1 day') RETURNING id");
            pipeline.awaitRecords(pipeline.parts.topics().deadLetters(BILLING), 1);
            pipeline.awaitRecords(pipeline.parts.topics().deadLetters(Topics.COMMANDS), 1);
            pipeline.parts.run("dlq discard --channel billing " + event);
            pipeline.parts.run("dlq discard --channel commands " + command);
            pipeline.parts.run("commands cancel " + timer);

            for (String id : List.of(event, command)) {
                assertThat(pipeline.parts.run("trace " + id))
                        .contains("none stuck: 1 discarded.")
                        .doesNotContainIgnoringCase("cancelled");
                assertThat(pipeline.parts.run("trace -o json " + id))
                        .contains("\"state\" : \"cancelled\"")
                        .doesNotContain("\"state\" : \"discarded\"");
            }
            assertThat(pipeline.parts.run("trace " + timer)).contains("none stuck: 1 cancelled.");
            assertThat(pipeline.parts.run("verify --since 1h").replaceAll("[ \t]+", " "))
                    .containsIgnoringCase("delivered waiting dead cancelled discarded missing")
                    .contains("commands 0 0 0 1 1 0", "billing 0 0 0 0 1 0");
            assertThat(pipeline.parts.run("verify --since 1h -o json"))
                    .contains("\"discarded\" : 2")
                    .doesNotContain("\"cancelled\"");
        }
    }

    @Test
    void judgesLaterCopiesOfDeadAndDiscardedEventsAndReconcilesOneSubscription(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.subscription(BILLING, "sales.*"))) {
            pipeline.startExecutor();
            pipeline.awaitStream(BILLING);
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            String failing =
                    "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.failing', '{\"fail\": 9}') RETURNING id";
            pipeline.app.queryString(failing);
            String discarded = pipeline.app.queryString(failing);
            UUID handled = pipeline.app.insertEvent(SOLD, "order-1", 1);
            pipeline.awaitRecords(pipeline.parts.topics().deadLetters(BILLING), 2);
            pipeline.parts.run("dlq discard --channel billing " + discarded);
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L, DEAD, 1L, DISCARDED, 1L));
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.app.queryLong(
                                    "SELECT count(*) FROM tailrace.delivery WHERE status = 'DEAD' AND announced_at IS NOT NULL")
                            == 1);
            pipeline.stopExecutor();
            stack.execute("DELETE FROM tailrace.delivery WHERE event_id = '%s'".formatted(discarded));

            Instant later = Instant.now().plus(Duration.ofMinutes(30));
            try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(
                    ClientSettings.producer(pipeline.parts.config().kafka()))) {
                pipeline.awaitRecords(pipeline.stream, 3)
                        .forEach(each -> AdminCalls.await(producer.send(new ProducerRecord<>(
                                pipeline.stream, 0, later.toEpochMilli(), each.key(), each.value(), each.headers()))));
            }
            pipeline.skip(pipeline.executorGroup(BILLING), pipeline.stream);
            assertThat(counts(pipeline.report(later, Duration.ofMinutes(31)), BILLING))
                    .isEqualTo(Map.of(DELIVERED, 1L, DEAD, 1L, DISCARDED, 1L));

            stack.execute("DELETE FROM tailrace.delivery WHERE event_id = '%s'".formatted(handled));
            pipeline.parts.configure(settings -> settings.subscription("mail", "sales.*"));
            String reconcile = "reconcile --dry-run -o json --since 1h --subscription ";
            assertThat(pipeline.parts.run(reconcile + BILLING))
                    .contains("\"unhandled\" : 1")
                    .doesNotContain("\"mail\"", "\"commands\"");
            assertThat(pipeline.parts.run(reconcile + BILLING + " --until 30m")).contains("\"unhandled\" : 0");
            assertThat(pipeline.parts.run(reconcile + "biling", 2)).contains("is not in the configuration");
        }
    }
}
