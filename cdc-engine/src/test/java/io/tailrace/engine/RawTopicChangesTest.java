package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.CompressionRatioEstimator;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the compression of raw topics, and topics that an operator has changed. */
@RealParts
class RawTopicChangesTest {

    /** After rows that compress well, the producer packs too many others into a batch, and has to split it. */
    @Test
    void newInstallationStoresLz4AndKeepsTheFullSizeLimit(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        int limit = 64 << 10;
        TailraceConfig config =
                EngineFixture.config(stack).with(new TopicsConfig(3, 1, 1, true, limit, Duration.ofDays(14), true));
        CompressionRatioEstimator.setEstimation(config.topicNames().rawEvents(), CompressionType.LZ4, 0.01f);
        Random random = new Random(1);
        List<Integer> sizes = new ArrayList<>(Collections.nCopies(30, 20_000));
        sizes.add(limit - 700);
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            for (int size : sizes) {
                byte[] noise = new byte[size];
                random.nextBytes(noise);
                Sql.run(
                        connection,
                        "INSERT INTO tailrace.outbox (event_name, ordering_key, content_type, payload_binary)"
                                + " VALUES ('a.noise', 'k', 'a/b', ?)",
                        (Object) noise);
            }
            connection.commit();
        }

        try (EngineFixture fixture = new EngineFixture(stack, config).started()) {
            var records = stack.reader().awaitCount(sizes.size(), EngineFixture.TIMEOUT, fixture.topics.rawEvents());

            assertThat(records).map(ConsumerRecord::serializedValueSize).isEqualTo(sizes);
            assertThat(storedCodec(stack, records.get(0))).isEqualTo(CompressionType.LZ4);
            assertThat(new EngineTopics(config).compression().producerCodec()).isEqualTo("lz4");
            assertThat(EngineFixture.query(stack, "SELECT max_record_bytes FROM tailrace.source"))
                    .isEqualTo(Integer.toString(limit));
        }
    }

    /** The engine creates the topic of events, as if only that one had been deleted. */
    @Test
    void olderInstallationStaysUncompressed(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        stack.createTopic(
                "raw.commands", EngineFixture.config(stack).topics().partitions(), Map.of("retention.ms", "-1"));
        stack.execute("INSERT INTO tailrace.outbox (event_name, payload) VALUES ('a.b', '{}')");

        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            var records = stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());

            assertThat(storedCodec(stack, records.get(0))).isEqualTo(CompressionType.NONE);
        }
    }

    /** Reads the first batch of the record's partition from the broker's file. */
    private static CompressionType storedCodec(Stack stack, ConsumerRecord<?, ?> record) throws Exception {
        try (Admin admin = stack.admin()) {
            int broker = admin.describeCluster().nodes().get().iterator().next().id();
            String directory = admin.describeLogDirs(List.of(broker)).allDescriptions().get().values().stream()
                    .flatMap(directories -> directories.keySet().stream())
                    .findFirst()
                    .orElseThrow();
            assumeTrue(Files.isDirectory(Path.of(directory)), "the broker's files are in a container");
            Path segment = Path.of(directory, record.topic() + "-" + record.partition(), "0".repeat(20) + ".log");
            return MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(segment)))
                    .firstBatch()
                    .compressionType();
        }
    }

    /** Random bytes grow when they are compressed, so the broker would reject a record just below the limit forever. */
    @Test
    void recordsNearLimitDoNotStopTopicThatBrokerCompresses(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        String rawEvents = config.topicNames().rawEvents();
        new EngineTopics(config).ensure(true);
        AlterConfigOp gzip = new AlterConfigOp(new ConfigEntry("compression.type", "gzip"), AlterConfigOp.OpType.SET);
        AlterConfigOp noRoom = new AlterConfigOp(
                new ConfigEntry("max.message.bytes", "" + config.topics().maxMessageBytes()), AlterConfigOp.OpType.SET);
        try (Admin admin = stack.admin()) {
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, rawEvents), List.of(gzip, noRoom)))
                    .all()
                    .get();
        }
        byte[] noise = new byte[config.topics().maxMessageBytes()];
        new Random(1).nextBytes(noise);
        int rows = 20;
        try (Connection connection = stack.connect()) {
            for (int row = 0; row < rows; row++) {
                Sql.run(
                        connection,
                        "INSERT INTO tailrace.outbox (event_name, content_type, payload_binary) VALUES ('a.noise', 'a/b', ?)",
                        (Object) Arrays.copyOf(noise, noise.length - 400 - 30 * row));
            }
        }

        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            assertThat(stack.reader().awaitCount(rows, EngineFixture.TIMEOUT, fixture.topics.rawEvents()))
                    .hasSize(rows);
        }
    }

    /** No row is written, so only the check of the topic ids can notice the deletion. */
    @Test
    @Tag("long")
    void runningEngineRefusesDeletedRawTopic(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started();
                Admin admin = stack.admin()) {
            fixture.awaitState(Health.State.READY);

            admin.deleteTopics(List.of(fixture.topics.rawEvents())).all().get();

            fixture.awaitState(Health.State.FAILED);
            assertThat(fixture.engine.health().detail()).contains(fixture.topics.rawEvents(), "deleted and recreated");
        }
    }
}
