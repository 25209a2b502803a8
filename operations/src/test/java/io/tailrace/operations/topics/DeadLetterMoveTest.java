package io.tailrace.operations.topics;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.SyncProducer;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the move of dead letters from two partitions to four. */
@RealParts
@Tag("long")
class DeadLetterMoveTest {

    private static final int ROWS = 8;

    @Test
    void keepsHiddenAndRemovedLettersWithTheirRowAndTheTopicsSettings(Stack stack) {
        TailraceConfig config =
                DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "localhost", 5432, "orders", 2);
        stack.createTopic("operations", 1);
        String topic = stack.createTopic(
                "events.dlq", 2, Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "86400001"));
        try (SyncProducer producer = new SyncProducer(config)) {
            for (int row = 0; row < ROWS; row++) {
                String id = "row-" + row;
                // The second letter hides the first, which the router copies. An operator removes the second.
                producer.write(List.of(
                        letter(topic, id, 1, "first"),
                        letter(topic, id, 2, "second"),
                        letter(topic, DeadLetterIds.of(Topics.EVENTS, id, identity(1)), 1, "first"),
                        letter(topic, id, 2, null)));
            }
        }
        Map<String, List<String>> before = logByRow(stack, topic);

        try (Admin admin = stack.admin();
                RecordMover mover = RecordMover.open(config.kafka(), config, OperationsKey.MOVE, _ -> {})) {
            DeadLetterMove move = new DeadLetterMove(admin, Inventory.read(admin, config), 4, Clock.systemUTC());
            assertThat(move.obstacles()).isEmpty();
            move.prepare();
            mover.store(move.plan());
            move.run(mover, _ -> {});
            move.run(mover, _ -> {});

            assertThat(move.obstacles()).singleElement().asString().contains("holds other records");
            assertThat(AdminCalls.topicSetting(admin, topic, "min.compaction.lag.ms"))
                    .contains(86_400_001L);
        }

        assertThat(logByRow(stack, topic)).hasSize(ROWS).isEqualTo(before);
        assertThat(stack.reader().read(topic))
                .allMatch(record ->
                        record.partition() == partition(Bytes.of(record.key()).utf8(), 4));
    }

    private static Headers identity(int offset) {
        return Headers.builder()
                .put(HeaderName.CE_SOURCE, "shop/orders")
                .put(HeaderName.SEQ, "1:" + offset)
                .build();
    }

    private static ProducerRecord<byte[], byte[]> letter(String topic, String key, int offset, @Nullable String value) {
        return new ProducerRecord<>(
                topic,
                partition(key, 2),
                Bytes.utf8(key).array(),
                value == null ? null : Bytes.utf8(value).array(),
                KafkaHeaders.toKafka(identity(offset)));
    }

    private static int partition(String key, int count) {
        return KeyPartitions.partitionFor(Bytes.utf8(DeadLetterIds.rowId(key)).array(), count);
    }

    private static Map<String, List<String>> logByRow(Stack stack, String topic) {
        return stack.reader().read(topic).stream()
                .collect(Collectors.groupingBy(
                        record -> DeadLetterIds.rowId(Bytes.of(record.key()).utf8()),
                        Collectors.mapping(
                                record -> "%s %s %d %s"
                                        .formatted(
                                                TopicReader.text(record.key()),
                                                TopicReader.text(record.value()),
                                                record.timestamp(),
                                                TopicReader.headers(record)),
                                Collectors.toList())));
    }
}
