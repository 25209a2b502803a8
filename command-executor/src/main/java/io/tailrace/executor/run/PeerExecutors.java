package io.tailrace.executor.run;

import io.tailrace.executor.consumer.DueRecord;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The other executors of a source, which may have a handler that this one lacks. Thread-safe. */
public interface PeerExecutors {

    /** For rows that are never forwarded. */
    PeerExecutors NONE = record -> Optional.empty();

    /** Where to forward a record; empty when every running set of handlers has seen it. */
    Optional<Target> nextTarget(DueRecord record);

    /**
     * The next executor to try.
     *
     * @param partition one that it reads; null while none is known, as in a rebalance
     * @param forwardedBy value of the header {@code tailrace-forwarded-by}
     */
    record Target(@Nullable TopicPartition partition, String forwardedBy) {}
}
