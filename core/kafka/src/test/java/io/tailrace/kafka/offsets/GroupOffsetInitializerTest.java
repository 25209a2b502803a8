package io.tailrace.kafka.offsets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.BrokerTestConfigs;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests offset initialization at each crash point listed in {@link GroupOffsetInitializer}, and restores from checkpoints. */
@RealParts
class GroupOffsetInitializerTest {

    private Stack stack;
    private Admin admin;
    private KafkaConfig kafka;
    private String group;
    private String operations;
    private TopicPartition partition0;
    private TopicPartition partition1;

    @BeforeEach
    void createTrimmedTopic(Stack given) {
        stack = given;
        admin = stack.admin();
        kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        group = stack.namespace() + ".group";
        operations = stack.createTopic("operations", 1, Map.of("cleanup.policy", "compact"));
        String topic = stack.createTopic("due", 2);
        partition0 = new TopicPartition(topic, 0);
        partition1 = new TopicPartition(topic, 1);
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (int i = 0; i < 5; i++) {
                AdminCalls.await(producer.send(new ProducerRecord<>(topic, 0, null, new byte[1])));
            }
        }
        deleteRecordsBefore(2);
    }

    @AfterEach
    void close() {
        admin.close();
    }

    @Test
    void firstStartCommitsEarliestOffsets() {
        assertThat(ensure()).as("partitions with deleted records").containsExactly(partition0);
        assertThat(offsets()).containsOnly(Map.entry(partition0, 2L), Map.entry(partition1, 0L));
        assertThat(storedState()).isEqualTo("begun");
        commitOffset(partition0, 4);
        assertThat(ensure()).isEmpty();
        assertThat(offsets()).as("offsets after a restart").containsEntry(partition0, 4L);
    }

    @Test
    void recoversFromCrashBeforeInitialCommit() {
        writeState("beginning");
        ensure();
        assertThat(offsets()).containsOnly(Map.entry(partition0, 2L), Map.entry(partition1, 0L));
        assertThat(storedState()).isEqualTo("begun");
    }

    /** In the reverse order, a crash could leave partial offsets that look like lost ones. */
    @Test
    void storesStateBeforeCommittingInitialOffsets() {
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        try (KafkaConsumer<byte[], byte[]> otherMember = new KafkaConsumer<>(settings)) {
            otherMember.subscribe(List.of(operations));
            while (otherMember.assignment().isEmpty()) {
                otherMember.poll(Duration.ofMillis(100));
                assertThat(Thread.currentThread().isInterrupted()).isFalse();
            }
            assertThatThrownBy(this::ensure)
                    .as("admin commit for a group with members")
                    .isInstanceOf(UnknownMemberIdException.class);
            assertThat(storedState()).isEqualTo("beginning");
            assertThat(offsets()).isEmpty();
        }
        ensure();
        assertThat(offsets()).containsOnly(Map.entry(partition0, 2L), Map.entry(partition1, 0L));
        assertThat(storedState()).isEqualTo("begun");
    }

    @Test
    void recoversFromCrashDuringInitialCommit() {
        writeState("beginning");
        commitOffset(partition0, 2);
        deleteRecordsBefore(3);
        ensure();
        assertThat(offsets()).containsOnly(Map.entry(partition0, 3L), Map.entry(partition1, 0L));
    }

    @Test
    void refusesMissingOffsetAfterInitialization() {
        writeState("begun");
        commitOffset(partition0, 3);
        assertThatThrownBy(this::ensure)
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll(group, partition1.toString(), "holds 0 to 0", "--to-offset 0");
        assertThat(offsets()).containsOnlyKeys(partition0);
    }

    @Test
    void refusesOffsetOutOfRange() {
        ensure();
        deleteRecordsBefore(4);
        assertThatThrownBy(this::ensure)
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll(
                        group,
                        "is at offset 2 of " + partition0,
                        "holds 4 to 5",
                        "up to 2 records, 2 to 3, were deleted unread",
                        "--to-offset 4");
        commitOffset(partition0, 6);
        assertThatThrownBy(this::ensure).isInstanceOf(StartRefused.class).hasMessageContaining("is at offset 6");
    }

    /** A single deleted offset counts as a marker only if all records of the topic are transactional. */
    @Test
    void acceptsOffsetAtDeletedTransactionMarker() {
        ensure();
        deleteRecordsBefore(3);
        assertThatThrownBy(this::ensure)
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("up to 1 records, 2 to 2");
        GroupOffsetInitializer inTransactions =
                new GroupOffsetInitializer(admin, config(), group).withTransactional(true);
        assertThat(inTransactions.ensureOffsets(List.of(partition0.topic()))).isEmpty();
        deleteRecordsBefore(4);
        assertThatThrownBy(() -> inTransactions.ensureOffsets(List.of(partition0.topic())))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("up to 2 records, 2 to 3");
    }

    @Test
    void doesNotMistakeDeletedRecordForMarker() {
        ensure();
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put("transactional.id", group);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            producer.initTransactions();
            // Offset 5 is followed by its marker, offset 7 by a record as old as the retention.
            long expired = System.currentTimeMillis() - Duration.ofDays(7).toMillis();
            for (int records = 1; records <= 2; records++) {
                producer.beginTransaction();
                for (int n = 0; n < records; n++) {
                    AdminCalls.await(
                            producer.send(new ProducerRecord<>(partition0.topic(), 0, expired, null, new byte[1])));
                }
                producer.commitTransaction();
            }
        }
        GroupOffsetInitializer initializer = new GroupOffsetInitializer(admin, config(), group).withTransactional(true);
        for (long unread : List.of(5L, 7L)) {
            commitOffset(partition0, unread);
            deleteRecordsBefore(unread + 1);
            assertThatThrownBy(() -> initializer.ensureOffsets(List.of(partition0.topic())))
                    .hasMessageContaining("up to 1 records");
        }
    }

    @Test
    void doesNotMistakeUnfinishedRowForMarker() {
        String progress = new OffsetMetadata(false, 1, 4, List.of(1L)).encode(OffsetMetadata.MAX_CHARS);
        AdminCalls.await(admin.alterConsumerGroupOffsets(
                        group,
                        Map.of(partition0, new OffsetAndMetadata(1, progress), partition1, new OffsetAndMetadata(0)))
                .all());
        GroupOffsetInitializer initializer = new GroupOffsetInitializer(admin, config(), group).withTransactional(true);

        assertThatThrownBy(() -> initializer.ensureOffsets(List.of(partition0.topic())))
                .hasMessageContaining("up to 1 records, 1 to 1");
        assertThat(initializer.areDeletedMarkers(Map.of(partition0, 1L))).isFalse();
    }

    @Test
    void acceptsCompleteOffsetsWithoutStoredState() {
        commitOffset(partition0, 4);
        assertThatThrownBy(this::ensure).isInstanceOf(StartRefused.class).hasMessageContaining(partition1.toString());
        commitOffset(partition1, 0);
        ensure();
        assertThat(offsets()).containsEntry(partition0, 4L);
        assertThat(storedState()).isEqualTo("begun");
    }

    /** Two members start concurrently, and the late one overwrites the stored state while the other already consumes. */
    @Test
    void lateInitializerDoesNotRewindOffsets() {
        ensure();
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        try (KafkaConsumer<byte[], byte[]> member = new KafkaConsumer<>(settings)) {
            member.subscribe(List.of(partition0.topic()));
            while (member.poll(Duration.ofMillis(100)).isEmpty()) {
                assertThat(Thread.currentThread().isInterrupted()).isFalse();
            }
            member.commitSync(Map.of(partition0, new OffsetAndMetadata(5)));
            assertThatThrownBy(() -> commitOffset(partition0, 2))
                    .as("the broker protects a group that has members")
                    .isInstanceOf(UnknownMemberIdException.class);
            writeState("beginning");
            assertThatCode(this::ensure).doesNotThrowAnyException();
        }
        assertThat(offsets()).containsEntry(partition0, 5L);
        assertThat(storedState()).isEqualTo("begun");
    }

    @Test
    void restoresOlderCheckpointAndKeepsFinishedRows() {
        ensure();
        OffsetCheckpoint checkpoint = new OffsetCheckpoint(config(), group);
        commitOffset(partition0, 3);
        checkpoint.save(admin);
        ensure();
        assertThat(checkpoint.needsFinishedRows(admin, _ -> true)).isFalse();
        commitOffset(partition0, 4);
        AdminCalls.await(admin.deleteConsumerGroups(List.of(group)).all());
        assertThat(checkpoint.needsFinishedRows(admin, _ -> true)).isTrue();

        ensure();

        assertThat(offsets()).containsOnly(Map.entry(partition0, 3L), Map.entry(partition1, 0L));
        assertThat(checkpoint.needsFinishedRows(admin, _ -> true)).isTrue();
        commitOffset(partition0, 5);
        assertThat(checkpoint.needsFinishedRows(admin, _ -> true)).isFalse();
    }

    @Test
    void doesNotRestoreCheckpointIfFinishedRowsMayBePurged() {
        ensure();
        AdminCalls.await(admin.deleteConsumerGroups(List.of(group)).all());
        Duration minute = Duration.ofMinutes(1);

        new OffsetCheckpoint(config().with(new RetentionConfig(minute, minute, minute)), group).restore(admin);

        assertThat(offsets()).isEmpty();
    }

    @Test
    void doesNotRestoreRouterOffsetsWithoutJournal() {
        group = config().namespace().routerApplicationId();
        ensure();
        AdminCalls.await(admin.deleteConsumerGroups(List.of(group)).all());
        assertThatThrownBy(this::ensure)
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("--topic " + partition0.topic() + " --reset-offsets --to-earliest");
        commitOffset(partition0, 2);
        commitOffset(partition1, 0);
        assertThatCode(this::ensure).doesNotThrowAnyException();
    }

    private List<TopicPartition> ensure() {
        return new GroupOffsetInitializer(admin, config(), group).ensureOffsets(List.of(partition0.topic()));
    }

    private Map<TopicPartition, Long> offsets() {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        AdminCalls.await(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                .forEach((partition, offset) -> offsets.put(partition, offset.offset()));
        return offsets;
    }

    private void commitOffset(TopicPartition partition, long offset) {
        AdminCalls.await(admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
                .all());
    }

    private void deleteRecordsBefore(long offset) {
        AdminCalls.await(admin.deleteRecords(Map.of(partition0, RecordsToDelete.beforeOffset(offset)))
                .all());
    }

    private Bytes key() {
        return Bytes.utf8("begun/" + group + "/" + partition0.topic());
    }

    private void writeState(String state) {
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            AdminCalls.await(producer.send(
                    new ProducerRecord<>(operations, key().array(), state.getBytes(StandardCharsets.UTF_8))));
        }
    }

    private String storedState() {
        return new CompactedTopicReader(kafka, operations)
                .read(key(), Duration.ofSeconds(30))
                .map(live -> live.value().utf8())
                .orElse("nothing");
    }

    private TailraceConfig config() {
        return BrokerTestConfigs.of(stack.namespace(), kafka, 2);
    }
}
