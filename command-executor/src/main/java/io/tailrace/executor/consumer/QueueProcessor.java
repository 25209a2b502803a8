package io.tailrace.executor.consumer;

import java.time.Duration;
import java.util.List;

/**
 * Processes the rows at the front of a key's queue; {@code RowWorker} implements it. Workers call it concurrently for
 * different queues.
 */
public interface QueueProcessor {

    /**
     * Processes the head, and optionally rows after it. An exception indicates a bug; the head is then retried after a
     * delay.
     */
    Outcome run(KeyQueue queue);

    /**
     * Cleans up tasks with an attachment that are dropped on revocation or shutdown. No worker has them during the
     * call.
     */
    default void onDropped(List<RowTask> tasks) {}

    /**
     * Tells the pool how to continue with a queue.
     *
     * @param finished tasks to remove; their offsets are settled separately by {@link RowTask#settle}
     * @param retryAfter delay before the queue runs again
     */
    record Outcome(List<RowTask> finished, Duration retryAfter) {

        public static Outcome finished(List<RowTask> tasks) {
            return new Outcome(tasks, Duration.ZERO);
        }

        public static Outcome retryAfter(Duration delay) {
            return new Outcome(List.of(), delay);
        }
    }
}
