package io.tailrace.cli.output;

/** Thrown when a command-line verb fails for an expected reason. The message is printed without a stack trace. */
public final class VerbFailedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public VerbFailedException(String message) {
        super(message);
    }
}
