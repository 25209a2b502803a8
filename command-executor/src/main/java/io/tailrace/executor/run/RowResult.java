package io.tailrace.executor.run;

import io.tailrace.executor.consumer.QueueProcessor;
import io.tailrace.executor.consumer.RowTask;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import java.time.Duration;
import java.util.List;

/**
 * The result of processing one row: how its transaction ended, and which replies remain to be sent.
 *
 * @param outcome for the key's queue
 * @param sendReplies sends replies and advances offsets; called once the commit is durable and the connection is returned
 */
record RowResult(QueueProcessor.Outcome outcome, Runnable sendReplies, Commit commit) {

    static final Duration MAX_BUSY_BACKOFF = Duration.ofMillis(250);

    static final RowResult LEASED = new RowResult(QueueProcessor.Outcome.finished(List.of()), () -> {}, Commit.LEASE);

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

    static RowResult finished(RowTask task, Runnable sendReplies) {
        return finished(List.of(task), sendReplies);
    }

    static RowResult finished(List<RowTask> tasks, Runnable sendReplies) {
        return new RowResult(QueueProcessor.Outcome.finished(tasks), sendReplies, Commit.OTHER);
    }

    static RowResult retryAfter(Duration wait) {
        return new RowResult(QueueProcessor.Outcome.retryAfter(wait), () -> {}, Commit.OTHER);
    }

    /** The row is claimed again after a wait that doubles each time. */
    static RowResult backOff(RowTask task, BackoffReason reason, ExecutorMetrics metrics) {
        metrics.recordBackoff(reason);
        long factor = 1L << Math.min(task.incrementBackoffs() - 1, 30);
        long millis = switch (reason) {
            case CONFLICT -> Math.min(5 * factor, 50);
            case BUSY, FENCED -> Math.min(5 * factor, MAX_BUSY_BACKOFF.toMillis());
            // A commit becomes visible within milliseconds, unless it waits for a standby.
            case UNSEEN, EARLY -> Math.min(5 * factor, 1_000);
            // A row may break its connection on every run. It is then retried indefinitely and uses no attempt.
            case LOST, OUTAGE -> Math.min(20 * factor, 5_000);
        };
        return retryAfter(Duration.ofMillis(millis));
    }

    RowResult with(Commit newCommit) {
        return new RowResult(outcome, sendReplies, newCommit);
    }
}
