package io.tailrace.executor.webhook;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.regex.Pattern;

/** Parses the HTTP {@code Retry-After} header (RFC 9110, 10.2.3), given as seconds or a date. */
final class RetryAfter {

    /** Prevents a busy loop if the receiver sends 0. */
    static final Duration SHORTEST = Duration.ofSeconds(1);

    static final Duration LONGEST = Duration.ofHours(1);

    private static final Pattern SECONDS = Pattern.compile("[0-9]+");

    private RetryAfter() {}

    /**
     * Returns the requested delay, clamped between {@link #SHORTEST} and {@link #LONGEST}.
     *
     * @param otherwise returned unchanged if the header is absent, malformed or a past date
     */
    static Duration of(Optional<String> said, Instant now, Duration otherwise) {
        return said.map(String::strip).flatMap(text -> read(text, now)).orElse(otherwise);
    }

    private static Optional<Duration> read(String text, Instant now) {
        if (SECONDS.matcher(text).matches()) {
            // A double takes any number of digits, and the cast saturates.
            return Optional.of(bounded(Duration.ofSeconds((long) Double.parseDouble(text))));
        }
        try {
            Instant then = DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from);
            return then.isAfter(now) ? Optional.of(bounded(Duration.between(now, then))) : Optional.empty();
        } catch (DateTimeException neither) {
            return Optional.empty();
        }
    }

    private static Duration bounded(Duration wait) {
        if (wait.compareTo(SHORTEST) < 0) {
            return SHORTEST;
        }
        return wait.compareTo(LONGEST) > 0 ? LONGEST : wait;
    }
}
