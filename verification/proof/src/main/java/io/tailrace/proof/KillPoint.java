package io.tailrace.proof;

import io.tailrace.engine.publish.BatchListener.PublishStep;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The step that the engine has reached when a fault is injected, as reported by the engine. */
public enum KillPoint {
    /** A batch is read, and its Kafka transaction has not started. */
    BEFORE_SEND(PublishStep.BEFORE_SEND),
    /** The batch is sent, and the transaction is still open. */
    BETWEEN_SEND_AND_COMMIT(PublishStep.BEFORE_COMMIT),
    /** The transaction is committed, and Debezium has not been notified. */
    AFTER_COMMIT(PublishStep.AFTER_COMMIT),
    /** The position is passed to Debezium but not yet confirmed to the slot. */
    BEFORE_FLUSH(PublishStep.BEFORE_FLUSH),
    /** The engine is searching the WAL for its resume position and has published nothing. */
    SEARCHING(null),
    /** Any moment while rows flow. */
    RANDOM(null);

    private final @Nullable PublishStep step;

    KillPoint(@Nullable PublishStep step) {

        this.step = step;
    }

    Optional<PublishStep> step() {
        return Optional.ofNullable(step);
    }
}
