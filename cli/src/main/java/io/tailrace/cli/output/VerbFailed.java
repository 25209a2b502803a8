package io.tailrace.cli.output;

/** Thrown when a command-line verb fails for an expected reason. The message is printed without a stack trace. */
public final class VerbFailed extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public VerbFailed(String message) {
        super(message);
    }
}
