package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.router.destination.DestinationRegistry;
import io.tailrace.router.topology.RareCommitStreams;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.streams.KafkaStreams;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class CommitIntervalTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Kafka Streams may commit once at its start. Each further row becomes visible only if the router asks. */
    @Test
    void routerWithoutBacklogCommitsSoonerThanKafkaStreamsWould(Stack stack, @TempDir Path state) {
        TailraceConfig config =
                TestRouters.config(stack.namespace(), stack.bootstrapServers(), state, TestRouters.RETRY, true);
        try (Admin admin = stack.admin();
                DestinationRegistry destinations = new DestinationRegistry(config)) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true)
                    .ensure(new TopicCatalog(config.topicNames(), config.topics()).routerTopics(List.of()));
            try (KafkaStreams streams = RareCommitStreams.start(config, admin, destinations);
                    RouterInputWriter raw =
                            RouterInputWriter.nonTransactional(stack.bootstrapServers(), stack.namespace())) {
                for (int rows = 1; rows <= 3; rows++) {
                    raw.command("c" + rows, "key", Instant.EPOCH);
                    assertThat(stack.reader()
                                    .awaitCount(
                                            rows, TIMEOUT, config.topicNames().commands()))
                            .hasSize(rows);
                }
                assertThat(streams.state()).isEqualTo(KafkaStreams.State.RUNNING);
                assertJournalHasCommittedOffsets(
                        stack, admin, config.namespace().routerApplicationId());
            }
        }
    }

    private static void assertJournalHasCommittedOffsets(Stack stack, Admin admin, String group) {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            Map<String, String> committed = new HashMap<>();
            AdminCalls.await(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                    .forEach((input, offset) -> {
                        if (offset.offset() > 0) {
                            committed.put(input.topic() + " " + input.partition(), Long.toString(offset.offset()));
                        }
                    });
            Map<String, String> journaled = new HashMap<>();
            stack.reader()
                    .read(group + "-offsets")
                    .forEach(entry -> journaled.put(
                            Bytes.of(entry.key()).utf8(),
                            Bytes.of(entry.value()).utf8()));
            assertThat(journaled).isNotEmpty().isEqualTo(committed);
        });
    }
}
