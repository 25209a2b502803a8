package io.tailrace.executor.hold;

import io.tailrace.broker.Failures;
import io.tailrace.contract.failure.FailureKind;

/**
 * Detects when a periodic task starts and stops failing, so that each change is logged once. It ignores database
 * outages, which are reported elsewhere, and transaction conflicts, which a retry resolves. Not thread-safe.
 */
final class Failing {

    private boolean failing;

    /** Returns true if this failure starts a streak. */
    boolean begins(Exception failure) {
        FailureKind kind = Failures.kindOf(failure).orElse(FailureKind.ROW);
        if (failing || kind == FailureKind.PASSING || kind == FailureKind.CONFLICT) {
            return false;
        }
        failing = true;
        return true;
    }

    /** Returns true if this success ends a streak. */
    boolean ends() {
        boolean was = failing;
        failing = false;
        return was;
    }
}
