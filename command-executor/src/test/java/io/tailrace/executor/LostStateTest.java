package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicKeeper;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.intake.Intake;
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
        try (Shop shop = Shop.open(stack)) {
            CommandExecutor first = shop.executor(Effects.handler("bill", command -> Result.failure("no")));
            UUID waiting = shop.due("bill", "o-1");
            shop.answersTo(waiting, 1);
            first.close();
            recreateCommandsTopic(shop);

            UUID before = waiting;
            // The second start finds the topic unchanged.
            for (int start = 0; start < 2; start++) {
                CommandExecutor executor = shop.executor(Effects.succeeding("ship"));
                UUID younger = shop.due("ship", "o-1");
                shop.awaitAllPassed();
                executor.close();

                assertThat(shop.row(younger)).containsEntry("status", "PENDING");
                assertThat(place(shop, younger)).isGreaterThan(place(shop, before));
                before = younger;
            }
        }
    }

    /** After a failover the row's revision is lower than that of both records. */
    @Test
    void duplicateRecordsOfOneRowAreBlockedByEarlierFailure(Stack stack) throws Exception {
        try (Shop shop = Shop.open(stack)) {
            UUID head = shop.insert("bill", "o-1");
            UUID twice = shop.insert("bill", "o-1");
            shop.redelivered(head, "bill", "o-1", 1, "1:1");
            shop.redelivered(twice, "bill", "o-1", 1, "1:2");
            shop.redelivered(twice, "bill", "o-1", 2, "1:2");

            shop.executor(Effects.handler("bill", command -> Result.failure("no")));

            assertThat(shop.answersTo(twice, 2).get(1))
                    .containsEntry("tailrace-kind", "behind")
                    .containsEntry("tailrace-turn", "3");
            assertThat(shop.row(head)).containsEntry("attempts", "1");
        }
    }

    private static long place(Shop shop, UUID id) throws Exception {
        return Long.parseLong(Objects.requireNonNull(shop.row(id).get("place")));
    }

    /** Also resets the group's offsets, as the startup error instructs an operator to do. */
    private static void recreateCommandsTopic(Shop shop) throws Exception {
        String topic = shop.config.topicNames().commands();
        String group = Intake.group(shop.config);
        try (Admin admin = shop.stack.admin()) {
            admin.deleteTopics(List.of(topic)).all().get();
            shop.awaitUntil(
                    () -> admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().keySet().stream()
                            .noneMatch(partition -> partition.topic().equals(topic)));
            new TopicKeeper(admin, shop.stack.bootstrapServers(), true)
                    .ensure(new TopicCatalog(shop.config.topicNames(), shop.config.topics()).executor(List.of()));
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
