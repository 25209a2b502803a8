package io.tailrace.system.setups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.StartRefused;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.CreateTopicPolicy;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a start which a cluster's policy refuses leaves nothing that blocks one with fewer partitions. */
@RealParts
@Tag("long")
@SuppressWarnings("NullAway.Init") // set in @BeforeAll
public class RefusedFirstStartTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static EmbeddedBroker broker;
    private static Admin admin;

    /** Limits the partitions of one retry topic, and the compacted partitions of all topics together. */
    public static final class Limits implements CreateTopicPolicy {
        private static final int RETRY_PARTITIONS = 4;
        private static final int COMPACTED_PARTITIONS = 12;

        /** A policy cannot tell a dry run, which no quota counts, so the first request for a topic stands for one. */
        private static final Set<String> TRIED = ConcurrentHashMap.newKeySet();

        private static final Map<String, Integer> COMPACTED = new ConcurrentHashMap<>();

        /** A policy learns of no deletion. */
        static void keepOnly(Set<String> existing) {
            TRIED.retainAll(existing);
            COMPACTED.keySet().retainAll(existing);
        }

        @Override
        public void validate(RequestMetadata request) {
            String topic = request.topic();
            if (topic.endsWith(".events.retry") && request.numPartitions() > RETRY_PARTITIONS) {
                throw new PolicyViolationException("too many partitions for one topic");
            }
            if ("compact".equals(request.configs().get("cleanup.policy"))
                    && !topic.startsWith("__")
                    && !TRIED.add(topic)) {
                int used = COMPACTED.values().stream().mapToInt(each -> each).sum();
                if (used + request.numPartitions() > COMPACTED_PARTITIONS) {
                    throw new PolicyViolationException("the quota of compacted partitions is used up");
                }
                COMPACTED.put(topic, request.numPartitions());
            }
        }

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void close() {}
    }

    @BeforeAll
    static void startBroker() {
        broker = EmbeddedBroker.builder()
                .setting("create.topic.policy.class.name", Limits.class.getName())
                .start();
        admin = Admin.create(Map.<String, Object>of("bootstrap.servers", broker.bootstrapServers()));
    }

    @AfterAll
    static void stopBroker() {
        admin.close();
        broker.close();
    }

    @Test
    void policyRefusesBeforeAnyTopicIsCreated(Stack stack) {
        try (TestPipeline pipeline = pipeline(stack, 5)) {
            assertThatThrownBy(() -> pipeline.start(PipelineStage.ROUTER))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("too many partitions for one topic");

            assertThat(topics(stack)).isEmpty();
        }
    }

    @Test
    void startsWithFewerPartitionsAfterAQuotaHasRefused(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = pipeline(stack, 3)) {
            pipeline.start(PipelineStage.EXECUTOR);
            assertThatThrownBy(() -> pipeline.start(PipelineStage.ROUTER))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("quota of compacted partitions")
                    .hasMessageContaining("lower topics.partitions");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(topics(stack))
                            .noneMatch(topic -> topic.matches(".*(dlq|changelog|audit-feed|raw\\.events)")));
            Limits.keepOnly(topics(stack));

            pipeline.stop(PipelineStage.ROUTER).configure(settings -> settings.with("topics.partitions", "1"));
            assertThatThrownBy(() -> pipeline.start(PipelineStage.ROUTER))
                    .hasMessageContaining("uses more partitions. Stop the executors");

            pipeline.stop(PipelineStage.ROUTER).stop(PipelineStage.EXECUTOR);
            pipeline.start(PipelineStage.EXECUTOR, PipelineStage.ROUTER, PipelineStage.ENGINE);
            List<String> keys = List.of("a", "b", "c", "d");
            for (String key : keys) {
                app.insertCommand(key, "{\"n\":1,\"fail\":1}");
                app.insertCommand(key, "{\"n\":2}");
            }
            await().atMost(TIMEOUT).until(() -> app.effects().size() >= 2 * keys.size());
            for (String key : keys) {
                assertThat(app.effectsOf(key)).containsExactly(1, 2);
            }
        }
    }

    private static TestPipeline pipeline(Stack stack, int partitions) {
        return TestPipeline.migrated(
                stack,
                settings -> settings.route("shop.*")
                        .subscription(BillingHandler.BILLING, "shop.order")
                        .with("kafka.bootstrap-servers", broker.bootstrapServers())
                        .with("topics.partitions", Integer.toString(partitions)));
    }

    private static Set<String> topics(Stack stack) {
        return AdminCalls.await(admin.listTopics().names()).stream()
                .filter(topic -> topic.startsWith(stack.namespace() + "."))
                .collect(Collectors.toSet());
    }
}
