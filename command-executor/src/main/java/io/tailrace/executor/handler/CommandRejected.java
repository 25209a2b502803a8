package io.tailrace.executor.handler;

/**
 * Thrown by a handler to make its command a dead letter without retries, with reason {@code rejected}. Use it where
 * returning {@link Result#rejected} is impractical.
 */
public final class CommandRejected extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** @param reason a message for operators; it is stored and must not contain secrets */
    public CommandRejected(String reason) {
        super(reason);
    }

    /**
     * @param reason a message for operators; it is stored and must not contain secrets
     * @param cause the underlying error
     */
    public CommandRejected(String reason, Throwable cause) {
        super(reason, cause);
    }
}
