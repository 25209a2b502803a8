package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.record.Bytes;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.SenderPause;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
class ByteProducerTest {

    @Test
    void commitIncludesARecordThatTheNetworkThreadHasNotSeen(Stack stack) throws Exception {
        String topic = stack.createTopic("rows", 1);
        KafkaProducer<byte[], byte[]> producer = inTransaction(stack, topic, 60_000);
        try {
            producer.send(record(topic, "first")).get();
            SenderPause.begin(producer);
            Future<RecordMetadata> last = producer.send(record(topic, "last"));
            producer.commitTransaction();

            assertThat(last).isDone();
            assertThat(TopicReader.on(stack.bootstrapServers()).awaitCount(2, Duration.ofSeconds(30), topic))
                    .map(each -> TopicReader.text(each.value()))
                    .containsExactly("first", "last");
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    @Test
    void onlyTransactionsMayHaveSeveralRequestsInFlight() {
        String inFlight = ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION;

        assertThat(ByteProducer.keepingOrder(Map.of(inFlight, 5))).containsEntry(inFlight, 1);
        assertThat(ByteProducer.keepingOrder(Map.of(inFlight, 5, ProducerConfig.TRANSACTIONAL_ID_CONFIG, "engine")))
                .containsEntry(inFlight, 5);
    }

    @Test
    void commitThrowsTheFailureOfARecord(Stack stack) throws Exception {
        String topic = stack.createTopic("rows", 1);
        KafkaProducer<byte[], byte[]> producer = inTransaction(stack, topic, 60_000);
        try {
            var _ = producer.send(record(topic, "x".repeat(2 << 20)));
            assertThatThrownBy(producer::commitTransaction).isInstanceOf(RecordTooLargeException.class);
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    @Test
    void flushThatDoesNotEndFailsTheCommit(Stack stack) throws Exception {
        String topic = stack.createTopic("rows", 1);
        CompletableFuture<Void> released = new CompletableFuture<>();
        try (KafkaProducer<byte[], byte[]> producer = inTransaction(stack, topic, 3_000)) {
            try {
                // The callback holds the network thread.
                var _ = producer.send(record(topic, "first"), (_, _) -> released.join());
                assertThatThrownBy(producer::commitTransaction)
                        .isInstanceOf(TimeoutException.class)
                        .hasMessage("Kafka did not acknowledge the records of a transaction within 3000 ms");
            } finally {
                released.complete(null);
            }
        }
    }

    @Test
    void producerThatHasAbortedNeitherFlushesNorBegins(Stack stack) throws Exception {
        String topic = stack.createTopic("rows", 1);
        try (KafkaProducer<byte[], byte[]> producer = inTransaction(stack, topic, 60_000)) {
            producer.send(record(topic, "first")).get();
            producer.abortTransaction();

            assertThatThrownBy(producer::flush).hasMessageContaining("a transaction was aborted");
            assertThatThrownBy(producer::beginTransaction).hasMessageContaining("a transaction was aborted");
            assertThat(stack.reader().read(topic)).isEmpty();
        }
    }

    @Test
    void closeEndsAlthoughARequestIsRetriedForEver(Stack stack) {
        String topic = stack.createTopic("rows", 1);
        KafkaProducer<byte[], byte[]> producer = inTransaction(stack, topic, 2_000);
        try (var consumer =
                KafkaClients.consumer(Map.of("bootstrap.servers", stack.bootstrapServers(), "group.id", topic))) {
            var offsets = Map.of(new TopicPartition(topic, 1), new OffsetAndMetadata(1));
            assertThatThrownBy(() -> producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata()))
                    .as("for a partition that does not exist")
                    .isInstanceOf(TimeoutException.class);

            assertThat(CompletableFuture.runAsync(producer::close)).succeedsWithin(Duration.ofSeconds(40));
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    /** Fails if a new version of Kafka lacks the private fields. */
    @Test
    void transactionSurvivesTheLossOfBothCachedCoordinators(Stack stack) throws Exception {
        String topic = stack.createTopic("rows", 1);
        TopicPartition partition = new TopicPartition(topic, 0);
        try (KafkaProducer<byte[], byte[]> producer = inTransaction(stack, topic, 60_000);
                var consumer = KafkaClients.consumer(
                        Map.of("bootstrap.servers", stack.bootstrapServers(), "group.id", topic))) {
            BrokerWatch watch = ((ByteProducer) producer).brokerWatch().orElseThrow();
            producer.send(record(topic, "first")).get();
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(1)), consumer.groupMetadata());
            producer.commitTransaction();
            producer.beginTransaction();
            producer.send(record(topic, "second")).get();

            assertThat(watch.dropFencedCoordinators(watch.cluster())).isZero();
            assertThat(watch.dropFencedCoordinators(Cluster.empty())).isEqualTo(2);
            assertThat(watch.dropFencedCoordinators(Cluster.empty())).isZero();
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(2)), consumer.groupMetadata());
            producer.commitTransaction();

            assertThat(stack.reader().awaitCount(2, Duration.ofMinutes(1), topic))
                    .map(each -> TopicReader.text(each.value()))
                    .containsExactly("first", "second");
            assertThat(consumer.committed(Set.of(partition)).values())
                    .map(OffsetAndMetadata::offset)
                    .containsExactly(2L);
        }
    }

    /** A broker that joins closes no connection, just like one that is fenced while it is frozen. */
    @Test
    @Tag("long")
    void idleProducerFollowsTheBrokersAndCreatesNoDeletedTopic() throws Exception {
        try (EmbeddedBroker first = EmbeddedBroker.builder()
                        .setting("auto.create.topics.enable", "true")
                        .start();
                Admin admin = KafkaClients.admin(Map.of("bootstrap.servers", first.bootstrapServers()));
                var producer = KafkaClients.producer(Map.of("bootstrap.servers", first.bootstrapServers()))) {
            BrokerWatch watch = ((ByteProducer) producer).brokerWatch().orElseThrow();
            producer.send(record("deleted", "first")).get();
            admin.deleteTopics(Set.of("deleted")).all().get();

            try (var _ = EmbeddedBroker.builder().joining(first).start()) {
                Awaitility.await()
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> watch.cluster().nodes().size() == 2);
                assertThat(admin.listTopics().names().get()).isEmpty();
            }
        }
    }

    private static KafkaProducer<byte[], byte[]> inTransaction(Stack stack, String topic, int maxBlockMillis) {
        KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(Map.of(
                ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, stack.bootstrapServers(),
                ProducerConfig.TRANSACTIONAL_ID_CONFIG, topic,
                ProducerConfig.MAX_BLOCK_MS_CONFIG, maxBlockMillis));
        // A broker that has just started may need longer than the shortest limit.
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .ignoreException(TimeoutException.class)
                .untilAsserted(producer::initTransactions);
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .ignoreException(TimeoutException.class)
                .until(() -> !producer.partitionsFor(topic).isEmpty());
        producer.beginTransaction();
        return producer;
    }

    private static ProducerRecord<byte[], byte[]> record(String topic, String value) {
        return new ProducerRecord<>(topic, Bytes.utf8(value).array());
    }
}
