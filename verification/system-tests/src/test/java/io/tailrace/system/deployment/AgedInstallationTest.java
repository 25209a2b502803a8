package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.router.topology.RouterTopology;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Gives an installation three months of history, kills its process, and starts it again. The history consists of copies of
 * the records that a neighbouring installation has written for real rows, under new keys and with old timestamps. Kafka
 * ends a segment by these timestamps, so it compacts the topics as it would have in those months.
 */
@RealParts
@Tag("long")
class AgedInstallationTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final Duration STEP = Duration.ofHours(12);

    /** With Kafka's default of a week, the newest segment would have the last five days of these. */
    private static final int STEPS = 175;

    /** Of each kind. Kept in the heap, they would take about 70 MB. */
    private static final int ACTIONS = 100_000;

    private static final long HEAP_NOISE_BYTES = 10 << 20;

    private static final String FINISHED = "payload of a finished row";

    /** The records that replays, skips, retries and a scheduled command have left, with the topics' names after the namespace. */
    private record Samples(List<ConsumerRecord<byte[], byte[]>> actions, List<ConsumerRecord<byte[], byte[]>> stored) {}

    @Test
    void historyNeitherFillsTheHeapNorIsReadInARebuild(Stack stack) throws Exception {
        Samples samples = runRows(stack.neighbour());
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, AgedInstallationTest::settings)) {
            ChildPart young = pipeline.startAllInChild(0);
            young.awaitReady();
            giveLongSegments(stack, changelogs(pipeline).get(0));
            young.kill();
            ChildPart first = pipeline.startAllInChild(0);
            first.awaitReady();
            awaitShortSegments(stack, changelogs(pipeline).get(0));
            // A router would end the old segments with a record of today, and so begin one that the history never ends.
            first.kill();
            writeStoredRows(pipeline, samples);
            ChildPart upgraded = pipeline.startAllInChild(0);
            upgraded.awaitReady();
            runCommand(app, "young");
            long youngHeap = upgraded.liveHeapBytes();
            writeActions(pipeline, samples);
            app.inTransaction(connection -> {
                TestApplication.scheduleCommand(connection, "waits", "{\"n\":1}", 3_600_000);
                return true;
            });
            runCommand(app, "before the kill");

            upgraded.kill();
            ChildPart aged = pipeline.startAllInChild(0);
            aged.awaitReady();
            runCommand(app, "after the kill");

            assertThat(aged.liveHeapBytes()).as("live heap").isLessThan(youngHeap + HEAP_NOISE_BYTES);
            awaitOnlyTombstones(pipeline);
            aged.awaitLine(1, "its stores are rebuilt from Kafka");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(aged.httpGet("/metrics"))
                            .containsPattern("(?m)^tailrace_router_scheduled_commands(\\{.*})? 1.0$"));
        }
    }

    private static PipelineSettings settings(PipelineSettings settings) {
        return settings.with("executor.on-dead-letter", "halt-key");
    }

    private static Samples runRows(Stack stack) throws SQLException {
        TestApplication app = TestApplication.create(stack);
        String note = ",\"note\":\"" + FINISHED + "\"}";
        try (TestPipeline pipeline = TestPipeline.running(stack, AgedInstallationTest::settings)) {
            app.insertCommand("retried", "{\"n\":1,\"fail\":1" + note);
            app.inTransaction(connection -> {
                TestApplication.scheduleCommand(connection, "scheduled", "{\"n\":1" + note, 5_000);
                return true;
            });
            UUID dead = app.insertCommand("replayed", "{\"n\":1,\"rejectUnless\":\"mended\"" + note);
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.run("dlq list --channel commands").contains(dead.toString()));
            pipeline.run("dlq skip --channel commands --id " + dead);
            app.switchOn("mended");
            pipeline.run("dlq replay --channel commands --id " + dead);
            await().atMost(TIMEOUT).until(() -> app.effects().size() == 3);

            Samples samples = new Samples(
                    stack.reader().read(pipeline.topics().operations()).stream()
                            .filter(record -> key(record).matches("(requeue|skipped)/.*"))
                            .toList(),
                    stack.reader().read(changelogs(pipeline).toArray(String[]::new)).stream()
                            .filter(record -> record.value() != null)
                            .toList());
            assertThat(samples.actions()).hasSize(2);
            assertThat(samples.stored().stream().filter(AgedInstallationTest::hasFinishedPayload))
                    .extracting(ConsumerRecord::topic)
                    .anyMatch(topic -> topic.endsWith("-parked-changelog"))
                    .anyMatch(topic -> topic.endsWith("-due-changelog"));
            return samples;
        }
    }

    /** Leaves a topic as an earlier release has created it. */
    private static void giveLongSegments(Stack stack, String topic) {
        AlterConfigOp delete = new AlterConfigOp(new ConfigEntry("segment.ms", ""), AlterConfigOp.OpType.DELETE);
        try (Admin admin = stack.admin()) {
            AdminCalls.await(admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(delete)))
                    .all());
        }
    }

    private static void awaitShortSegments(Stack stack, String topic) {
        try (Admin admin = stack.admin()) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(AdminCalls.topicSetting(admin, topic, "segment.ms"))
                            .contains(TopicSpec.SHORT_SEGMENT_MS));
        }
    }

    /**
     * At each step, stores each sample and deletes it again. The transaction holds the broker's cleaner back. After a pass
     * in between, it could leave the last days alone, as too little to compact.
     */
    private static void writeStoredRows(TestPipeline pipeline, Samples samples) {
        Instant first = Instant.now().minus(STEP.multipliedBy(STEPS));
        Map<String, Object> settings =
                new HashMap<>(ClientSettings.producer(pipeline.config().kafka()));
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, pipeline.stack().namespace() + ".history");
        settings.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, (int) TIMEOUT.toMillis());
        try (Producer<byte[], byte[]> producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int step = 0; step < STEPS; step++) {
                long time = first.plus(STEP.multipliedBy(step)).toEpochMilli();
                for (ConsumerRecord<byte[], byte[]> sample : samples.stored()) {
                    String topic = pipeline.stack().namespace()
                            + sample.topic().substring(sample.topic().indexOf('.'));
                    byte[] key = ByteBuffer.allocate(sample.key().length + Integer.BYTES)
                            .put(sample.key())
                            .putInt(step)
                            .array();
                    var unused = producer.send(new ProducerRecord<>(topic, 0, time, key, sample.value()));
                    unused = producer.send(new ProducerRecord<>(topic, 0, time, key, (byte[]) null));
                }
                producer.flush();
            }
            // Today's first record ends the last segment.
            for (String topic : changelogs(pipeline)) {
                AdminCalls.await(producer.send(
                        new ProducerRecord<>(topic, 0, samples.stored().get(0).key(), null)));
            }
            producer.commitTransaction();
        }
    }

    private static void writeActions(TestPipeline pipeline, Samples samples) {
        String topic = pipeline.topics().operations();
        try (Producer<byte[], byte[]> producer =
                KafkaClients.producer(ClientSettings.producer(pipeline.config().kafka()))) {
            for (int n = 0; n < ACTIONS; n++) {
                for (ConsumerRecord<byte[], byte[]> sample : samples.actions()) {
                    var _ = producer.send(new ProducerRecord<>(
                            topic, 0, Bytes.utf8(key(sample) + n).array(), sample.value()));
                }
            }
        }
    }

    /** Reads what a rebuild reads. The broker's cleaner looks for work every 15 s. */
    private static void awaitOnlyTombstones(TestPipeline pipeline) {
        await().pollInterval(Duration.ofSeconds(5)).atMost(TIMEOUT).untilAsserted(() -> {
            List<ConsumerRecord<byte[], byte[]>> read =
                    pipeline.stack().reader().read(changelogs(pipeline).toArray(String[]::new));
            assertThat(read.stream().filter(record -> record.value() == null).count())
                    .as("tombstones")
                    .isGreaterThan(STEPS);
            assertThat(read.stream()
                            .filter(record -> record.value() != null && isOld(record))
                            .count())
                    .as("stored values of finished rows")
                    .isZero();
        });
    }

    private static boolean isOld(ConsumerRecord<byte[], byte[]> record) {
        return Instant.ofEpochMilli(record.timestamp()).isBefore(Instant.now().minus(Duration.ofHours(1)));
    }

    private static void runCommand(TestApplication app, String key) throws SQLException {
        app.insertCommand(key, "{\"n\":1}");
        await().atMost(TIMEOUT).until(() -> app.effectsOf(key).size() == 1);
    }

    private static boolean hasFinishedPayload(ConsumerRecord<byte[], byte[]> record) {
        return Bytes.of(record.value()).utf8().contains(FINISHED);
    }

    private static String key(ConsumerRecord<byte[], byte[]> record) {
        return Bytes.of(record.key()).utf8();
    }

    /** Leaves out the fourth store, which holds no rows. */
    private static List<String> changelogs(TestPipeline pipeline) {
        return RouterTopology.changelogs(pipeline.config()).stream()
                .map(TopicSpec::name)
                .filter(name -> !name.endsWith("-past-changelog"))
                .toList();
    }
}
