package io.tailrace.localservers;

import java.util.OptionalInt;

/**
 * Thrown when the environment prevents an embedded server from starting or stopping. The message gives the cause and
 * the fix.
 */
public final class EmbeddedStartException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient OptionalInt takenPort;

    EmbeddedStartException(String message) {
        super(message);
        this.takenPort = OptionalInt.empty();
    }

    EmbeddedStartException(String message, Throwable cause) {
        this(message, cause, OptionalInt.empty());
    }

    EmbeddedStartException(String message, Throwable cause, OptionalInt takenPort) {
        super(message, cause);
        this.takenPort = takenPort;
    }

    /** Returns the unavailable port, if that is the cause, so that the caller can name the setting to change. */
    public OptionalInt takenPort() {
        return takenPort;
    }
}
