package io.tailrace.executor.run;

import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.CustomHeaders;
import java.time.Clock;
import java.time.Duration;
import java.util.function.DoubleSupplier;
import java.util.function.Function;

/**
 * The configuration, clock and randomness from which retry decisions are computed.
 *
 * @param secrets the secret fields of each name
 * @param clock used for snoozes
 * @param jitter uniform in [0, 1)
 */
public record RunSettings(
        ExecutorConfig config, Function<String, SecretPaths> secrets, Clock clock, DoubleSupplier jitter) {

    FailurePolicy.Inputs decisionInputs(Claim claim, int conflicts) {
        return decisionInputs(claim, conflicts, config.handlerTimeout());
    }

    FailurePolicy.Inputs decisionInputs(Claim claim, int conflicts, Duration timeout) {
        ClaimedRow row = claim.requireRow();
        return new FailurePolicy.Inputs(
                row,
                config.policyOf(row.name()),
                timeout,
                maskFor(row),
                conflicts,
                clock.instant(),
                jitter.getAsDouble());
    }

    /** Returns the mask for this row's error messages. */
    private SecretMask maskFor(ClaimedRow row) {
        SecretPaths paths = secrets.apply(row.name());
        return paths.isEmpty()
                ? SecretMask.NONE
                : paths.mask(row.payload(), row.contentType(), Headers.of(CustomHeaders.parse(row.headersJson())));
    }
}
