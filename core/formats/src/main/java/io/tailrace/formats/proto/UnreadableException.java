package io.tailrace.formats.proto;

import java.io.IOException;

/** A body cannot be turned into JSON. The message contains none of its values. */
final class UnreadableException extends IOException {
    private static final long serialVersionUID = 1L;

    UnreadableException(String problem) {
        super(problem);
    }
}
