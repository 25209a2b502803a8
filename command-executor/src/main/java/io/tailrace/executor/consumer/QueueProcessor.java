package io.tailrace.executor.consumer;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Processes the rows at the front of a key's queue; {@code RowWorker} implements it. Workers call it concurrently for
 * different queues.
 */
public interface QueueProcessor {

    /**
     * Processes the head, and optionally rows after it. An exception indicates a bug; the head is then retried after a
     * delay.
     */
    Outcome run(QueueView queue);

    /**
     * Cleans up tasks with an attachment that are dropped on revocation or shutdown. No worker has them during the
     * call.
     */
    default void onDropped(List<RowTask> tasks) {}

    /** A worker's exclusive view of one key's queue, valid until {@link QueueProcessor#run} returns. */
    interface QueueView {

        RowTask head();

        /** Returns the tasks after the head, in order; empty for an unkeyed row. */
        List<RowTask> following(int limit);

        /**
         * Returns the leading eligible tasks of this queue, then of ready queues that no idle worker could take. The worker has
         * those queues too until it returns, and its outcome may finish their tasks.
         */
        List<RowTask> collect(int limit, Predicate<RowTask> eligible);

        /** Whether another row may start. False after revocation, during a database outage and on shutdown. */
        boolean canContinue();
    }

    /**
     * Tells the pool how to continue with a queue.
     *
     * @param finished tasks to remove; their offsets are settled separately by {@link RowTask#settle}
     * @param retryAfter delay before the queue runs again; empty for none
     */
    record Outcome(List<RowTask> finished, Optional<Duration> retryAfter) {

        public static Outcome finished(List<RowTask> tasks) {
            return new Outcome(tasks, Optional.empty());
        }

        public static Outcome retryAfter(Duration delay) {
            return new Outcome(List.of(), Optional.of(delay));
        }
    }
}
