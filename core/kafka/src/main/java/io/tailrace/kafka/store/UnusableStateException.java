package io.tailrace.kafka.store;

/**
 * Thrown when a stored value is corrupt or was written by a newer release. No single row is at fault, so the
 * router must not respond with a dead letter.
 */
public final class UnusableStateException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    public UnusableStateException(String message) {
        super(message);
    }
}
