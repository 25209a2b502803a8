package io.tailrace.executor.run;

import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.hold.Holds;
import io.tailrace.executor.metric.ExecutorMetrics;
import java.time.Duration;
import java.util.Objects;

/** Reports handler outcomes to the circuit breaker of their command or event name. */
record NameHealth(Holds names) {

    void succeeded(Claim claim, boolean probe) {
        names.succeeded(claim.name(), probe);
        ran(claim, probe, true);
    }

    /**
     * Reports an unsuccessful run and returns the decision to apply. A probe whose dependency is still unavailable is
     * paused again.
     */
    Decision of(Decision decision, Claim claim, boolean probe) {
        String name = claim.name();
        if (!(decision instanceof Decision.Repeat)) {
            ran(claim, probe, false);
        }
        if (decision instanceof Decision.Wait wait
                && wait.outcome() == ExecutorMetrics.Outcome.UNAVAILABLE
                && wait.trail() != null) {
            Duration retryAfter = Duration.ofMillis(wait.until().waitMillis().orElse(0));
            String key = Objects.requireNonNullElseGet(claim.theRow().orderingKey(), claim.id()::toString);
            names.unavailable(name, key, wait.trail().message(), retryAfter, probe);
            return probe ? new Decision.Hold(name, wait.trail()) : decision;
        }
        if (probe && !(decision instanceof Decision.Repeat)) {
            names.probeFailed(name);
        }
        return decision;
    }

    private void ran(Claim claim, boolean probe, boolean well) {
        // A row that was never stamped cannot be a probe.
        if (!probe && claim.request().turn() > 0) {
            names.ran(claim.name(), claim.id(), well);
        }
    }
}
