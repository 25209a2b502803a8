package io.tailrace.kafka.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
class TopicFollowerTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private Instant now = Instant.EPOCH;

    @Test
    @Tag("long")
    void readsEachRecordOnceUnlessEarlierReadsMayBeOutdated(Stack stack) throws Exception {
        String topic = stack.createTopic("letters", 1);
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        TopicFollower follower = new TopicFollower(kafka, topic, () -> now);
        send(kafka, topic, 0, "a");
        assertThat(catchUp(follower)).containsExactly("reset", "a");
        assertThat(catchUp(follower)).isEmpty();

        send(kafka, topic, 0, "b");
        assertThatThrownBy(() -> follower.catchUp(TIMEOUT, () -> {}, record -> {
                    throw new IllegalStateException("offset " + record.offset());
                }))
                .hasMessage("offset 1");
        assertThat(catchUp(follower)).as("after a failure").containsExactly("reset", "a", "b");
        now = now.plus(Duration.ofDays(1));
        assertThat(catchUp(follower)).as("after a pause").containsExactly("reset", "a", "b");

        try (Admin admin = stack.admin()) {
            admin.deleteTopics(List.of(topic)).all().get();
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .until(() ->
                            AdminCalls.describeExisting(admin, List.of(topic)).isEmpty());
            stack.createTopic("letters", 1);
            send(kafka, topic, 0, "c");
            send(kafka, topic, 0, "d");
            assertThat(catchUp(follower))
                    .as("recreated with the same end offset")
                    .containsExactly("reset", "c", "d");

            admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2)))
                    .all()
                    .get();
            send(kafka, topic, 1, "e");
            assertThat(catchUp(follower)).as("with a new partition").containsExactly("e");

            admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(2)))
                    .all()
                    .get();
            assertThat(catchUp(follower)).as("truncated").containsExactly("reset", "e");
        }
    }

    private static List<String> catchUp(TopicFollower follower) {
        List<String> calls = new ArrayList<>();
        follower.catchUp(
                TIMEOUT,
                () -> calls.add("reset"),
                record -> calls.add(Bytes.of(record.key()).utf8()));
        return calls;
    }

    private static void send(KafkaConfig kafka, String topic, int partition, String key) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            producer.send(new ProducerRecord<>(topic, partition, Bytes.utf8(key).array(), null))
                    .get();
        }
    }
}
