package io.tailrace.router.topology;

import io.tailrace.broker.Failures;
import io.tailrace.broker.store.UnusableState;
import org.apache.kafka.common.KafkaException;

/** Tells failures of the surroundings, which are nobody's row, from a row's. */
final class Thrown {

    private Thrown() {}

    /** Whether no row is to blame: the task stops, and another begins where it began. */
    static boolean isSystemic(Throwable error) {

        return Failures.causes(error)
                .anyMatch(cause -> cause instanceof KafkaException || cause instanceof UnusableState);
    }
}
