package io.tailrace.proof;

import io.tailrace.engine.publish.BatchWatcher.Step;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The step that the engine has reached when a fault is injected, as reported by the engine. */
public enum KillPoint {
    /** A batch is read, and its Kafka transaction has not started. */
    BEFORE_SEND(Step.BEFORE_SEND),
    /** The batch is sent, and the transaction is still open. */
    BETWEEN_SEND_AND_COMMIT(Step.BEFORE_COMMIT),
    /** The transaction is committed, and Debezium has not been notified. */
    AFTER_COMMIT(Step.AFTER_COMMIT),
    /** The position is passed to Debezium but not yet confirmed to the slot. */
    BEFORE_FLUSH(Step.BEFORE_FLUSH),
    /** The engine is searching the WAL for its resume position and has published nothing. */
    SEARCHING(null),
    /** Any moment while rows flow. */
    RANDOM(null);

    private final @Nullable Step step;

    KillPoint(@Nullable Step step) {

        this.step = step;
    }

    Optional<Step> step() {
        return Optional.ofNullable(step);
    }
}
