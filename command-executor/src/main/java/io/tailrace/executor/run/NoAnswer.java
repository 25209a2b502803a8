package io.tailrace.executor.run;

/** Thrown by a built-in handler whose request got no answer in time. It is a failure that the circuit breaker counts. */
public final class NoAnswer extends Exception {

    private static final long serialVersionUID = 1L;

    public NoAnswer(String message) {
        super(message, null, false, false);
    }
}
