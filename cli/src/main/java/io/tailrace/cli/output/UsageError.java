package io.tailrace.cli.output;

import java.util.function.Supplier;

/** The command line is wrong in a way that the parser cannot see. */
public final class UsageError extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public UsageError(String message) {
        super(message);
    }

    /** Makes a value from arguments; an {@link IllegalArgumentException} becomes a usage error. */
    public static <T> T ifInvalid(Supplier<T> fromArguments) {
        try {
            return fromArguments.get();
        } catch (IllegalArgumentException invalid) {
            throw new UsageError(String.valueOf(invalid.getMessage()));
        }
    }
}
