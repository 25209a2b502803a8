package io.tailrace.contract.retry;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The class, message and stack trace of an error, truncated for storage. NUL characters and lone surrogates are
 * replaced, so the values fit both a Kafka header and a {@code text} column. Tolerates exceptions whose {@code
 * getMessage} or {@code getCause} throws.
 *
 * @param message at most {@value #MAX_MESSAGE_BYTES} bytes of UTF-8, may be empty
 * @param stack at most {@value #MAX_STACK_BYTES} bytes of UTF-8, may be empty
 */
public record ErrorDetails(String errorClass, String message, String stack) {

    /** The size limit of {@code tailrace-error-message}. */
    public static final int MAX_MESSAGE_BYTES = 1024;

    /** The size limit of {@code tailrace-error-stack} and {@code last_error}. */
    public static final int MAX_STACK_BYTES = 8 * 1024;

    private static final int FRAMES_PER_CAUSE = 12;
    private static final Pattern CAUSE = Pattern.compile("\ncaused by (\\w+\\.[\\w.$]+): ");

    public ErrorDetails {
        message = truncate(message, MAX_MESSAGE_BYTES);
        stack = truncate(stack, MAX_STACK_BYTES);
    }

    public static ErrorDetails of(Throwable error) {
        return of(error, UnaryOperator.identity());
    }

    /**
     * Captures an exception whose messages may contain secrets.
     *
     * @param mask applied to each message before truncation
     */
    public static ErrorDetails of(Throwable error, UnaryOperator<String> mask) {
        return new ErrorDetails(error.getClass().getName(), mask.apply(messageOf(error)), formatStack(error, mask));
    }

    /** Captures an expected failure, without a stack trace. */
    public static ErrorDetails of(String errorClass, @Nullable String message) {
        return new ErrorDetails(errorClass, message == null ? "" : message, "");
    }

    /** Returns the class of the innermost exception. Tailrace's own errors have no package, and keep their class. */
    public String rootClass() {
        return errorClass.contains(".")
                ? CAUSE.matcher(stack).results().map(cause -> cause.group(1)).reduce(errorClass, (_, inner) -> inner)
                : errorClass;
    }

    /** Truncates text at a character boundary, and replaces NUL characters and lone surrogates. */
    public static String truncate(String text, int maxBytes) {
        // Every character needs at least one byte, so later characters cannot fit.
        String head = text.length() > maxBytes ? text.substring(0, maxBytes) : text;
        byte[] bytes = sanitize(head).getBytes(StandardCharsets.UTF_8);
        int end = Math.min(bytes.length, maxBytes);
        while (end < bytes.length && end > 0 && (bytes[end] & 0xC0) == 0x80) {
            end--;
        }
        return new String(bytes, 0, end, StandardCharsets.UTF_8);
    }

    private static String sanitize(String text) {
        StringBuilder clean = new StringBuilder(text.length());
        text.codePoints()
                .map(c -> c == 0 || (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE) ? 0xFFFD : c)
                .forEach(clean::appendCodePoint);
        return clean.toString();
    }

    private static String messageOf(Throwable error) {
        try {
            String message = error.getMessage();
            return message == null ? "" : message;
        } catch (RuntimeException e) {
            return "(its message could not be read: " + e.getClass().getName() + ")";
        }
    }

    /** Formats only the top frames of each cause, so that the root cause fits within the size limit. */
    @SuppressWarnings("ReferenceEquality") // Exceptions have no equality of their own.
    private static String formatStack(Throwable error, UnaryOperator<String> mask) {
        StringBuilder out = new StringBuilder();
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Throwable next = error;
        while (next != null && seen.add(next) && out.length() < MAX_STACK_BYTES) {
            out.append(next == error ? "" : "caused by ").append(next.getClass().getName());
            out.append(": ")
                    .append(truncate(mask.apply(messageOf(next)), MAX_MESSAGE_BYTES))
                    .append('\n');
            StackTraceElement[] frames = next.getStackTrace();
            for (int i = 0; i < Math.min(frames.length, FRAMES_PER_CAUSE); i++) {
                out.append("  at ").append(frames[i]).append('\n');
            }
            if (frames.length > FRAMES_PER_CAUSE) {
                out.append("  ... ").append(frames.length - FRAMES_PER_CAUSE).append(" more\n");
            }
            next = causeOf(next);
        }
        return next == null
                ? out.toString()
                : out.append("further causes are omitted: they repeat or exceed the size limit\n")
                        .toString();
    }

    private static @Nullable Throwable causeOf(Throwable error) {
        try {
            return error.getCause();
        } catch (RuntimeException e) {
            return e;
        }
    }
}
