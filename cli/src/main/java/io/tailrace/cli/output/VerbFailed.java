package io.tailrace.cli.output;

/** A verb could not do its work; the message says why in words for people. */
public final class VerbFailed extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public VerbFailed(String message) {
        super(message);
    }
}
