package io.tailrace.kafka.offsets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.BrokerTestConfigs;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests checkpoints that are stale, or whose journal lacks commits. */
@RealParts
@Tag("ci")
class OffsetCheckpointTest {

    private Stack stack;
    private Admin admin;
    private TailraceConfig config;
    private String group;
    private TopicPartition input;
    private OffsetJournal journal;

    @BeforeEach
    void createTopics(Stack given) {
        stack = given;
        admin = stack.admin();
        config = BrokerTestConfigs.of(stack.namespace(), new KafkaConfig(stack.bootstrapServers(), Map.of()), 1);
        group = stack.namespace() + ".group";
        journal = new OffsetJournal(config);
        stack.createTopic("operations", 1, Map.of("cleanup.policy", "compact"));
        input = new TopicPartition(stack.createTopic("input", 1), 0);
        send(input.topic());
    }

    @AfterEach
    void close() {
        admin.close();
    }

    @Test
    void doesNotRereadRecordsOfPurgedRows() {
        start();
        commit();
        assertThat(checkpoint().needsFinishedRows(admin, _ -> true)).isFalse();
        assertThat(expireAndRestart()).isOne();
    }

    @Test
    void allowsPurgeOnceUnreadRecordsAreDeleted() {
        start();
        expireAndRestart();
        assertThat(checkpoint().needsFinishedRows(admin, _ -> true)).isTrue();
        AdminCalls.await(admin.deleteRecords(Map.of(input, RecordsToDelete.beforeOffset(1)))
                .all());
        assertThat(checkpoint().needsFinishedRows(admin, _ -> true)).isFalse();
    }

    @Test
    void savesRemainingGroupsAfterFailure() {
        start();
        commit();
        OffsetCheckpoint failing =
                new OffsetCheckpoint(BrokerTestConfigs.of(stack.namespace() + "x", config.kafka(), 1), group);
        assertThatThrownBy(() -> CheckpointWriter.save(config, List.of(failing, checkpoint())))
                .hasMessageContaining("is missing");
        assertThat(expireAndRestart()).isOne();
    }

    /** Release 0.1.0 does not write the journal. */
    @Test
    void refusesRestoreIfOnlyOutputHasGrown() {
        String commands = stack.createTopic("commands", 1);
        startRouter();
        assertThat(expireAndRestart()).isZero();
        send(commands);
        assertThatThrownBy(this::expireAndRestart).hasMessageContaining("no checkpoint can restore");
    }

    @Test
    void startRecordsCommitsThatTheJournalLacks() {
        startRouter();
        commit();
        send(input.topic());
        // Release 0.1.0 commits without the journal.
        AdminCalls.await(admin.alterConsumerGroupOffsets(group, Map.of(input, new OffsetAndMetadata(2)))
                .all());
        startRouter();
        assertThat(expireAndRestart()).isEqualTo(2);
    }

    /** An admin client that asks for stable offsets leaves out those with a pending commit. */
    @Test
    void keepsPartitionWhoseCommitIsPendingDuringSave() {
        startRouter();
        commit();
        TopicPartition other = new TopicPartition(stack.createTopic("other", 1), 0);
        new GroupOffsetInitializer(admin, config, group).ensureOffsets(List.of(input.topic(), other.topic()));
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.putAll(Map.of("transactional.id", group, "transaction.timeout.ms", 5_000));
        Map<String, Object> member = ClientSettings.consumer(config.kafka());
        member.put("group.id", group);
        try (var producer = KafkaClients.producer(settings);
                var consumer = KafkaClients.consumer(member)) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(2)), consumer.groupMetadata());
            checkpoint().save(admin);
        }

        AdminCalls.await(admin.deleteConsumerGroups(List.of(group)).all());
        checkpoint().restore(admin);

        assertThat(AdminCalls.committedOffsets(admin, group))
                .containsOnlyKeys(input, other)
                .extractingByKey(input)
                .returns(1L, OffsetAndMetadata::offset);
    }

    @Test
    void restoresOffsetsThatWereResetBackwards() {
        startRouter();
        commit();
        await().atMost(Duration.ofMinutes(1))
                .until(() -> journal.lastStableOffset(admin).orElseThrow().offset() > 0);
        AdminCalls.await(admin.alterConsumerGroupOffsets(group, Map.of(input, new OffsetAndMetadata(0)))
                .all());
        startRouter();

        assertThat(expireAndRestart()).isZero();
        commit();
        assertThat(expireAndRestart()).isOne();
    }

    @Test
    void routerStartsOnlyWithAllRightsOnJournal() {
        for (AclOperation operation : List.of(AclOperation.ALL, AclOperation.READ, AclOperation.WRITE)) {
            AclBinding denied = deny(operation);
            assertThatThrownBy(this::startRouter, "%s denied", operation)
                    .isInstanceOf(TopicAuthorizationException.class);
            revoke(denied);
        }
        startRouter();
        commit();
        assertThat(expireAndRestart()).isOne();
    }

    private OffsetCheckpoint checkpoint() {
        return new OffsetCheckpoint(config, group);
    }

    private void startRouter() {
        group = config.namespace().routerApplicationId();
        journal.ensure(admin);
        start();
    }

    private void start() {
        new GroupOffsetInitializer(admin, config, group).ensureOffsets(List.of(input.topic()));
    }

    private long expireAndRestart() {
        AdminCalls.await(admin.deleteConsumerGroups(List.of(group)).all());
        start();
        return AdminCalls.committedOffsets(admin, group)
                .values()
                .iterator()
                .next()
                .offset();
    }

    private void send(String topic) {
        try (var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            AdminCalls.await(producer.send(new ProducerRecord<>(topic, new byte[1])));
        }
    }

    private void commit() {
        var offsets = Map.of(input, new OffsetAndMetadata(1));
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put("transactional.id", group);
        try (var producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            if (group.equals(config.namespace().routerApplicationId())) {
                journal.write(producer, offsets);
            }
            producer.commitTransaction();
        }
        AdminCalls.await(admin.alterConsumerGroupOffsets(group, offsets).all());
    }

    private AclBinding deny(AclOperation operation) {
        AclBinding denied = journalAcl(operation, AclPermissionType.DENY);
        AdminCalls.await(admin.createAcls(List.of(journalAcl(AclOperation.ALL, AclPermissionType.ALLOW), denied))
                .all());
        awaitAcls(denied, 1);
        return denied;
    }

    private void revoke(AclBinding acl) {
        AdminCalls.await(admin.deleteAcls(List.of(acl.toFilter())).all());
        awaitAcls(acl, 0);
    }

    private void awaitAcls(AclBinding acl, int count) {
        await().atMost(Duration.ofMinutes(1))
                .until(() -> admin.describeAcls(acl.toFilter()).values().get().size() == count);
    }

    private AclBinding journalAcl(AclOperation operation, AclPermissionType permission) {
        return new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, journal.partition().topic(), PatternType.LITERAL),
                new AccessControlEntry("User:*", "*", operation, permission));
    }
}
