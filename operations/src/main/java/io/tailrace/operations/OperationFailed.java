package io.tailrace.operations;

/**
 * Thrown when an operation fails for an external reason, such as an unreachable database. The message is written for
 * operators.
 */
public final class OperationFailed extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public OperationFailed(String what) {
        super(what);
    }

    public OperationFailed(String what, Throwable cause) {
        super(what + ": " + cause.getMessage(), cause);
    }
}
