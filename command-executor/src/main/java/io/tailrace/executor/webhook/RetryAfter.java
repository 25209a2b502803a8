package io.tailrace.executor.webhook;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.regex.Pattern;

/** What {@code Retry-After} says (RFC 9110, 10.2.3): seconds, or a date. Pure. */
final class RetryAfter {

    /** Whatever a receiver says, it is not asked again before this: with 0 it would be asked without a pause. */
    static final Duration SHORTEST = Duration.ofSeconds(1);

    /** Whatever a receiver says, it is asked again after this. */
    static final Duration LONGEST = Duration.ofHours(1);

    private static final Pattern SECONDS = Pattern.compile("[0-9]+");

    private RetryAfter() {}

    /**
     * How long to wait.
     *
     * @param said the header, if it is there
     * @param now by our clock
     * @param otherwise when the header is absent, malformed or a past date
     * @return {@link #SHORTEST} to {@link #LONGEST}, or {@code otherwise}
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
