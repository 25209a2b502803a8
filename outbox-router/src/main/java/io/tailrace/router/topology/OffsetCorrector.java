package io.tailrace.router.topology;

import io.tailrace.broker.offsets.RewoundOffsets;
import io.tailrace.contract.Daemons;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a stream thread's consumer to its true offsets before it reads a partition, because Kafka may answer with
 * {@linkplain RewoundOffsets earlier ones}. For use by one stream thread.
 */
final class OffsetCorrector {

    private static final Logger LOG = LoggerFactory.getLogger(OffsetCorrector.class);

    /** The thread's running tasks wait meanwhile. A lookup that takes longer continues, and the caller asks again. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    private final Consumer<?, ?> consumer;
    private final RouterOffsetInitializer offsets;

    /** The unfinished lookups, by the answer of Kafka that each checks. */
    private final Map<Map<TopicPartition, OffsetAndMetadata>, Future<Map<TopicPartition, OffsetAndMetadata>>> lookups =
            new HashMap<>();

    OffsetCorrector(Consumer<?, ?> consumer, RouterOffsetInitializer offsets) {
        this.consumer = consumer;
        this.offsets = offsets;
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
        Map<TopicPartition, OffsetAndMetadata> rewound = awaitLookup(Map.copyOf(starts));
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

    /** Another thread may commit for these partitions now, which outdates their lookups. */
    void onRemoved(Collection<TopicPartition> partitions) {
        lookups.keySet().removeIf(answer -> !Collections.disjoint(answer.keySet(), partitions));
    }

    private Map<TopicPartition, OffsetAndMetadata> awaitLookup(Map<TopicPartition, OffsetAndMetadata> answer) {
        Future<Map<TopicPartition, OffsetAndMetadata>> lookup = lookups.remove(answer);
        if (lookup == null) {
            onRemoved(answer.keySet());
            FutureTask<Map<TopicPartition, OffsetAndMetadata>> task = new FutureTask<>(() -> offsets.rewound(answer));
            Daemons.start("tailrace-router-offsets", task);
            lookup = task;
        }
        try {
            return lookup.get(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (java.util.concurrent.TimeoutException e) {
            lookups.put(answer, lookup);
            throw new TimeoutException("the router is still comparing its offsets with their backup", e);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } catch (ExecutionException e) {
            String message = "the router cannot compare its offsets with their backup";
            throw e.getCause() instanceof RetriableException
                    ? new TimeoutException(message, e.getCause())
                    : new KafkaException(message, e.getCause());
        }
    }

    /** Without this commit, an idle partition would seem to have a backlog. */
    private void commit(Map<TopicPartition, OffsetAndMetadata> rewound) {
        try {
            consumer.commitSync(rewound, CALL_TIMEOUT);
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            LOG.debug("The corrected offsets are not committed; the task's next start corrects them again", e);
        }
    }
}
