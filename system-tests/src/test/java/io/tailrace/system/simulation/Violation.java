package io.tailrace.system.simulation;

/** Thrown when a simulation scenario breaks one of Tailrace's guarantees. */
final class Violation extends RuntimeException {

    private static final long serialVersionUID = 1;

    enum Promise {
        DONE_IN_TIME,
        DONE_ONCE,
        IN_ORDER,
        ROUTED,
        DEAD_LETTER,
        NO_ATTEMPT_WITHOUT_FAILURE,
        ROUTER_GOES_ON,
        NOTHING_LEFT
    }

    private final Promise promise;

    Violation(Promise promise, String detail) {
        super(promise + ": " + detail);
        this.promise = promise;
    }

    Promise promise() {
        return promise;
    }
}
