package io.tailrace.executor.run;

import io.tailrace.contract.Deadline;

/** Thrown by a {@link RemoteHandler} that was interrupted after it had sent its request. The endpoint may still be working. */
public final class RequestAbandoned extends InterruptedException {

    private static final long serialVersionUID = 1L;

    private final transient Deadline limit;
    private final boolean usesAttempt;

    /**
     * @param limit when the request would have been given up
     * @param usesAttempt whether the request had failed before the interrupt
     */
    public RequestAbandoned(Deadline limit, boolean usesAttempt) {
        super("interrupted while the request may still run");
        this.limit = limit;
        this.usesAttempt = usesAttempt;
    }

    Deadline limit() {
        return limit;
    }

    public boolean usesAttempt() {
        return usesAttempt;
    }
}
