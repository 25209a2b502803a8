package io.tailrace.router.topology;

import io.tailrace.broker.Failures;
import io.tailrace.broker.store.UnusableState;
import org.apache.kafka.common.KafkaException;

/** Distinguishes Kafka and state store failures from failures caused by a single row. */
final class Thrown {

    private Thrown() {}

    /**
     * Whether the error is independent of the row. The task must then restart from its last commit instead of writing a
     * dead letter.
     */
    static boolean isSystemic(Throwable error) {

        return Failures.causes(error)
                .anyMatch(cause -> cause instanceof KafkaException || cause instanceof UnusableState);
    }
}
