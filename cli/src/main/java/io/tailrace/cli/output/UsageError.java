package io.tailrace.cli.output;

import java.util.Optional;
import java.util.function.Supplier;

/** Thrown for invalid command-line arguments that the parser cannot detect. */
public final class UsageError extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public UsageError(String message) {
        super(message);
    }

    public static void throwIfPresent(Optional<String> objection) {
        if (objection.isPresent()) {
            throw new UsageError(objection.get());
        }
    }

    /** Returns the supplier's value, and converts an {@link IllegalArgumentException} to a usage error. */
    public static <T> T ifInvalid(Supplier<T> fromArguments) {
        try {
            return fromArguments.get();
        } catch (IllegalArgumentException e) {
            throw new UsageError(String.valueOf(e.getMessage()));
        }
    }
}
