package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.kafka.topic.TopicView;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsContext;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@RealParts
class SharedKafkaTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration FOREVER = Duration.ofDays(1);
    private static final List<String> CREATED = new CopyOnWriteArrayList<>();
    private static final List<String> OPEN = new CopyOnWriteArrayList<>();

    /** Notes the kind of each client. */
    public static final class Counter implements MetricsReporter {

        private String kind = "";

        @Override
        public void contextChange(MetricsContext context) {
            kind = String.valueOf(context.contextLabels().get(MetricsContext.NAMESPACE));
            CREATED.add(kind);
            OPEN.add(kind);
        }

        @Override
        public void close() {
            OPEN.remove(kind);
        }

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void init(List<KafkaMetric> metrics) {}

        @Override
        public void metricChange(KafkaMetric metric) {}

        @Override
        public void metricRemoval(KafkaMetric metric) {}
    }

    @BeforeEach
    void reset() {
        CREATED.clear();
    }

    @Test
    void handlesShareOneClientUntilTheLastCloses(Stack stack) {
        KafkaConfig kafka = counted(stack);
        Shared<SharedKafka> part = SharedKafka.hold(kafka);
        Admin first = KafkaClients.admin(kafka);
        try (Admin second = KafkaClients.admin(ClientSettings.withPatience(ClientSettings.withoutMetrics(kafka)))) {
            first.close();
            first.close();
            part.close();

            assertThat(AdminCalls.await(second.describeCluster().nodes())).isNotEmpty();
            assertThatThrownBy(first::describeCluster).isInstanceOf(KafkaException.class);
            assertThat(CREATED).containsExactly("kafka.admin.client");
        }
        await().atMost(TIMEOUT).until(OPEN::isEmpty);
    }

    @Test
    void handleAppliesItsCallersTimeout() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            KafkaConfig kafka =
                    new KafkaConfig("localhost:" + silent.getLocalPort(), Map.of("default.api.timeout.ms", "86400000"));
            Shared<SharedKafka> part = SharedKafka.hold(kafka);
            try (part;
                    Admin admin = KafkaClients.admin(ClientSettings.withCallTimeout(kafka, Duration.ofMillis(100)))) {
                assertThat(admin.listTopics().names())
                        .failsWithin(TIMEOUT)
                        .withThrowableThat()
                        .withCauseInstanceOf(TimeoutException.class);
            }
        }
    }

    @Test
    void changedSecretFailsNoCall(Stack stack) {
        List<String> topic = List.of(stack.createTopic("asked", 1));
        // Any property will do as the secret, if some of its values create no client.
        AtomicReference<String> file = new AtomicReference<>("100");
        KafkaConfig kafka = new KafkaConfig(
                stack.bootstrapServers(),
                counted(stack).properties(),
                Map.of("retry.backoff.ms", Secret.of(file.get(), () -> Optional.of(file.get()))));
        Shared<SharedKafka> part = SharedKafka.hold(kafka);
        try (part;
                Admin admin = KafkaClients.admin(kafka)) {
            file.set("101");
            KafkaClients.admin(kafka).close();
            assertThat(CREATED).hasSize(2);

            file.set("half written");
            try (Admin next = KafkaClients.admin(kafka)) {
                assertThat(AdminCalls.listPartitions(next, topic)).isEqualTo(AdminCalls.listPartitions(admin, topic));
            }
        }
        await().atMost(TIMEOUT).until(OPEN::isEmpty);
    }

    /** The router would otherwise wait for that creation for good. */
    @Test
    void creationFailsItsResultIfNoClientCanBeCreated(Stack stack) {
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of("retry.backoff.ms", "no number"));
        TopicSpec spec = new TopicSpec("never", 1, 1, 1, TopicSpec.Cleanup.DELETE, 1, 1024, false, false);
        try (Admin admin = SharedKafka.separateAdmin(kafka)) {
            assertThat(new TopicProvisioner(admin, kafka.bootstrapServers(), true).createAsync(spec, TIMEOUT))
                    .isCompletedExceptionally();
        }
    }

    /** Deleted records stand in for a lost end, which a single broker cannot be made to have. */
    @Test
    void operationsTopicIsReadAnewIfItsLastRecordIsGone(Stack stack) {
        String name = stack.createTopic("operations", 1);
        OperationsTopic topic = new OperationsTopic(counted(stack), name);
        Shared<SharedKafka> part = SharedKafka.hold(topic.kafka());
        try (part;
                Admin admin = stack.admin()) {
            topic.write("schema/", Map.of("lost", "1"));
            assertThat(topic.read("schema/")).containsOnlyKeys("lost");
            AdminCalls.await(admin.deleteRecords(Map.of(new TopicPartition(name, 0), RecordsToDelete.beforeOffset(1)))
                    .all());
            topic.write("schema/", Map.of("new", "2"));

            assertThat(topic.read("schema/")).containsOnlyKeys("new");
        }
    }

    /** Kafka's client would ask the remembered leader until the timeout. */
    @Test
    void offsetsOfDeletedTopicFailAsMissing(Stack stack) {
        String topic = stack.createTopic("gone", 1);
        List<TopicPartition> partitions = List.of(new TopicPartition(topic, 0));
        KafkaConfig kafka = counted(stack);
        Shared<SharedKafka> part = SharedKafka.hold(kafka);
        try (part;
                Admin admin = KafkaClients.admin(ClientSettings.withCallTimeout(kafka, Duration.ofSeconds(20)))) {
            AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest());
            delete(stack, topic);

            assertThatThrownBy(() -> AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest()))
                    .isInstanceOf(UnknownTopicOrPartitionException.class);
        }
    }

    @Test
    void operationsTopicIsFollowedByOneReader(Stack stack) {
        String name = stack.createTopic("operations", 1);
        OperationsTopic own = new OperationsTopic(counted(stack), name);
        KafkaConfig elsewhere = new KafkaConfig(stack.bootstrapServers(), Map.of());
        OperationsTopic other = new OperationsTopic(elsewhere, name);
        Shared<SharedKafka> part = SharedKafka.hold(own.kafka());
        try (part) {
            for (int i = 0; i < 5; i++) {
                own.write("schema/", Map.of("own", "v" + i));
                assertThat(own.readRecent("schema/", FOREVER)).containsOnly(Map.entry("own", "v" + i));
            }
            other.write("", Map.of("schema/other", "x", "begun/b", "y", "log/1", "z"));
            assertThat(own.readRecent("schema/", FOREVER)).containsOnlyKeys("own");
            assertThat(own.read("schema/")).containsOnlyKeys("own", "other");
            try (Producer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(elsewhere))) {
                AdminCalls.await(producer.send(
                        new ProducerRecord<>(name, Bytes.utf8("schema/own").array(), null)));
            }
            assertThat(own.read("schema/")).containsOnlyKeys("other");
            assertThat(CREATED).containsExactlyInAnyOrder("kafka.admin.client", "kafka.consumer", "kafka.producer");
            assertThat(own.read(""))
                    .as("with a kind that is not kept")
                    .containsOnlyKeys("schema/other", "begun/b", "log/1");

            delete(stack, name);
            assertThatThrownBy(() -> own.read("schema/")).isInstanceOf(UnknownTopicOrPartitionException.class);
            stack.createTopic("operations", 1);
            for (int i = 0; i < 12; i++) {
                own.write("schema/", Map.of(i == 0 ? "first" : "last", "new"));
            }
            assertThat(own.read("schema/")).as("recreated with more records").containsOnlyKeys("first", "last");
        }
        await().atMost(TIMEOUT).until(OPEN::isEmpty);
    }

    @Test
    void operationsTopicRefusesKeyOfUnlistedKind(Stack stack) {
        OperationsTopic topic = new OperationsTopic(counted(stack), "unused");

        assertThatThrownBy(() -> topic.write("future/", Map.of("any", "1")))
                .hasMessage("OperationsKey must list the kind of the key future/any");
    }

    @Test
    void topicGetsShortSegmentsUnlessItHasItsOwn(Stack stack) {
        String old = stack.createTopic("old", 1);
        String managed = stack.createTopic("managed", 1);
        String tuned = stack.createTopic("tuned", 1, Map.of("segment.ms", "86400000"));
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, "", false).shortenSegments(managed);
            new TopicProvisioner(admin, "", true).shortenSegments(tuned);
            new TopicProvisioner(admin, "", true).shortenSegments(old);

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(AdminCalls.topicSetting(admin, old, "segment.ms"))
                            .contains(14_400_000L));
            assertThat(AdminCalls.topicSetting(admin, tuned, "segment.ms")).contains(86_400_000L);
            assertThat(AdminCalls.topicSetting(admin, managed, "segment.ms")).contains(604_800_000L);
        }
    }

    @Test
    void dueWatcherUsesAnotherWatchersAnswer(Stack stack) {
        String first = stack.createTopic("first", 1);
        String second = stack.createTopic("second", 1);
        KafkaConfig kafka = counted(stack);
        try (TopicView one = new TopicView(kafka, FOREVER);
                TopicView two = new TopicView(kafka, Duration.ofSeconds(2))) {
            assertThat(two.look(List.of(second, "absent", "il legal")).existing())
                    .containsOnlyKeys(second);
            TopicDescription before = two.look(List.of(second)).find(second).orElseThrow();
            await().atMost(TIMEOUT).until(() -> two.untilNextLook().isZero());

            assertThat(one.look(List.of(first)).existing()).containsOnlyKeys(first);
            TopicDescription shared =
                    one.look(List.of(first, second)).find(second).orElseThrow();
            assertThat(shared.authorizedOperations()).isNotEmpty().isEqualTo(before.authorizedOperations());
            assertThat(two.look(List.of(second)).find(second)).containsSame(shared);

            delete(stack, first);
            stack.createTopic("first", 2);
            assertThat(one.look(List.of(first)).find(first).orElseThrow().partitions())
                    .as("an early look asks anew")
                    .hasSize(2);
        }
    }

    private static KafkaConfig counted(Stack stack) {
        // The client id keeps these clients apart from those of other tests.
        return new KafkaConfig(
                stack.bootstrapServers(),
                Map.of("metric.reporters", Counter.class.getName(), "client.id", stack.namespace()));
    }

    private static void delete(Stack stack, String topic) {
        try (Admin admin = stack.admin()) {
            AdminCalls.await(admin.deleteTopics(List.of(topic)).all());
            await().atMost(TIMEOUT)
                    .until(() ->
                            AdminCalls.describeExisting(admin, List.of(topic)).isEmpty());
        }
    }
}
