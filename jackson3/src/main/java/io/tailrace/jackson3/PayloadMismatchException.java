package io.tailrace.jackson3;

import io.tailrace.executor.handler.PayloadCodec.Problem;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.exc.MismatchedInputException;

/** Thrown by Tailrace's own checks. The original message is the name of the {@link Problem}. */
final class PayloadMismatchException extends MismatchedInputException {

    private static final long serialVersionUID = 1L;

    PayloadMismatchException(JsonParser parser, Problem problem, Class<?> expected) {
        super(parser, problem.name(), expected);
    }
}
