package io.tailrace.executor.handler;

/**
 * Thrown when a payload cannot be deserialized to the handler's type. The row becomes a dead letter without retries,
 * with reason {@code payload-unreadable}, unless the payload {@linkplain #mayBeNewer may be newer} than the handler.
 */
public final class PayloadUnreadable extends Exception {

    private static final long serialVersionUID = 1L;

    private final boolean mayBeNewer;

    /** @param problem describes the expected and the actual form; must not quote the payload */
    public PayloadUnreadable(String problem) {
        this(problem, false);
    }

    /** Creates the exception, and says whether the payload {@link #mayBeNewer}. */
    public PayloadUnreadable(String problem, boolean mayBeNewer) {
        super(problem);
        this.mayBeNewer = mayBeNewer;
    }

    /** Returns whether a later version of the type may read the payload. The row then waits as for a missing handler. */
    public boolean mayBeNewer() {
        return mayBeNewer;
    }
}
