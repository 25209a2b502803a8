package io.tailrace.operations.subscription;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

/** Tests the effect of {@code subscriptions forget} on tables and topics. */
@RealParts
class SubscriptionCleanerTest {

    /** Its executors may only be stopped, and would never get the waiting rows. */
    @Test
    void refusesSubscriptionThatIsStillConfigured(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        // Creates the topics, so that nothing but the refusal stands in the way.
        var _ = new DeadLetterFixture(tables.config);
        tables.insertInbox("billing", 1, "k", 1, "NULL", 1);
        TailraceConfig config = tables.config.subscribing(List.of(new SubscriptionConfig("billing", List.of("a.*"))));
        OperatorRequest request = new OperatorRequest("real", "operator", false);

        assertThatThrownBy(() -> new SubscriptionCleaner(config, "billing").forget(request))
                .hasMessageContaining("subscription billing is configured");

        assertThat(tables.inboxColumn(1, "status")).isEqualTo("PENDING");
    }

    @Test
    void deletesStateAndNotifiesEveryRouterTask(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        TailraceConfig config = tables.config;
        String dlq = stack.createTopic("billing.dlq", 1);
        new DeadLetterFixture(config).add("billing", TableFixture.id(2), "k", "inline", "{}");
        tables.insertInbox("billing", 1, "k", 1, "NULL", 1);
        tables.insertDeadInbox("billing", 2, "1 hour");
        tables.insertInbox("mail", 3, "k", 1, "NULL", 1);
        stack.execute("SELECT tailrace.pause_events('billing'), tailrace.pause_events('mail')");
        stack.execute("""
                SELECT tailrace.confirm_limit(s, 'bank', '{*}', 'rate 1/s', 1), tailrace.park_flow(s, 'limit bank paid', 'bank', NULL)
                FROM unnest('{billing,mail}'::text[]) s""");
        SubscriptionCleaner billing = new SubscriptionCleaner(config, "billing");
        stack.execute("UPDATE tailrace.delivery SET event_name = 'sales.sold'");
        OperatorRequest dry = new OperatorRequest("dry", "operator", true);
        OperatorRequest real = new OperatorRequest("real", "operator", false);

        assertThatThrownBy(() -> new SubscriptionCleaner(config, "commands")).hasMessageContaining("not a valid");
        Map<String, Object> settings = ClientSettings.consumer(config.kafka());
        settings.put("group.id", config.namespace().executorGroup("billing", "elsewhere"));
        settings.put("auto.offset.reset", "earliest");
        try (KafkaConsumer<byte[], byte[]> executor = new KafkaConsumer<>(settings)) {
            executor.subscribe(List.of(dlq));
            assertThat(executor.poll(Duration.ofMinutes(2))).isNotEmpty();
            assertThatThrownBy(() -> billing.forget(real)).hasMessageContaining("still runs");
        }

        SubscriptionCleaner.RemainingState found =
                new SubscriptionCleaner.RemainingState(2, Map.of("sales.sold", 2L), 1, 1, List.of(dlq));
        assertThat(billing.forget(dry)).isEqualTo(found);
        assertThat(billing.forget(real)).isEqualTo(found);
        assertThat(billing.forget(dry))
                .isEqualTo(new SubscriptionCleaner.RemainingState(0, Map.of(), 0, 0, List.of(dlq)));
        assertThat(new SubscriptionCleaner(config, "mail").forget(dry))
                .isEqualTo(new SubscriptionCleaner.RemainingState(1, Map.of("sales.sold", 1L), 1, 0, List.of()));
        try (Connection connection = stack.connect()) {
            assertThat(Sql.list(connection, "SELECT subscription FROM tailrace.list_limits()", row -> row.getString(1)))
                    .containsExactly("mail");
        }
        assertThat(stack.reader().read(config.topicNames().retry("events")))
                .filteredOn(record -> !TopicReader.headers(record).containsValue("waiting"))
                .allSatisfy(request -> assertThat(TopicReader.headers(request))
                        .isEqualTo(Map.of(
                                "tailrace-kind",
                                "control",
                                "tailrace-control",
                                "forget",
                                "tailrace-subscription",
                                "billing")))
                .extracting(ConsumerRecord::partition)
                .containsExactlyInAnyOrder(0, 1, 2, 3);
    }

    @Test
    void refusesWhenAclHidesTopic(Stack stack) throws Exception {
        TailraceConfig config = TableFixture.on(stack).config;
        stack.createTopic("events.retry", 1);
        String dlq = stack.createTopic("billing.dlq", 1);
        try (Admin admin = stack.admin()) {
            admin.createAcls(List.of(new AclBinding(
                            new ResourcePattern(ResourceType.TOPIC, dlq, PatternType.LITERAL),
                            new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.DENY))))
                    .all()
                    .get();
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> !admin.listTopics().names().get().contains(dlq));
        }

        assertThatThrownBy(() ->
                        new SubscriptionCleaner(config, "billing").forget(new OperatorRequest("dry", "operator", true)))
                .hasMessageContaining("--operation Describe --topic " + dlq);
    }
}
