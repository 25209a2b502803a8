package io.tailrace.proof.deployments;

/** Thrown when a seed cannot go on with its releases. Its events are still checked. */
final class Stalled extends RuntimeException {

    private static final long serialVersionUID = 1L;

    Stalled(String message) {
        super(message);
    }
}
