package io.tailrace.localservers;

import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeoutException;

/** Tells the user why a broker did not start, and what to do. */
final class BrokerAdvice {

    private BrokerAdvice() {}

    static String explain(Throwable error) {
        String message = error.toString();
        boolean timedOut = false;
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            message = Objects.requireNonNullElse(cause.getMessage(), message);
            // Kafka cancels a start whose registration has timed out.
            timedOut |= cause instanceof TimeoutException || cause instanceof CancellationException;
        }
        return message
                + (timedOut
                        ? ". The machine may be overloaded; try again when it is less busy."
                        : ". If another process uses this directory, stop it or choose another directory.");
    }
}
