package io.tailrace.executor.limit;

import io.tailrace.contract.config.LimitConfig;

/** What the limits allow a worker to do with a row that it has not claimed yet. */
public sealed interface Admission permits Permit, Admission.Wait, Admission.Park {

    /** Leave the row in its queue. It gets another turn when a permit is free. */
    record Wait(LimitConfig limit) implements Admission {}

    /** Claim the row, and let it wait in the database instead of running its handler. */
    record Park(LimitConfig limit) implements Admission {}
}
