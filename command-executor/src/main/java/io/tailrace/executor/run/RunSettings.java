package io.tailrace.executor.run;

import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimedRow;
import java.time.Clock;
import java.time.Duration;
import java.util.function.DoubleSupplier;

/**
 * The configuration, clock and randomness from which retry decisions are computed.
 *
 * @param clock used for snoozes
 * @param jitter uniform in [0, 1)
 */
public record RunSettings(ExecutorConfig config, RowSecrets secrets, Clock clock, DoubleSupplier jitter) {

    FailurePolicy.Inputs decisionInputs(Claim claim, int conflicts) {
        return decisionInputs(claim, conflicts, config.handlerTimeout());
    }

    FailurePolicy.Inputs decisionInputs(Claim claim, int conflicts, Duration timeout) {
        ClaimedRow row = claim.requireRow();
        return new FailurePolicy.Inputs(
                row,
                config.policyOf(row.name()),
                timeout,
                secrets.maskFor(row),
                conflicts,
                clock.instant(),
                jitter.getAsDouble());
    }
}
