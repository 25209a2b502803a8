package io.tailrace.client;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.SignStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The due time of a command as SQL parameters: an instant, a delay by the database's clock, or neither for "now".
 * Values are rounded up to microseconds, so that no command runs early.
 *
 * @param instant in a format that PostgreSQL parses under any DateStyle and time zone
 * @param delay ISO 8601, such as {@code PT90S}
 */
record RunAt(@Nullable String instant, @Nullable String delay) {

    static final RunAt NOW = new RunAt(null, null);

    /** The range of PostgreSQL's {@code timestamptz}. */
    private static final Instant MIN_INSTANT =
            OffsetDateTime.of(-4711, 1, 1, 0, 0, 0, 0, ZoneOffset.UTC).toInstant();

    private static final Instant MAX_INSTANT =
            OffsetDateTime.of(294276, 12, 31, 0, 0, 0, 0, ZoneOffset.UTC).toInstant();

    private static final Duration MAX_DELAY = Duration.ofDays(36_525);

    private static final DateTimeFormatter TIMESTAMP = new DateTimeFormatterBuilder()
            .appendValue(ChronoField.YEAR_OF_ERA, 4, 6, SignStyle.NOT_NEGATIVE)
            .appendPattern("-MM-dd HH:mm:ss.SSSSSSx G")
            .toFormatter(Locale.US);

    /** Maps {@link Instant#MAX} and {@link Instant#MIN} to {@code infinity} and {@code -infinity}. */
    static RunAt at(Instant instant) {
        if (instant.equals(Instant.MAX)) {
            return new RunAt("infinity", null);
        }
        if (instant.equals(Instant.MIN)) {
            return new RunAt("-infinity", null);
        }
        if (instant.isBefore(MIN_INSTANT) || instant.isAfter(MAX_INSTANT)) {
            throw new IllegalArgumentException(
                    "run_at %s is not between %s and %s; use Instant.MAX for a command that is never due"
                            .formatted(instant, MIN_INSTANT, MAX_INSTANT));
        }
        Instant micros = instant.truncatedTo(ChronoUnit.MICROS);
        Instant rounded = micros.equals(instant) ? micros : micros.plus(1, ChronoUnit.MICROS);
        return new RunAt(TIMESTAMP.format(rounded.atOffset(ZoneOffset.UTC)), null);
    }

    static RunAt after(Duration delay) {
        if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
            throw new IllegalArgumentException(
                    "a delay of %s is not between 0 and %d days".formatted(delay, MAX_DELAY.toDays()));
        }
        Duration micros = delay.truncatedTo(ChronoUnit.MICROS);
        return new RunAt(null, (micros.equals(delay) ? micros : micros.plus(1, ChronoUnit.MICROS)).toString());
    }
}
