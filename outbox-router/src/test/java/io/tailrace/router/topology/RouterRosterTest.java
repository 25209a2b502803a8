package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.streams.processor.assignment.ProcessId;
import org.apache.kafka.streams.processor.internals.assignment.StreamsAssignmentProtocolVersions;
import org.apache.kafka.streams.processor.internals.assignment.SubscriptionInfo;
import org.junit.jupiter.api.Test;

@RealParts
class RouterRosterTest {

    private final UUID live = UUID.randomUUID();

    @Test
    void abortsOnlyTransactionsOfThreadsThatLeft(Stack stack) {
        String group = stack.namespace() + ".router";
        String topic = stack.createTopic("any", 1);
        try (Admin admin = stack.admin();
                var deadRouter = writing(stack, topic, group + "-" + UUID.randomUUID() + "-1");
                var deadThread = writing(stack, topic, group + "-" + live + "-1");
                var member = writing(stack, topic, group + "-" + live + "-2");
                var foreign = writing(stack, topic, group + "-x.router-" + UUID.randomUUID() + "-1")) {
            RouterRoster roster = new RouterRoster(List.of(member(live, 2)));

            // Repeated, because a busy broker may miss the roster's deadline.
            await().atMost(Duration.ofSeconds(60)).until(() -> {
                roster.abortTransactionsOfOthers(admin, group);
                return admin.listTransactions().all().get().stream()
                                .filter(each -> each.transactionalId().startsWith(group))
                                .filter(each -> each.state() == TransactionState.ONGOING)
                                .count()
                        <= 2;
            });

            member.commitTransaction();
            foreign.commitTransaction();
            assertThatThrownBy(deadRouter::commitTransaction).isInstanceOf(KafkaException.class);
            assertThatThrownBy(deadThread::commitTransaction).isInstanceOf(KafkaException.class);
        }
    }

    /** Once a resource has an ACL, the test broker refuses every operation that is not listed. */
    @Test
    void documentedRightOnTransactionalIdsSuffices(Stack stack) throws Exception {
        String group = stack.namespace() + ".router";
        String dead = group + "-" + UUID.randomUUID() + "-1";
        AclBinding write = new AclBinding(
                new ResourcePattern(ResourceType.TRANSACTIONAL_ID, group + "-", PatternType.PREFIXED),
                new AccessControlEntry("User:*", "*", AclOperation.WRITE, AclPermissionType.ALLOW));
        try (Admin admin = stack.admin();
                var deadRouter = writing(stack, stack.createTopic("any", 1), dead)) {
            admin.createAcls(List.of(write)).all().get();
            await().atMost(Duration.ofSeconds(60))
                    .until(() ->
                            !admin.describeAcls(write.toFilter()).values().get().isEmpty());

            await().atMost(Duration.ofSeconds(60)).until(() -> {
                new RouterRoster(List.of(member(live, 1))).abortTransactionsOfOthers(admin, group);
                return admin.describeTransactions(List.of(dead))
                                .description(dead)
                                .get()
                                .state()
                        != TransactionState.ONGOING;
            });

            assertThatThrownBy(deadRouter::commitTransaction).isInstanceOf(KafkaException.class);
        }
    }

    @Test
    void threadsOfOneProcessAreASingleRouter() {
        assertThat(new RouterRoster(List.of(member(live, 1), member(live, 2))).hasSingleRouter())
                .isTrue();
        assertThat(new RouterRoster(List.of(member(live, 1), member(UUID.randomUUID(), 1))).hasSingleRouter())
                .isFalse();
    }

    private static Subscription member(UUID process, int thread) {
        int version = StreamsAssignmentProtocolVersions.LATEST_SUPPORTED_VERSION;
        SubscriptionInfo info =
                new SubscriptionInfo(version, version, new ProcessId(process), null, Map.of(), (byte) 0, 0, Map.of());
        Subscription subscription = new Subscription(List.of(), info.encode());
        subscription.setGroupInstanceId(Optional.of("shop.router.host-7-" + thread));
        return subscription;
    }

    /** Returns a producer whose transaction is open, and does not time out during the test. */
    private static KafkaProducer<byte[], byte[]> writing(Stack stack, String topic, String transactionalId) {
        Map<String, Object> settings = ClientSettings.producer(new KafkaConfig(stack.bootstrapServers(), Map.of()));
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactionalId);
        settings.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, 600_000);
        KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(settings);
        producer.initTransactions();
        producer.beginTransaction();
        var _ = producer.send(new ProducerRecord<>(topic, new byte[0]));
        producer.flush();
        return producer;
    }
}
