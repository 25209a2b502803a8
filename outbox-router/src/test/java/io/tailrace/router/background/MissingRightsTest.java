package io.tailrace.router.background;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@RealParts
class MissingRightsTest {

    @Test
    void logsEachUntrimmableTopicOnceAndTrimsOthers(Stack stack) throws Exception {
        List<String> topics =
                Stream.of("a", "b", "c").map(name -> stack.createTopic(name, 1)).toList();
        Map<String, TopicTrimmer.ReaderGroups> readers = new HashMap<>();
        try (Admin admin = stack.admin();
                var producer = KafkaClients.producer(ClientSettings.producer(kafka(stack)))) {
            for (String topic : topics) {
                producer.send(new ProducerRecord<>(topic, new byte[1])).get();
                admin.alterConsumerGroupOffsets(
                                stack.namespace(), Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)))
                        .all()
                        .get();
                readers.put(topic, new TopicTrimmer.ReaderGroups(Set.of(stack.namespace()), Set.of()));
            }
            deny(admin, topics.get(0), AclOperation.DELETE);
            deny(admin, topics.get(1), AclOperation.DELETE);
            TopicTrimmer trimmer = new TopicTrimmer(
                    admin, readers, _ -> Set.of(), Duration.ZERO, Clock.offset(Clock.systemUTC(), Duration.ofDays(1)));
            assertThat(logOfTwoRuns(TopicTrimmer.class, trimmer::trim))
                    .containsOnlyOnce("--operation Delete --topic " + topics.get(0))
                    .containsOnlyOnce("--operation Delete --topic " + topics.get(1));
            TopicPartition allowed = new TopicPartition(topics.get(2), 0);
            assertThat(admin.listOffsets(Map.of(allowed, OffsetSpec.earliest()))
                            .partitionResult(allowed)
                            .get()
                            .offset())
                    .isOne();
        }
    }

    @Test
    void logsHiddenDeadLetterTopicOnceAndIgnoresMissingTopic(Stack stack, @TempDir Path state) throws Exception {
        String topic = stack.createTopic("events.dlq", 1);
        try (Admin admin = stack.admin();
                CompactionGuard guard = guard(stack, state)) {
            deny(admin, topic, AclOperation.DESCRIBE);

            assertThat(logOfTwoRuns(CompactionGuard.class, guard::checkAllTopics))
                    .containsOnlyOnce("reading " + topic + " failed")
                    .contains("kafka-acls.sh")
                    .doesNotContain("commands.dlq failed");
        }
    }

    @Test
    void olderTopicsGetADeadlineOrTheCommandThatSetsIt(Stack stack, @TempDir Path state) throws Exception {
        String lag = "max.compaction.lag.ms";
        String letters = stack.createTopic("events.dlq", 1, Map.of("cleanup.policy", "compact"));
        String delayed = stack.createTopic("commands.dlq", 1, Map.of("min.compaction.lag.ms", "999000000"));
        String refused = stack.createTopic("router-lane-changelog", 1);
        String changelog = stack.createTopic("router-parked-changelog", 1);
        String tuned = stack.createTopic("router-due-changelog", 1, Map.of(lag, "888000000"));
        try (Admin admin = stack.admin();
                CompactionGuard guard = guard(stack, state)) {
            deny(admin, refused, AclOperation.ALTER_CONFIGS);

            assertThat(logOfTwoRuns(CompactionGuard.class, guard::checkAllTopics))
                    .containsOnlyOnce("without a deadline")
                    .contains("--entity-name " + refused + " --add-config max.compaction.lag.ms=691200000");
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(Stream.of(letters, delayed, changelog, tuned)
                                    .flatMap(topic -> AdminCalls.topicSetting(admin, topic, lag).stream()))
                            .containsExactly(691_200_000L, 999_000_000L, 691_200_000L, 888_000_000L));
            assertThat(stack.reader().read(letters))
                    .as("empty partitions get no tombstone")
                    .isEmpty();
        }
    }

    private static CompactionGuard guard(Stack stack, Path state) {
        RoutesConfig routes = new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of());
        TailraceConfig config =
                RouterTestConfigs.of(stack.namespace(), stack.bootstrapServers(), 1, routes, RetryPolicy.EVENTS, state);
        return new CompactionGuard(config, config::channels, Clock.systemUTC());
    }

    private static KafkaConfig kafka(Stack stack) {
        return new KafkaConfig(stack.bootstrapServers(), Map.of());
    }

    private static void deny(Admin admin, String topic, AclOperation operation) throws Exception {
        ResourcePattern resource = new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL);
        AclBinding denied =
                new AclBinding(resource, new AccessControlEntry("User:*", "*", operation, AclPermissionType.DENY));
        admin.createAcls(List.of(
                        new AclBinding(
                                resource,
                                new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW)),
                        denied))
                .all()
                .get();
        await().atMost(Duration.ofMinutes(1))
                .until(() ->
                        !admin.describeAcls(denied.toFilter()).values().get().isEmpty());
    }

    private static String logOfTwoRuns(Class<?> source, Runnable run) {
        Logger logger = (Logger) LoggerFactory.getLogger(source);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        try {
            run.run();
            run.run();
        } finally {
            logger.detachAppender(lines);
        }
        return lines.list.toString();
    }
}
