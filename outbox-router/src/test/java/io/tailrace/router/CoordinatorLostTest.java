package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the router while the broker with the group and transaction coordinators is down and the broker with the data
 * stays up.
 */
@Tag("servers")
class CoordinatorLostTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final String NS = "coordinated";

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    @Test
    @Tag("long")
    void resumesAfterCoordinatorOutageWithoutUsingAttempts() throws Exception {
        List<CommitHistory.Row> rows = new ArrayList<>();
        try (EmbeddedBroker dataBroker = EmbeddedBroker.builder().start()) {
            String servers = dataBroker.bootstrapServers();
            // Topics created now are placed on the first broker.
            createDestination(servers);
            try (OutboxRouter router = TestRouters.router(NS, servers, state)) {
                router.start();
                awaitReady(router);
                write(servers, rows);
                awaitDelivered(servers, rows);
            }
            try (EmbeddedBroker coordinatorBroker =
                    EmbeddedBroker.builder().joining(dataBroker).start()) {
                moveCoordinators(servers);
                try (OutboxRouter router = TestRouters.router(NS, servers, state)) {
                    router.start();
                    awaitReady(router);
                    write(servers, rows);
                    awaitDelivered(servers, rows);

                    coordinatorBroker.stop();
                    write(servers, rows);
                    await().atMost(TIMEOUT)
                            .until(() ->
                                    router.health().detail().contains("the coordinator of group " + NS + ".router"));
                    assertThat(router.health().state()).isEqualTo(Health.State.WAITING);
                    await().pollDelay(TestRouters.RETRY.cap()).atMost(TIMEOUT).until(() -> true);
                    coordinatorBroker.start();

                    write(servers, rows);
                    awaitDelivered(servers, rows);
                    awaitReady(router);
                    TopicReader reader = TopicReader.on(servers);
                    assertThat(reader.read(NS + ".events.dlq", NS + ".events.retry"))
                            .isEmpty();
                }
            }
        }
    }

    private static void write(String servers, List<CommitHistory.Row> rows) {
        try (RouterInputWriter raw = RouterInputWriter.nonTransactional(servers, NS)) {
            for (int i = 0; i < 100; i++) {
                String id = "e" + rows.size();
                raw.event(id, "sales.order-placed", "k" + i % 10);
                rows.add(new CommitHistory.Row(id, "k" + i % 10));
            }
        }
    }

    private static void createDestination(String servers) throws Exception {
        try (Admin admin = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, servers))) {
            admin.createTopics(List.of(new NewTopic(NS + ".events.sales", 3, (short) 1)))
                    .all()
                    .get();
            await().atMost(TIMEOUT).until(() -> admin.listTopics().names().get().contains(NS + ".events.sales"));
        }
    }

    private static void awaitDelivered(String servers, List<CommitHistory.Row> rows) {
        String topic = NS + ".events.sales";
        TopicReader reader = TopicReader.on(servers);
        CommitHistory.of(rows)
                .compare(
                        reader.awaitCount(rows.size(), TIMEOUT, topic),
                        record -> String.valueOf(TopicReader.header(record, "ce_id")))
                .assertClean();
    }

    private static void moveCoordinators(String servers) throws Exception {
        List<String> topics = List.of("__consumer_offsets", "__transaction_state");
        try (Admin admin = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, servers))) {
            Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
            for (TopicPartition each : partitions(admin, topics, 0)) {
                moves.put(each, Optional.of(new NewPartitionReassignment(List.of(2))));
            }
            admin.alterPartitionReassignments(moves).all().get();
            await().atMost(TIMEOUT)
                    .until(() -> partitions(admin, topics, 2).size() == moves.size()
                            && admin.listPartitionReassignments()
                                    .reassignments()
                                    .get()
                                    .isEmpty());
        }
    }

    /** Returns the partitions that the given broker leads, or all partitions for leader 0. */
    private static List<TopicPartition> partitions(Admin admin, List<String> topics, int leader) throws Exception {
        List<TopicPartition> found = new ArrayList<>();
        admin.describeTopics(topics).allTopicNames().get().forEach((topic, description) -> {
            for (TopicPartitionInfo each : description.partitions()) {
                if (leader == 0 || (each.leader() != null && each.leader().id() == leader)) {
                    found.add(new TopicPartition(topic, each.partition()));
                }
            }
        });
        return found;
    }

    private static void awaitReady(OutboxRouter router) {
        await().atMost(TIMEOUT).until(() -> router.health().isReady());
    }
}
