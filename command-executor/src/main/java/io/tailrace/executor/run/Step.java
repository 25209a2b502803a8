package io.tailrace.executor.run;

import io.tailrace.executor.intake.Task;
import io.tailrace.executor.intake.Work;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.metric.ExecutorMetrics.StepBack;
import java.time.Duration;
import java.util.List;

/**
 * The result of processing one row: how its transaction ended, and which replies remain to be sent.
 *
 * @param outcome for the key's queue
 * @param answers sends replies and advances offsets; called once the commit is durable and the connection is returned
 */
record Step(Work.Outcome outcome, Runnable answers, Commit commit) {

    static final Duration MAX_BUSY_BACKOFF = Duration.ofMillis(250);

    static final Step LEASED = new Step(Work.Outcome.finished(List.of()), () -> {}, Commit.LEASE);

    /** How the transaction ended. */
    enum Commit {
        /** A completion that was flushed, with all earlier commits of the connection. */
        FLUSHED,
        /** A completion that may not be flushed yet. */
        ASYNC,
        /** The lease of an external handler was committed and flushed. */
        LEASE,
        /** A rollback, or a commit that may have flushed nothing. */
        OTHER
    }

    static Step finished(Task task, Runnable answers) {
        return finished(List.of(task), answers);
    }

    static Step finished(List<Task> tasks, Runnable answers) {
        return new Step(Work.Outcome.finished(tasks), answers, Commit.OTHER);
    }

    static Step again(Duration wait) {
        return new Step(Work.Outcome.again(wait), () -> {}, Commit.OTHER);
    }

    /** The row is claimed again after a wait that doubles each time. */
    static Step backOff(Task task, StepBack why, ExecutorMetrics metrics) {
        metrics.steppedBack(why);
        long factor = 1L << Math.min(task.countStepBack() - 1, 30);
        long millis = switch (why) {
            case CONFLICT -> Math.min(5 * factor, 50);
            case BUSY, FENCED -> Math.min(5 * factor, MAX_BUSY_BACKOFF.toMillis());
            // A commit becomes visible within milliseconds, unless it waits for a standby.
            case UNSEEN, EARLY -> Math.min(5 * factor, 1_000);
            // A row may break its connection on every run. It is then retried indefinitely and uses no attempt.
            case LOST, OUTAGE -> Math.min(20 * factor, 5_000);
        };
        return again(Duration.ofMillis(millis));
    }

    Step with(Commit how) {
        return new Step(outcome, answers, how);
    }
}
