package io.tailrace.router.topology;

import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.store.UnusableStateException;
import org.apache.kafka.common.KafkaException;

/** Distinguishes Kafka and state store failures from failures caused by a single row. */
final class FailureClassifier {

    private FailureClassifier() {}

    /**
     * Whether the error is independent of the row. The task must then restart from its last commit instead of writing a
     * dead letter.
     */
    static boolean isSystemic(Throwable error) {

        return FailureKinds.causes(error)
                .anyMatch(cause -> cause instanceof KafkaException || cause instanceof UnusableStateException);
    }
}
