package io.tailrace.executor.run;

import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.pause.PauseManager;
import java.time.Duration;
import java.util.Objects;

/** Reports handler outcomes to the circuit breaker of their command or event name. */
record CircuitBreakerReporter(PauseManager pauses) {

    void onSuccess(Claim claim, boolean probe) {
        pauses.onSuccess(claim.name(), probe);
        recordPossibleProbe(claim, probe, true);
    }

    /**
     * Reports an unsuccessful run and returns the decision to apply. A probe whose dependency is still unavailable is
     * paused again.
     */
    RowDecision onFailure(RowDecision decision, Claim claim, boolean probe) {
        String name = claim.name();
        if (!(decision instanceof RowDecision.ClaimAgain)) {
            recordPossibleProbe(claim, probe, false);
        }
        if (decision instanceof RowDecision.Wait wait
                && wait.outcome() == ExecutorMetrics.Outcome.UNAVAILABLE
                && wait.errorDetails() != null) {
            Duration retryAfter =
                    Duration.ofMillis(wait.retryTime().waitMillis().orElse(0));
            String key = Objects.requireNonNullElseGet(claim.requireRow().orderingKey(), claim.id()::toString);
            pauses.onUnavailable(name, key, wait.errorDetails().message(), retryAfter, probe);
            return probe ? new RowDecision.Pause(name, wait.errorDetails()) : decision;
        }
        if (probe && !(decision instanceof RowDecision.ClaimAgain)) {
            pauses.onProbeFailure(name);
        }
        return decision;
    }

    private void recordPossibleProbe(Claim claim, boolean probe, boolean success) {
        // A row that was never stamped cannot be a probe.
        if (!probe && claim.request().revision() > 0) {
            pauses.recordRun(claim.name(), claim.id(), success);
        }
    }
}
