package io.tailrace.executor.run;

import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CommandRow;
import java.time.Clock;
import java.time.Duration;
import java.util.function.DoubleSupplier;

/**
 * The configuration, clock and randomness from which retry decisions are computed.
 *
 * @param clock used for snoozes
 * @param jitter uniform in [0, 1)
 */
public record RunRules(ExecutorConfig config, RowSecrets secrets, Clock clock, DoubleSupplier jitter) {

    Decisions.Facts facts(Claim claim, int conflicts) {
        return facts(claim, conflicts, config.handlerTimeout());
    }

    Decisions.Facts facts(Claim claim, int conflicts, Duration timeout) {
        CommandRow row = claim.theRow();
        return new Decisions.Facts(
                row,
                config.policyOf(row.name()),
                timeout,
                secrets.veil(row),
                conflicts,
                clock.instant(),
                jitter.getAsDouble());
    }
}
