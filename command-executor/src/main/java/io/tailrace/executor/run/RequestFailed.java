package io.tailrace.executor.run;

import java.time.Duration;

/** A failed attempt of a {@link RemoteHandler}, with details for which a {@code Result} has no room. */
public final class RequestFailed extends Exception {

    private static final long serialVersionUID = 1L;

    private final boolean isTimeout;
    private final Duration leastWait;

    private RequestFailed(String message, boolean isTimeout, Duration leastWait) {
        super(message, null, false, false);
        this.isTimeout = isTimeout;
        this.leastWait = leastWait;
    }

    /** The request got no answer from the application in time. The circuit breaker counts that. */
    public static RequestFailed timeout(String message) {
        return new RequestFailed(message, true, Duration.ZERO);
    }

    /** The endpoint wants the next attempt no sooner than after a time. */
    public static RequestFailed retryAfter(String message, Duration leastWait) {
        return new RequestFailed(message, false, leastWait);
    }

    public boolean isTimeout() {
        return isTimeout;
    }

    public Duration leastWait() {
        return leastWait;
    }
}
