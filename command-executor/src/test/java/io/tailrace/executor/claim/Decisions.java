package io.tailrace.executor.claim;

import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import org.jspecify.annotations.Nullable;

/** Creates decisions that store exactly the given text as {@code last_error}. */
final class Decisions {

    private Decisions() {}

    static RowDecision waiting(int attemptsUsed, RetryTime time, @Nullable String error) {
        return new RowDecision.Wait(
                attemptsUsed, time, error == null ? null : ErrorDetails.of(error, ""), Outcome.FAILED);
    }

    static RowDecision dead(Reason reason, String error) {
        return new RowDecision.MarkDead(1, reason, ErrorDetails.of(error, ""));
    }
}
