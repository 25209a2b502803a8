package io.tailrace.engine;

import static io.tailrace.engine.EngineFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.publish.BatchListener.PublishStep;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.ClusterCheck;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.SQLException;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests brokers without the workaround for KAFKA-20734. The first one coordinates the transactions. The second one
 * holds one topic, and is stopped while a transaction ends.
 */
@RealParts
@Tag("long")
class DroppedMarkerTest {

    private static final String INSERT =
            "INSERT INTO tailrace.outbox (event_name, ordering_key) VALUES ('a.b', 'k') RETURNING id";

    private static EmbeddedBroker first;
    private static EmbeddedBroker second;
    private static KafkaConfig kafka;
    private static Admin admin;

    @BeforeAll
    static void startBrokers() {
        first = EmbeddedBroker.builder().withoutMarkerFix().start();
        kafka = new KafkaConfig(first.bootstrapServers(), Map.of());
        admin = KafkaClients.admin(kafka);
        // Places the coordinator on the first broker.
        try (KafkaProducer<byte[], byte[]> producer = producer("first")) {
            producer.initTransactions();
        }
        second = EmbeddedBroker.builder().withoutMarkerFix().joining(first).start();
    }

    @AfterAll
    static void stopBrokers() {
        admin.close();
        second.close();
        first.close();
    }

    @Test
    void onlyBrokersWithTheBugAreReported(Stack stack) {
        String warning = "can lose, double or block rows";
        assertThat(ClusterCheck.warnings(kafka)).anyMatch(each -> each.contains(warning));
        assertThat(ClusterCheck.warnings(new KafkaConfig(first.bootstrapServers(), Map.of(), Map.of(), false)))
                .noneMatch(each -> each.contains(warning));
        assertThat(ClusterCheck.warnings(new KafkaConfig(stack.bootstrapServers(), Map.of())))
                .isEmpty();
    }

    @Test
    void brokersStillLoseACommittedRecord() {
        try (KafkaProducer<byte[], byte[]> producer = producer("plain")) {
            commitWithoutLeader(producer, "plain");
            beginWith(producer, "plain", "aborted");
            producer.abortTransaction();
            beginWith(producer, "plain", "last");
            producer.commitTransaction();
        } finally {
            startSecond();
        }

        assertThat(TopicReader.on(first.bootstrapServers()).read("plain"))
                .as("If this Kafka is mended, remove TransactionMarkerFix and name the release in MarkerBugCheck")
                .map(record -> TopicReader.text(record.value()))
                .containsExactly("last");
    }

    /** Follows the runbook TailraceHangingTransaction. */
    @Test
    void anotherProducerCompletesACommittedTransaction() {
        try (KafkaProducer<byte[], byte[]> writer = producer("completed")) {
            commitWithoutLeader(writer, "completed");
        } finally {
            startSecond();
        }
        try (KafkaProducer<byte[], byte[]> own = producer("completed")) {
            own.initTransactions();
            beginWith(own, "completed", "one more");
            own.commitTransaction();
        }

        assertThat(TopicReader.on(first.bootstrapServers()).awaitCount(2, TIMEOUT, "completed"))
                .map(record -> TopicReader.text(record.value()))
                .containsExactly("committed without a leader", "one more");
    }

    @Test
    void rowsWhoseAbortMarkerWasDroppedAreCapturedOnce(Stack stack) throws SQLException {
        dropAbortMarker(stack);
    }

    private void dropAbortMarker(Stack stack) throws SQLException {
        TailraceConfig config = prepare(stack);
        try (Outage outage = new Outage(stack, config, config.topicNames().rawEvents(), PublishStep.BEFORE_COMMIT)) {
            outage.assertCapturedOnce();
        }
    }

