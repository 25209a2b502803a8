package io.tailrace.kafka.client;

import io.tailrace.contract.Deadline;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Repeats a step while a broker denies a topic that is known to exist. Brokers learn of a new topic one by one, and
 * each call may reach another broker.
 */
public final class MetadataLag {

    /** The controller fences a broker after 9 s without a heartbeat. */
    private static final Duration MAX_LAG = Duration.ofSeconds(10);

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

    private MetadataLag() {}

    /**
     * Returns the result of the step.
     *
     * @param step must be repeatable, and use only topics that were just created or verified
     * @throws KafkaException any other failure, or the denial if it lasts
     */
    public static <T> T outlast(Supplier<T> step) {
        Deadline deadline = Deadline.after(MAX_LAG);
        while (true) {
            try {
                return step.get();
            } catch (KafkaException e) {
                if (!FailureKinds.hasCause(e, UnknownTopicOrPartitionException.class)
                        || deadline.isExpired()
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
            }
        }
    }
}
