package io.tailrace.operations;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A time range that selects dead letters or events.
 *
 * @param since inclusive; {@link Instant#MIN} for no lower bound
 * @param until exclusive; {@link Instant#MAX} for no upper bound
 */
public record TimeWindow(Instant since, Instant until) {

    public static final TimeWindow UNBOUNDED = new TimeWindow(Instant.MIN, Instant.MAX);

    private static final Pattern AGE = Pattern.compile("([0-9]{1,5})([smhd])");

    public TimeWindow {
        if (!since.isBefore(until)) {
            throw new IllegalArgumentException("since (%s) must be before until (%s)".formatted(since, until));
        }
    }

    /**
     * Parses an instant with its offset, a date (at 00:00 UTC) or an age such as {@code 2h}.
     *
     * @throws IllegalArgumentException with a message for the operator
     */
    public static Instant parseTime(String text, Instant now) {
        Matcher age = AGE.matcher(text);
        if (age.matches()) {
            return now.minus(Duration.parse((age.group(2).equals("d") ? "P" : "PT") + text));
        }
        try {
            // PostgreSQL prints a space between date and time.
            return text.contains(":")
                    ? OffsetDateTime.parse(text.replace(' ', 'T')).toInstant()
                    : LocalDate.parse(text).atStartOfDay().toInstant(ZoneOffset.UTC);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(
                    "'%s' is not a time: write an instant with its offset (2030-01-01T09:00:00Z), a date (2030-01-01) or an age (2h)"
                            .formatted(text),
                    e);
        }
    }

    public boolean contains(Instant instant) {
        return !instant.isBefore(since) && instant.isBefore(until);
    }
}
