package io.tailrace.contract.config;

import io.tailrace.contract.config.ValueType.InvalidValueException;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes the durations of the configuration, the command line and annotations: {@code 90s}, {@code 1h30m},
 * {@code 30 minutes} or {@code PT1H30M}. A day has 24 hours. Stateless.
 */
public final class Durations {

    private static final Pattern AMOUNT = Pattern.compile("([0-9]{1,15})(?![0-9])\\s*+([A-Za-z]*+)\\s*+");
    private static final Pattern AMOUNTS = Pattern.compile("(?:" + AMOUNT + "){1,20}");
    private static final String FORM = "must be a number with a unit: 250ms, 10s, 5m, 2h or 14d";

    private Durations() {}

    /** Returns whole milliseconds that are not negative, or empty if the text is no duration. */
    public static Optional<Duration> tryParse(String text) {
        try {
            return Optional.of(parse(text));
        } catch (InvalidValueException _) {
            return Optional.empty();
        }
    }

    static Duration parse(String text) throws InvalidValueException {
        try {
            // ISO 8601 is what Spring's properties hold, and these reach annotations through placeholders.
            if (text.matches("(?i)P[0-9DTHMS]+(\\.[0-9]{1,3}S)?")) {
                return Duration.ofMillis(Duration.parse(text).toMillis());
            }
            if (!AMOUNTS.matcher(text).matches()) {
                throw new InvalidValueException(FORM);
            }
            long millis = 0;
            for (Matcher amount = AMOUNT.matcher(text); amount.find(); ) {
                millis = Math.addExact(
                        millis, Math.multiplyExact(Long.parseLong(amount.group(1)), millisOf(amount.group(2))));
            }
            return Duration.ofMillis(millis);
        } catch (DateTimeParseException _) {
            throw new InvalidValueException(FORM);
        } catch (ArithmeticException _) {
            throw new InvalidValueException("is too long");
        }
    }

    private static long millisOf(String unit) throws InvalidValueException {
        // A capital M means a month to many.
        return switch (unit.equals("M") ? unit : unit.toLowerCase(Locale.ROOT)) {
            case "ms", "millisecond", "milliseconds" -> 1;
            case "s", "sec", "secs", "second", "seconds" -> 1_000;
            case "m", "min", "mins", "minute", "minutes" -> 60_000;
            case "h", "hr", "hrs", "hour", "hours" -> 3_600_000;
            case "d", "day", "days" -> 86_400_000;
            case "w", "week", "weeks" -> 7 * 86_400_000;
            case "" -> throw new InvalidValueException("needs a unit: ms, s, m, h or d");
            default -> throw new InvalidValueException("has a unit that is not ms, s, m, h or d");
        };
    }

    /** Returns one number in the largest unit up to days that loses nothing. */
    static String format(Duration value) {
        long millis = value.toMillis();
        if (millis % 1000 != 0) {
            return millis + "ms";
        }
        long seconds = millis / 1000;
        if (seconds == 0 || seconds % 60 != 0) {
            return seconds + "s";
        }
        long minutes = seconds / 60;
        if (minutes % 60 != 0) {
            return minutes + "m";
        }
        return minutes % (24 * 60) == 0 ? minutes / (24 * 60) + "d" : minutes / 60 + "h";
    }
}
