package io.tailrace.proof;

/** Thrown when a crash test cannot continue, for example after a timeout. The run has no result. */
public final class ProofStuck extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public ProofStuck(String message) {
        super(message);
    }

    ProofStuck(RuntimeException cause) {
        super(cause.getMessage(), cause);
    }
}
