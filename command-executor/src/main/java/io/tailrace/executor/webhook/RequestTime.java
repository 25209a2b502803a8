package io.tailrace.executor.webhook;

import io.tailrace.contract.Deadline;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * How long a request has taken, and until when its endpoint may be working on it.
 *
 * @param taken from sending to the answer or the failure
 * @param limit ends {@link #limitOf} after sending
 */
record RequestTime(Duration taken, Deadline limit) {

    /** A proxy that cannot connect usually says so sooner. */
    static final Duration LATE = Duration.ofSeconds(5);

    /** With the default timeout, a request outlasts gunicorn's 30 s and nginx's 60 s. */
    private static final Duration MAX_GRACE = Duration.ofMinutes(1);

    private static final int GRACE_IN_TIMEOUTS = 6;

    /**
     * Returns the timeout plus a grace period. Closing the connection at the timeout would not stop the endpoint, but only
     * discard its answer.
     */
    static Duration limitOf(Duration timeout) {
        return timeout.plus(Collections.min(List.of(MAX_GRACE, timeout.multipliedBy(GRACE_IN_TIMEOUTS))));
    }

    /** Whether the request has probably reached the application. */
    boolean isLate() {
        return taken.compareTo(LATE) >= 0;
    }
}
