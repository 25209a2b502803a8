package io.tailrace.executor.payload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadCodec.Mismatch;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.handler.Upcasters;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Calls codecs and upcasters, and reports their failures without payload values. Of an exception only the class is
 * shown, because its message and causes may quote the payload. For Tailrace's own modules.
 */
public final class Payloads {

    static final ObjectMapper JSON = new ObjectMapper()
            .findAndRegisterModules()
            .disable(
                    SerializationFeature.WRITE_DATES_AS_TIMESTAMPS, SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS);

    /** The codec of applications that register none. */
    public static final PayloadCodec DEFAULT_CODEC = new Jackson2Codec(JSON);

    private Payloads() {}

    /** Applies the upcasters in order, and reads the result. */
    public static <T> T read(byte[] json, List<Upcaster> upcasters, PayloadCodec codec, Class<T> type)
            throws PayloadUnreadable {
        T value;
        byte[] current = upcasters.isEmpty() ? json : upcast(json, upcasters, type);
        try {
            value = codec.read(current, type);
        } catch (Throwable e) {
            throw unreadable(type, codec, e, upcasters.isEmpty());
        }
        if (value == null) {
            throw new PayloadUnreadable("the payload is null, but the handler expects " + type.getName());
        }
        return value;
    }

    /** Says why a stored payload cannot be read, or which of its fields the type seems to have renamed. */
    public static Optional<String> problemIn(byte[] json, List<Upcaster> upcasters, PayloadCodec codec, Class<?> type) {
        try {
            byte[] current = upcasters.isEmpty() ? json : upcast(json, upcasters, type);
            return UnreadFields.renamed(current, read(current, List.of(), codec, type), codec);
        } catch (PayloadUnreadable e) {
            return Optional.ofNullable(e.getMessage());
        }
    }

    private static byte[] upcast(byte[] json, List<Upcaster> upcasters, Class<?> type) throws PayloadUnreadable {
        Upcaster running = null;
        try {
            JsonNode tree = Objects.requireNonNull(DEFAULT_CODEC.read(json, JsonNode.class));
            for (Upcaster upcaster : upcasters) {
                running = upcaster;
                tree = upcaster.upcast(tree);
            }
            return JSON.writeValueAsBytes(tree);
        } catch (Throwable e) {
            if (running == null) {
                throw unreadable(type, DEFAULT_CODEC, e, true);
            }
            rethrowIfUnrelated(e);
            String cause =
                    Upcasters.describe(running) + " threw " + e.getClass().getName();
            throw new PayloadUnreadable("version %d of %s cannot be upcast to version %d: %s"
                    .formatted(running.from(), running.name(), running.from() + 1, cause));
        }
    }

    /** A missing class, a full heap or an interrupt says nothing about the payload. */
    private static void rethrowIfUnrelated(Throwable failure) {
        if (failure instanceof LinkageError || failure instanceof OutOfMemoryError) {
            throw (Error) failure;
        }
        if (failure instanceof InterruptedException) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while reading the payload");
        }
    }

    private static PayloadUnreadable unreadable(Class<?> type, PayloadCodec codec, Throwable failure, boolean stored) {
        rethrowIfUnrelated(failure);
        String problem;
        boolean mayBeNewer = false;
        try {
            Mismatch mismatch = codec.describe(failure);
            mayBeNewer = mismatch.problem() == PayloadCodec.Problem.UNKNOWN_CONSTANT;
            problem = describe(mismatch) + describePath(mismatch.path());
            if (stored && mismatch.line() > 0) {
                problem += " at line %d, column %d".formatted(mismatch.line(), mismatch.column());
            }
        } catch (Throwable _) {
            problem = codec.getClass().getName() + " did not describe its failure";
        }
        return new PayloadUnreadable(
                "the payload cannot be read as %s: %s (%s)"
                        .formatted(type.getName(), problem, failure.getClass().getSimpleName()),
                mayBeNewer);
    }

    private static String describe(Mismatch mismatch) {
        Class<?> expected = mismatch.expected();
        String type = expected == null ? "its type" : expected.getTypeName();
        return switch (mismatch.problem()) {
            case INVALID_JSON -> "invalid JSON";
            case DUPLICATE_FIELD -> "a value is given twice";
            case TRAILING_VALUE -> "more than one JSON value";
            case TOO_LARGE -> "the JSON exceeds the mapper's limits of length or depth";
            case MISSING_VALUE -> "a required " + (expected == null ? "value" : type) + " is missing or null";
            case OUT_OF_RANGE -> "the number is out of range for " + type;
            case FRACTION -> "a fraction does not fit " + type;
            case UNSUPPORTED_TYPE -> "the codec cannot construct " + type;
            case REJECTED_BY_CONSTRUCTOR -> type + " rejected the value";
            case UNKNOWN_CONSTANT -> type + " has no such constant or subtype";
            case WRONG_VALUE -> "the value does not fit " + type;
        };
    }

    /** Map keys come from the payload, and can have any length and characters. */
    static String describePath(List<?> steps) {
        StringBuilder path = new StringBuilder();
        for (Object step : steps) {
            String name = String.valueOf(step).replaceAll("\\p{Cc}", "?").replaceFirst("(?s)^(.{100}).+", "$1…");
            path.append(step instanceof Integer ? "[" + name + "]" : (path.isEmpty() ? "" : ".") + name);
        }
        return path.isEmpty() ? "" : " in field " + path;
    }
}
