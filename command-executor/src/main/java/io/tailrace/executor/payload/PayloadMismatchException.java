package io.tailrace.executor.payload;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;

/**
 * Thrown when a payload does not fit its Java type. The original message contains no payload values and is safe to
 * show.
 */
final class PayloadMismatchException extends MismatchedInputException {

    private static final long serialVersionUID = 1L;

    PayloadMismatchException(JsonParser parser, String problem) {
        super(parser, problem);
    }

    static String missingValueMessage(Class<?> type) {
        return "a required " + type.getTypeName() + " is missing or null";
    }
}
