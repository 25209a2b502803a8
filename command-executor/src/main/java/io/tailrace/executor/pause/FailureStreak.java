package io.tailrace.executor.pause;

import io.tailrace.contract.failure.FailureKind;
import io.tailrace.kafka.client.FailureKinds;

/**
 * Detects when a periodic task starts and stops failing, so that each change is logged once. It ignores database
 * outages, which are reported elsewhere, and transaction conflicts, which a retry resolves. Not thread-safe.
 */
final class FailureStreak {

    private boolean failing;

    /** Returns true if this failure starts a streak. */
    boolean recordFailure(Exception failure) {
        FailureKind kind = FailureKinds.kindOf(failure).orElse(FailureKind.ROW);
        if (failing || kind == FailureKind.TRANSIENT || kind == FailureKind.CONFLICT) {
            return false;
        }
        failing = true;
        return true;
    }

    /** Returns true if this success ends a streak. */
    boolean recordSuccess() {
        boolean wasFailing = failing;
        failing = false;
        return wasFailing;
    }
}
