package io.tailrace.executor.payload;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import io.tailrace.executor.handler.PayloadCodec.Problem;

/** Thrown by Tailrace's own checks. The original message is the name of the {@link Problem}. */
final class PayloadMismatchException extends MismatchedInputException {

    private static final long serialVersionUID = 1L;

    PayloadMismatchException(JsonParser parser, Problem problem, Class<?> expected) {
        super(parser, problem.name(), expected);
    }
}
