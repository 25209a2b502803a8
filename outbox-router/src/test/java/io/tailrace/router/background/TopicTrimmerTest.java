package io.tailrace.router.background;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.router.background.TopicTrimmer.ReaderGroups;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Tests that trimming deletes only old records that all consumer groups have read. */
@RealParts
class TopicTrimmerTest {

    @Test
    void trimOffsetIsBoundedByAllReadersAndRecordAge() {
        assertThat(TopicTrimmer.trimOffset(List.of(), -1))
                .as("no known readers")
                .isZero();
        assertThat(TopicTrimmer.trimOffset(List.of(OptionalLong.of(7), OptionalLong.empty()), -1))
                .isZero();
        assertThat(TopicTrimmer.trimOffset(List.of(OptionalLong.of(7), OptionalLong.of(5)), -1))
                .isEqualTo(5);
        assertThat(TopicTrimmer.trimOffset(List.of(OptionalLong.of(7)), 3))
                .as("offset 3 is too recent")
                .isEqualTo(3);
    }

    @Test
    void trimsUpToSlowestGroup(Stack stack) throws Exception {
        String topic = stack.namespace() + ".trimmed";
        TopicPartition partition = new TopicPartition(topic, 0);
        String prefix = stack.namespace() + ".executor.commands.";
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", stack.bootstrapServers()))) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
            write(stack, topic, 10);
            commit(admin, prefix + "shop", partition, 8);
            Map<String, ReaderGroups> topics = Map.of(topic, new ReaderGroups(Set.of(prefix + "shop"), Set.of(prefix)));

            new TopicTrimmer(admin, topics, _ -> Set.of(), Duration.ofDays(1), Clock.systemUTC()).trim();
            assertThat(logStartOffset(admin, partition))
                    .as("all records are too recent")
                    .isZero();

            Clock tomorrow = Clock.offset(Clock.systemUTC(), Duration.ofDays(2));
            Map<String, ReaderGroups> other =
                    Map.of(topic, new ReaderGroups(Set.of("another", prefix + "shop"), Set.of()));
            new TopicTrimmer(admin, other, _ -> Set.of(), Duration.ofDays(1), tomorrow).trim();
            assertThat(logStartOffset(admin, partition))
                    .as("one group has no offsets")
                    .isZero();

            commit(admin, prefix + "books", partition, 4);
            new TopicTrimmer(admin, topics, _ -> Set.of(), Duration.ofDays(1), tomorrow).trim();
            assertThat(logStartOffset(admin, partition))
                    .as("offset of another process's group")
                    .isEqualTo(4);

            // Simulate offset expiry: the cluster no longer lists the group.
            admin.deleteConsumerGroups(List.of(prefix + "books")).all().get();
            String operations = stack.createTopic("operations", 1, Map.of("cleanup.policy", "compact"));
            KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
            new OperationsTopic(kafka, operations).write("begun/" + prefix + "books/", Map.of(topic, "begun"));
            new TopicTrimmer(
                            admin,
                            topics,
                            each -> GroupOffsetInitializer.groupsReading(each, kafka, operations),
                            Duration.ofDays(1),
                            tomorrow)
                    .trim();
            assertThat(logStartOffset(admin, partition))
                    .as("the expired group prevents trimming")
                    .isEqualTo(4);
        }
    }

    /** The router's own settings have no secrets, and the request is of a source that other processes serve. */
    @Test
    void keepsScrubRequestsUntilTheirGroupHasReadThem(Stack stack) throws Exception {
        String namespace = stack.namespace();
        TailraceConfig config = RouterTestConfigs.of(
                namespace,
                stack.bootstrapServers(),
                1,
                new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of()),
                new RetryPolicy(Duration.ofSeconds(1), Duration.ofSeconds(1), 1),
                Path.of("nowhere"));
        String topic = stack.createTopic("commands.retry", 1);
        TopicPartition partition = new TopicPartition(topic, 0);
        try (Admin admin = stack.admin();
                KafkaProducer<byte[], byte[]> producer =
                        KafkaClients.producer(Map.of("bootstrap.servers", stack.bootstrapServers()))) {
            for (int offset = 0; offset < 8; offset++) {
                Headers done = Headers.builder()
                        .put(HeaderName.KIND, "done")
                        .put(HeaderName.CE_SOURCE, namespace + "/books")
                        .putIfPresent(HeaderName.SCRUB, offset == 2 || offset == 5 ? "true" : null)
                        .build();
                producer.send(new ProducerRecord<>(topic, 0, new byte[1], new byte[1], KafkaHeaders.toKafka(done)))
                        .get();
            }
            commit(admin, namespace + ".router", partition, 8);
            Map<String, ReaderGroups> topics = Map.of(
                    topic,
                    Objects.requireNonNull(TopicTrimmer.topicsToTrim(config).get(topic)));

            trimAfterDays(admin, topics, 2);
            assertThat(logStartOffset(admin, partition)).as("no scrub group").isEqualTo(2);

            commit(admin, namespace + ".scrub.books", partition, 3);
            trimAfterDays(admin, topics, 2);
            assertThat(logStartOffset(admin, partition)).isEqualTo(5);

            trimAfterDays(admin, topics, 31);
            assertThat(logStartOffset(admin, partition)).as("nothing erases").isEqualTo(8);
        }
    }

    private static void trimAfterDays(Admin admin, Map<String, ReaderGroups> topics, int days) {
        Clock later = Clock.offset(Clock.systemUTC(), Duration.ofDays(days));
        new TopicTrimmer(admin, topics, _ -> Set.of(), Duration.ofDays(1), later).trim();
    }

    private static void write(Stack stack, String topic, int records) {
        try (KafkaProducer<byte[], byte[]> producer =
                KafkaClients.producer(Map.of("bootstrap.servers", stack.bootstrapServers()))) {
            for (int i = 0; i < records; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, "x".getBytes(StandardCharsets.UTF_8)));
            }
        }
    }

    private static void commit(Admin admin, String group, TopicPartition partition, long offset) throws Exception {
        admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
                .all()
                .get();
    }

    private static long logStartOffset(Admin admin, TopicPartition partition) throws Exception {
        return admin.listOffsets(Map.of(partition, OffsetSpec.earliest()))
                .partitionResult(partition)
                .get()
                .offset();
    }
}
