package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.executor.consumer.ExecutorConsumer;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Tests that keys stay in order and make progress after a topic is recreated or a failover loses commits. */
@RealParts
class LostStateTest {

    @Test
    void commandsOfARecreatedTopicWaitBehindOlderOnes(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CommandExecutor first = shop.executor(EffectHandlers.handler("bill", _ -> Result.failure("no")));
            UUID waiting = shop.sendDue("bill", "o-1");
            shop.repliesTo(waiting, 1);
            first.close();
            recreateCommandsTopic(shop);

            UUID before = waiting;
            // The second start finds the topic unchanged.
            for (int start = 0; start < 2; start++) {
                CommandExecutor executor = shop.executor(EffectHandlers.succeeding("ship"));
                UUID newer = shop.sendDue("ship", "o-1");
                shop.awaitAllCommitted();
                executor.close();

                assertThat(shop.row(newer)).containsEntry("status", "PENDING");
                assertThat(place(shop, newer)).isGreaterThan(place(shop, before));
                before = newer;
            }
        }
    }

    /** After a failover the row's revision is lower than that of both records. */
    @Test
    void duplicateRecordsOfOneRowAreBlockedByEarlierFailure(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            UUID head = shop.insert("bill", "o-1");
            UUID twice = shop.insert("bill", "o-1");
            shop.redeliver(head, "bill", "o-1", 1, "1:1");
            shop.redeliver(twice, "bill", "o-1", 1, "1:2");
            shop.redeliver(twice, "bill", "o-1", 2, "1:2");

            shop.executor(EffectHandlers.handler("bill", _ -> Result.failure("no")));

            assertThat(shop.repliesTo(twice, 2).get(1))
                    .containsEntry("tailrace-kind", "behind")
                    .containsEntry("tailrace-turn", "3");
            assertThat(shop.row(head)).containsEntry("attempts", "1");
        }
    }

    private static long place(ExecutorFixture shop, UUID id) throws Exception {
        return Long.parseLong(Objects.requireNonNull(shop.row(id).get("place")));
    }

    /** Also resets the group's offsets, as the startup error instructs an operator to do. */
    private static void recreateCommandsTopic(ExecutorFixture shop) throws Exception {
        String topic = shop.config.topicNames().commands();
        String group = ExecutorConsumer.commandGroup(shop.config);
        try (Admin admin = shop.stack.admin()) {
            admin.deleteTopics(List.of(topic)).all().get();
            shop.awaitUntil(
                    () -> admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().keySet().stream()
                            .noneMatch(partition -> partition.topic().equals(topic)));
            new TopicProvisioner(admin, shop.stack.bootstrapServers(), true)
                    .ensure(new TopicCatalog(shop.config.topicNames(), shop.config.topics()).executorTopics(List.of()));
            OffsetAndMetadata first = new OffsetAndMetadata(0);
            shop.awaitUntil(() -> {
                admin.alterConsumerGroupOffsets(
                                group, Map.of(new TopicPartition(topic, 0), first, new TopicPartition(topic, 1), first))
                        .all()
                        .get();
                return true;
            });
        }
    }
}
