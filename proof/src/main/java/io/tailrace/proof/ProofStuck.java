package io.tailrace.proof;

/** A proof cannot continue, for example because a wait timed out. Nothing is proved. */
public final class ProofStuck extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public ProofStuck(String message) {
        super(message);
    }

    ProofStuck(RuntimeException cause) {
        super(cause.getMessage(), cause);
    }
}
