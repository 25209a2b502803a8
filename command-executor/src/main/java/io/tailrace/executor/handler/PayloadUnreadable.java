package io.tailrace.executor.handler;

/**
 * Thrown when a payload cannot be deserialized to the handler's type. The row becomes a dead letter without retries,
 * with reason {@code payload-unreadable}.
 */
public final class PayloadUnreadable extends Exception {

    private static final long serialVersionUID = 1L;

    /** @param problem describes the expected and the actual form; must not quote the payload */
    public PayloadUnreadable(String problem) {
        super(problem);
    }
}
