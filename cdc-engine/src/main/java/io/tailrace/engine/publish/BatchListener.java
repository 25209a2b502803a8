package io.tailrace.engine.publish;

/**
 * A test hook that is called synchronously at each step of publishing a batch. Crash tests block in it to kill the
 * process at an exact step. Production uses {@link #NONE}.
 */
@FunctionalInterface
public interface BatchListener {

    BatchListener NONE = (_, _) -> {};

    /** The steps of publishing a batch, in order. A crash at each leaves a different state. */
    enum PublishStep {
        /** The first record of a transaction is about to be sent. Not reached if there are no records. */
        BEFORE_SEND,
        /** All records and the position are handed to the producer; the transaction is open. */
        BEFORE_COMMIT,
        /** The transaction is committed; neither the offset store nor Debezium knows of it. */
        AFTER_COMMIT,
        /** The offset store returns the new position, which is not yet confirmed to the slot. */
        BEFORE_FLUSH
    }

    /** @param records the number of raw records in the transaction so far; 0 if it only advances the position */
    void onStep(PublishStep step, int records);
}
