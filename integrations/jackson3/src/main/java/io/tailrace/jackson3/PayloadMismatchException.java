package io.tailrace.jackson3;

import io.tailrace.executor.handler.PayloadCodec.Problem;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.exc.MismatchedInputException;

/**
 * Thrown when a JSON payload does not fit its Java type by one of the checks that Tailrace adds to Jackson. The
 * original message is the name of the {@link Problem}.
 */
final class PayloadMismatchException extends MismatchedInputException {

    private static final long serialVersionUID = 1L;

    PayloadMismatchException(JsonParser parser, Problem problem, Class<?> expected) {
        super(parser, problem.name(), expected);
    }
}
