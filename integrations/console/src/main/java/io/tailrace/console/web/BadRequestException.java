package io.tailrace.console.web;

/** A request that cannot be served as written. Its message is shown to the user. */
public final class BadRequestException extends IllegalArgumentException {

    private static final long serialVersionUID = 1;

    public BadRequestException(String message) {
        super(message);
    }
}
