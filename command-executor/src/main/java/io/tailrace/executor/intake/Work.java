package io.tailrace.executor.intake;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Processes the rows at the front of a key's queue. Workers call it concurrently for different queues. */
public interface Work {

    /**
     * Processes the head, and optionally rows after it. An exception indicates a bug; the head is then retried after a
     * delay.
     */
    Outcome run(Turn turn);

    /**
     * Cleans up tasks with an attachment that are dropped on revocation or shutdown. No worker has them during the
     * call.
     */
    default void forgotten(List<Task> tasks) {}

    /** A worker's exclusive view of one key's queue, valid until {@link Work#run} returns. */
    interface Turn {

        Task head();

        /** Returns the tasks after the head, in order; empty for an unkeyed row. */
        List<Task> behind(int most);

        /** Whether another row may start. False after revocation, during a database outage and on shutdown. */
        boolean goesOn();
    }

    /**
     * Tells the pool how to continue with a queue.
     *
     * @param finished tasks to remove; their offsets are settled separately by {@link Task#pass}
     * @param again delay before the queue runs again; empty for none
     */
    record Outcome(List<Task> finished, Optional<Duration> again) {

        public static Outcome finished(List<Task> tasks) {
            return new Outcome(tasks, Optional.empty());
        }

        public static Outcome again(Duration after) {
            return new Outcome(List.of(), Optional.of(after));
        }
    }
}