    /** Clusters that were upgraded from Kafka 3 keep the older protocol until their features are raised. */
    @Test
    void rowsAreCapturedOnceUnderTheOlderTransactionProtocol(Stack stack) throws SQLException {
        setTransactionVersion(1, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
        try {
            dropAbortMarker(stack);
        } finally {
            setTransactionVersion(2, FeatureUpdate.UpgradeType.UPGRADE);
        }
    }

    @Test
    void rowsWhoseCommitMarkerWasDroppedAreNotAborted(Stack stack) throws SQLException {
        TailraceConfig config = prepare(stack);
        try (Outage outage = new Outage(stack, config, config.topicNames().rawEvents(), PublishStep.AFTER_COMMIT)) {
            outage.assertCapturedOnce();
        }
    }

    @Test
    void engineWaitsWhileItsPositionHangsAndResumesAfterTheRepair(Stack stack) throws SQLException {
        TailraceConfig config = prepare(stack);
        TopicPartition positions = new TopicPartition(config.topicNames().positions(), 0);
        try (Outage outage = new Outage(stack, config, positions.topic(), PublishStep.BEFORE_COMMIT)) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(outage.engine.health().detail())
                            .contains("hangs in [" + positions + " from offset", "docs/run/outages.md"));

            // As kafka-transactions.sh abort does.
            ProducerState open = openTransactions(positions.topic()).get(0);
            AdminCalls.await(admin.abortTransaction(new AbortTransactionSpec(
                            positions,
                            open.producerId(),
                            (short) open.producerEpoch(),
                            open.coordinatorEpoch().orElse(0)))
                    .all());
            outage.assertCapturedOnce();
        }
    }

    /** An engine whose run failed in the transaction of one row, which ended while a topic had no leader. */
    private static final class Outage implements AutoCloseable {

        final CdcEngine engine;
        private final Stack stack;
        private final String rawEvents;
        private final String row;
        private final CompletableFuture<Void> isLeaderless = new CompletableFuture<>();

        Outage(Stack stack, TailraceConfig config, String topic, PublishStep failingStep) throws SQLException {
            this.stack = stack;
            this.rawEvents = config.topicNames().rawEvents();
            String transactionalId = config.namespace().engineTransactionalId(config.slot());
            place(List.of(topic), 2);
            AtomicBoolean hasFailed = new AtomicBoolean();
            engine = new CdcEngine(config, new SimpleMeterRegistry(), Clock.systemUTC(), (step, rows) -> {
                if (rows > 0 && step == PublishStep.BEFORE_COMMIT) {
                    isLeaderless.join();
                }
                if (rows > 0 && step == failingStep && !hasFailed.getAndSet(true)) {
                    throw new IllegalStateException("the test fails this run");
                }
            });
            try {
                engine.start();
                row = EngineFixture.query(stack, INSERT);
                await().atMost(TIMEOUT)
                        .until(() -> !openTransactions(rawEvents).isEmpty()
                                && !openTransactions(topic).isEmpty());
                int epoch = transaction(transactionalId).producerEpoch();
                stopSecond(topic);
                isLeaderless.complete(null);
                if (!topic.equals(rawEvents)) {
                    // The next run reads its position before it fences, so only a timeout would end the transaction.
                    await().atMost(TIMEOUT).untilTrue(hasFailed);
                    try (KafkaProducer<byte[], byte[]> successor = producer(transactionalId)) {
                        successor.initTransactions();
                    }
                }
                // A successor has fenced this run, so the coordinator is done with the transaction.
                await().atMost(TIMEOUT).until(() -> {
                    TransactionDescription now = transaction(transactionalId);
                    return now.producerEpoch() > epoch
                            && List.of(TransactionState.EMPTY, TransactionState.ONGOING)
                                    .contains(now.state());
                });
                second.start();
            } catch (RuntimeException | SQLException e) {
                close();
                throw e;
            }
        }

        void assertCapturedOnce() throws SQLException {
            await().atMost(TIMEOUT).until(() -> engine.health().isReady());
            String last = EngineFixture.query(stack, INSERT);
            assertThat(TopicReader.on(first.bootstrapServers())
                            .await(
                                    "the last row",
                                    read -> read.stream()
                                            .anyMatch(record -> last.equals(EngineFixture.header(record, "ce_id"))),
                                    TIMEOUT,
                                    rawEvents))
                    .map(record -> EngineFixture.header(record, "ce_id"))
                    .containsExactly(row, last);
        }

        @Override
        public void close() {
            isLeaderless.complete(null);
            engine.close();
            startSecond();
        }
    }

    /** Migrates the database, and creates the engine's topics on the first broker. */
    private static TailraceConfig prepare(Stack stack) throws SQLException {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack).with(kafka);
        new EngineTopics(config).ensure(true);
        place(
                AdminCalls.await(admin.listTopics().names()).stream()
                        .filter(topic -> topic.startsWith(stack.namespace() + "."))
                        .toList(),
                1);
        return config;
    }

    private static void place(List<String> topics, int broker) {
        Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
        await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> {
            AdminCalls.listPartitions(admin, topics)
                    .forEach(each -> moves.put(each, Optional.of(new NewPartitionReassignment(List.of(broker)))));
            AdminCalls.await(admin.alterPartitionReassignments(moves).all());
            assertThat(AdminCalls.await(admin.listPartitionReassignments().reassignments()))
                    .isEmpty();
            topics.forEach(topic -> assertThat(leaders(topic)).containsOnly(broker));
        });
    }

    private static void stopSecond(String topic) {
        second.stop();
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(leaders(topic)).containsOnly(-1));
    }

    private static void startSecond() {
        if (!second.isRunning()) {
            second.start();
        }
    }

    private static List<Integer> leaders(String topic) {
        return AdminCalls.describeExisting(admin, List.of(topic)).values().stream()
                .flatMap(description -> description.partitions().stream())
                .map(partition ->
                        partition.leader() == null ? -1 : partition.leader().id())
                .toList();
    }

    private static List<ProducerState> openTransactions(String topic) {
        return AdminCalls.await(admin.describeProducers(AdminCalls.listPartitions(admin, List.of(topic)))
                        .all())
                .values()
                .stream()
                .flatMap(partition -> partition.activeProducers().stream())
                .filter(producer -> producer.currentTransactionStartOffset().isPresent())
                .toList();
    }

    private static TransactionDescription transaction(String id) {
        return AdminCalls.await(admin.describeTransactions(List.of(id)).description(id));
    }

    private static void setTransactionVersion(int level, FeatureUpdate.UpgradeType type) {
        AdminCalls.await(admin.updateFeatures(
                        Map.of("transaction.version", new FeatureUpdate((short) level, type)),
                        new UpdateFeaturesOptions())
                .all());
    }

    /** Kafka's own producer, which may go on after an abort. */
    private static KafkaProducer<byte[], byte[]> producer(String transactionalId) {
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactionalId);
        return new KafkaProducer<>(settings);
    }

    /** Creates the topic, and leaves a committed transaction hanging there. The producer's id is the topic's name. */
    private static void commitWithoutLeader(KafkaProducer<byte[], byte[]> producer, String topic) {
        AdminCalls.await(admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(2)))))
                .all());
        producer.initTransactions();
        beginWith(producer, topic, "committed without a leader");
        stopSecond(topic);
        producer.commitTransaction();
        await("the commit completes without a leader, as long as Kafka has the bug")
                .atMost(TIMEOUT)
                .until(() -> transaction(topic).state() == TransactionState.COMPLETE_COMMIT);
        second.start();
    }

    private static void beginWith(KafkaProducer<byte[], byte[]> producer, String topic, String value) {
        producer.beginTransaction();
        AdminCalls.await(
                producer.send(new ProducerRecord<>(topic, Bytes.utf8(value).array())));
    }
}
