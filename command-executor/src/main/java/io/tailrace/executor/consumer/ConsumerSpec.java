package io.tailrace.executor.consumer;

import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The consumer group, topics and record decoder that an {@link ExecutorConsumer} uses.
 *
 * <p>The topic list may change. Every partition of a topic must have a committed offset before the topic is listed.
 * Immutable, apart from the live views of topics and topic ids.
 *
 * @param topics called before every poll; while it is empty, the consumer stays out of the group
 * @param topicIdHashes the {@linkplain SubscriptionOffsets#topicIdHash id hash} of each topic
 * @param ends the offset up to which a partition may be read at present; 0 keeps it closed
 * @param owesOnlyRetained whether reading goes on if retention has deleted unread records of a partition
 */
public record ConsumerSpec(
        String group,
        Supplier<List<String>> topics,
        DueRecordDecoder decoder,
        Map<String, String> topicIdHashes,
        String clientIdSuffix,
        ToLongFunction<TopicPartition> ends,
        Predicate<TopicPartition> owesOnlyRetained) {

    /** Two clients of one process must not have the same name. */
    private static final AtomicInteger CLIENT_SEQUENCE = new AtomicInteger();

    /** For a consumer that owes every record. */
    public ConsumerSpec(
            String group,
            Supplier<List<String>> topics,
            DueRecordDecoder decoder,
            Map<String, String> topicIdHashes,
            String clientIdSuffix,
            ToLongFunction<TopicPartition> ends) {
        this(group, topics, decoder, topicIdHashes, clientIdSuffix, ends, _ -> false);
    }

    /** Returns settings whose consumer stays out of the group while the condition holds. */
    public ConsumerSpec standingBy(BooleanSupplier condition) {
        return new ConsumerSpec(
                group,
                () -> condition.getAsBoolean() ? List.of() : topics.get(),
                decoder,
                topicIdHashes,
                clientIdSuffix,
                ends,
                owesOnlyRetained);
    }

    /** Returns settings whose client id has this text before its suffix. */
    public ConsumerSpec announcing(String text) {
        return new ConsumerSpec(group, topics, decoder, topicIdHashes, text + clientIdSuffix, ends, owesOnlyRetained);
    }

    /** A configured {@code client.id} is only the start, because the group's members know each other by the suffix. */
    String newClientId(@Nullable Object configured) {
        return (configured == null ? "consumer-" + group : configured) + "-" + CLIENT_SEQUENCE.incrementAndGet()
                + clientIdSuffix;
    }
}
