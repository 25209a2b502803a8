package io.tailrace.executor.webhook;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.regex.Pattern;

/** Parses the HTTP {@code Retry-After} header (RFC 9110, 10.2.3), given as seconds or a date. */
final class RetryAfter {

    static final String HEADER = "Retry-After";

    /** Prevents a busy loop if the receiver sends 0. */
    static final Duration MIN_DELAY = Duration.ofSeconds(1);

    static final Duration MAX_DELAY = Duration.ofHours(1);

    private static final Pattern SECONDS = Pattern.compile("[0-9]+");

    private RetryAfter() {}

    /**
     * Returns the requested delay, clamped between {@link #MIN_DELAY} and {@link #MAX_DELAY}.
     *
     * @param fallback returned unchanged if the header is absent, malformed or a past date
     */
    static Duration of(Optional<String> header, Instant now, Duration fallback) {
        return header.map(String::strip).flatMap(text -> parse(text, now)).orElse(fallback);
    }

    private static Optional<Duration> parse(String text, Instant now) {
        if (SECONDS.matcher(text).matches()) {
            // A double takes any number of digits, and the cast saturates.
            return Optional.of(clamp(Duration.ofSeconds((long) Double.parseDouble(text))));
        }
        try {
            Instant retryAt = DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from);
            return retryAt.isAfter(now) ? Optional.of(clamp(Duration.between(now, retryAt))) : Optional.empty();
        } catch (DateTimeException _) {
            return Optional.empty();
        }
    }

    private static Duration clamp(Duration delay) {
        if (delay.compareTo(MIN_DELAY) < 0) {
            return MIN_DELAY;
        }
        return delay.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : delay;
    }
}
