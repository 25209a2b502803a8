package io.tailrace.router.topology;

import java.lang.reflect.Field;
import java.util.Collection;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.internals.ProducerMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Makes a producer look up a recreated topic again before it commits offsets for it.
 *
 * <p>Since Kafka 4.4 such a commit names the topic by the id in the producer's cache. If that is outdated, the producer
 * repeats the same request until the commit times out. It has no API to refresh the cache, so a private field is read.
 * If a version lacks it, recreating a subscription's retry topic costs one thread replacement.
 */
public final class CachedTopicIds {

    private static final @Nullable Field METADATA = UncommittedReplies.field(KafkaProducer.class, "metadata");

    private CachedTopicIds() {}

    /** @param currentIds by topic; other topics are left alone */
    static void evictOutdated(
            KafkaProducer<?, ?> producer, Collection<TopicPartition> partitions, Map<String, String> currentIds) {
        for (TopicPartition partition : partitions) {
            String current = currentIds.get(partition.topic());
            if (current != null
                    && METADATA != null
                    && UncommittedReplies.read(METADATA, producer) instanceof ProducerMetadata metadata) {
                Uuid cached = metadata.topicIds().get(partition.topic());
                if (cached != null && !cached.toString().equals(current)) {
                    // At this time the topic has been idle for too long, and is dropped.
                    metadata.retainTopic(partition.topic(), false, Long.MAX_VALUE);
                }
            }
        }
    }

    /** Whether this version of Kafka has the expected field. */
    public static boolean isSupported() {
        return METADATA != null;
    }
}
