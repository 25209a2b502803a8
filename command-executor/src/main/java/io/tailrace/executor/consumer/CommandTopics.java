package io.tailrace.executor.consumer;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.topic.TopicSnapshot;
import io.tailrace.kafka.topic.TopicView;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Prepares the topics of due commands for the consumer, and tells it when one was recreated. It then reads the new topic
 * from its first record. One thread only.
 */
public final class CommandTopics {

    private final TailraceConfig config;
    private final TopicView view;
    private final List<String> topics;
    private final DueCommandDecoder decoder;
    private final Map<String, String> topicIdHashes = new ConcurrentHashMap<>();

    /** @param view closed by the caller */
    public CommandTopics(TailraceConfig config, TopicView view) {
        this.config = config;
        this.view = view;
        this.topics = ExecutorConsumer.commandTopics(config);
        this.decoder = new DueCommandDecoder(config.topicNames(), config.ceSource(), 0);
    }

    /**
     * Ensures valid offsets, and returns the consumer's settings.
     *
     * @throws io.tailrace.contract.StartRefused if an offset is lost, or records were deleted unread
     */
    public ConsumerSpec prepare(Admin admin) {
        refresh(admin);
        if (!topicIdHashes.keySet().containsAll(topics)) {
            throw new UnknownTopicOrPartitionException("one of the topics " + topics + " is missing");
        }
        String group = ExecutorConsumer.commandGroup(config);
        new SubscriptionOffsets(
                        config,
                        group,
                        admin,
                        first -> AdminCalls.await(
                                admin.alterConsumerGroupOffsets(group, first).all()))
                .ensure(topics, OffsetSpec.earliest());
        return new ConsumerSpec(group, () -> topics, decoder, topicIdHashes, "", _ -> Long.MAX_VALUE);
    }

    /** Returns the pause before the next {@link #refresh}. */
    public Duration untilNextRefresh() {
        return view.untilNextLook();
    }

    /** Looks for recreated topics, and stores their loss. */
    public void refresh(Admin admin) {
        Map<String, String> found = new HashMap<>();
        TopicSnapshot snapshot = view.look(topics);
        for (String topic : topics) {
            snapshot.find(topic).ifPresent(each -> found.put(topic, SubscriptionOffsets.topicIdHash(each.topicId())));
        }
        if (topicIdHashes.entrySet().containsAll(found.entrySet())) {
            return;
        }
        new TopicLosses(config).observe(admin, topics).forEach((topic, generation) -> {
            // Before the hash, which lets the consumer read the new topic.
            if (topic.equals(config.topicNames().commands())) {
                decoder.setGeneration(generation.number());
            }
            topicIdHashes.put(topic, SubscriptionOffsets.topicIdHash(Uuid.fromString(generation.topicId())));
        });
    }
}
