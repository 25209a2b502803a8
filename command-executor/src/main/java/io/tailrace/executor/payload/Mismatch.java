package io.tailrace.executor.payload;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;

/** A mismatch whose original message holds nothing of the payload, and so may be shown. */
final class Mismatch extends MismatchedInputException {

    private static final long serialVersionUID = 1L;

    Mismatch(JsonParser parser, String problem) {
        super(parser, problem);
    }

    static String missing(Class<?> type) {
        return "a required " + type.getTypeName() + " is missing or null";
    }
}
