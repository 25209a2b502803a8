package io.tailrace.executor.handler;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deserializes the payloads of commands and events. Implementations must be thread-safe. Register one through {@link
 * java.util.ServiceLoader} or {@link Handlers.Builder#payloadCodec}; the default is {@code Jackson2Codec}.
 */
public interface PayloadCodec {

    /** Reads JSON without modifying the array. Null or an exception makes the payload unreadable. */
    <T> @Nullable T read(byte[] json, Class<T> type) throws Exception;

    /** Writes a typed event or command as JSON, for a handler's {@code outbox()} and {@code commands()}. */
    default String write(Object payload) throws IOException {
        throw new UnsupportedOperationException(
                "%s cannot write %s; create the codec from a mapper, or override its method write"
                        .formatted(getClass().getName(), payload.getClass().getName()));
    }

    /**
     * Whether {@link #read} sets every field that {@link #write} writes, including final ones. If so, a typed row is also
     * refused when a value would be replaced on its way to the handler, and not only when it would be empty.
     */
    default boolean readsWhatItWrites() {
        return false;
    }

    /** Locates a failure of {@link #read}. The exception's message is never shown, because it may quote the payload. */
    Mismatch describe(Throwable failure);

    /**
     * Why and where a payload does not fit.
     *
     * @param path field names and {@link Integer} array indexes, from the root
     * @param expected the Java type at that path, if known
     * @param line counted from 1; less if unknown
     */
    record Mismatch(Problem problem, List<?> path, @Nullable Class<?> expected, int line, int column) {}

    /** The reason for a {@link Mismatch}. */
    enum Problem {
        INVALID_JSON,
        DUPLICATE_FIELD,
        TRAILING_VALUE,
        TOO_LARGE,
        MISSING_VALUE,
        OUT_OF_RANGE,
        FRACTION,
        UNSUPPORTED_TYPE,
        REJECTED_BY_CONSTRUCTOR,
        WRONG_VALUE,
        /** The name of an enum constant or a subtype that the type lacks. The row waits for a newer handler. */
        UNKNOWN_CONSTANT
    }
}
