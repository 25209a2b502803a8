package io.tailrace.proof;

/** Thrown when a crash test cannot continue, for example after a timeout. The run has no result. */
public final class ProofAbortedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public ProofAbortedException(String message) {
        super(message);
    }

    public ProofAbortedException(Exception cause) {
        super(cause.getMessage(), cause);
    }
}
