package io.tailrace.router.topology;

import io.tailrace.kafka.offsets.RewoundOffsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a stream thread's consumer to its true offsets before it reads a partition, because Kafka may answer with
 * {@linkplain RewoundOffsets earlier ones}. For use by one stream thread.
 */
final class OffsetCorrector {

    private static final Logger LOG = LoggerFactory.getLogger(OffsetCorrector.class);

    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(2);

    private final Consumer<?, ?> consumer;
    private final OffsetLookups lookups;

    OffsetCorrector(Consumer<?, ?> consumer, OffsetLookups lookups) {
        this.consumer = consumer;
        this.lookups = lookups;
    }

    /**
     * Seeks partitions to their true offsets, and returns the answer with those offsets.
     *
     * @param answer a value is null if the group has no offset
     * @param waiting the partitions to seek, if the answer has them; none of their records may be in progress
     * @throws TimeoutException if the true offsets are not known yet
     */
    Map<TopicPartition, OffsetAndMetadata> correct(
            Map<TopicPartition, OffsetAndMetadata> answer, Set<TopicPartition> waiting) {
        Map<TopicPartition, OffsetAndMetadata> starts = new HashMap<>(answer);
        starts.values().removeIf(Objects::isNull);
        starts.keySet().retainAll(waiting);
        Map<TopicPartition, OffsetAndMetadata> rewound = lookups.await(Map.copyOf(starts));
        starts.putAll(rewound);
        // Also the others, because their positions come from an earlier answer that nothing has checked.
        starts.forEach(consumer::seek);
        if (!rewound.isEmpty()) {
            commit(rewound);
        }
        Map<TopicPartition, OffsetAndMetadata> corrected = new HashMap<>(answer);
        corrected.putAll(rewound);
        return corrected;
    }

    /** Without this commit, an idle partition would seem to have a backlog. */
    private void commit(Map<TopicPartition, OffsetAndMetadata> rewound) {
        try {
            consumer.commitSync(rewound, COMMIT_TIMEOUT);
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            LOG.debug("The corrected offsets are not committed; the task's next start corrects them again", e);
        }
    }
}
