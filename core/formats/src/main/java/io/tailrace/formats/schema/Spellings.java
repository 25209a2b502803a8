package io.tailrace.formats.schema;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads times and bytes as languages and databases write them, where the text has only one meaning. Each method returns
 * null for any other text. {@link Times} reads only the standard spellings.
 */
public final class Spellings {

    /** Java's {@code ZonedDateTime} names the zone after the offset, which already fixes the instant. */
    private static final Pattern WITH_OFFSET =
            Pattern.compile("(.{11}[0-9:.,]{5,40}+) ?(?:[Zz]|UTC|([+-][0-9:]{2,8}))(?:\\[[A-Za-z0-9/_:+-]{1,64}])?");

    /** PostgreSQL's {@code interval} without months, and Python's {@code timedelta}. */
    private static final Pattern CLOCK_DURATION = Pattern.compile(
            "(?:(\\d{1,9}) days?(?:,? |$)|(-)(?=.))?(?:(\\d{1,9}):([0-5]\\d):([0-5]\\d(?:\\.\\d{1,9})?))?");

    private static final int DATE_LENGTH = "2026-01-31".length();
    private static final int MINUTES_LENGTH = "12:00".length();
    private static final int NANO_DIGITS = 9;

    /** From March 1973 to the year 5138 is a factor of 1,000, so a count lies between these in only one unit. */
    private static final BigDecimal FEWEST_SECONDS = new BigDecimal("1e8");

    private static final BigDecimal MOST_SECONDS = new BigDecimal("1e11");

    private Spellings() {}

    /** Also reads {@code 12:00} and {@code 12:00:00,25}. */
    public static @Nullable LocalTime time(String text) {
        return Times.time(text.length() == MINUTES_LENGTH ? text + ":00" : text.replace(',', '.'));
    }

    /** Also reads a blank for the {@code T}. */
    public static @Nullable LocalDateTime localDateTime(String text) {
        if (text.length() <= DATE_LENGTH || "Tt ".indexOf(text.charAt(DATE_LENGTH)) < 0) {
            return null;
        }
        LocalDate date = Times.date(text.substring(0, DATE_LENGTH));
        LocalTime time = time(text.substring(DATE_LENGTH + 1));
        return date == null || time == null ? null : date.atTime(time);
    }

    /** Also reads the offsets {@code +01}, {@code +0100} and {@code UTC}. */
    public static @Nullable Instant instant(String text) {
        Instant standard = Times.instant(text);
        if (standard != null) {
            return standard;
        }
        Matcher parts = WITH_OFFSET.matcher(text);
        LocalDateTime local = parts.matches() ? localDateTime(parts.group(1)) : null;
        try {
            return local == null
                    ? null
                    : local.toInstant(parts.group(2) == null ? ZoneOffset.UTC : ZoneOffset.of(parts.group(2)));
        } catch (DateTimeException _) {
            return null;
        }
    }

    /**
     * Reads a count since 1970, unless it looks like a count of another unit, as seconds do among milliseconds.
     *
     * @param digits 3 for milliseconds, up to 9; it does not apply to a number that {@link #isSeconds}
     */
    public static @Nullable Instant sinceEpoch(BigDecimal units, int digits) {
        BigDecimal seconds = isSeconds(units) ? units : units.movePointLeft(digits);
        if (!isSeconds(units)
                && (seconds.abs().compareTo(FEWEST_SECONDS) < 0 || seconds.abs().compareTo(MOST_SECONDS) >= 0)) {
            return null;
        }
        BigDecimal whole = seconds.setScale(0, RoundingMode.FLOOR);
        return Instant.ofEpochSecond(
                whole.longValue(),
                seconds.subtract(whole).movePointRight(NANO_DIGITS).longValue());
    }

    /** Whether a number is zero, or has the nine decimals with which Jackson writes other instants and durations. */
    public static boolean isSeconds(BigDecimal number) {
        return number.signum() == 0
                || (number.scale() == NANO_DIGITS && number.abs().compareTo(MOST_SECONDS) < 0);
    }

    /** Reads {@code PT1.5S} and {@code 2 days 00:00:01.5}. A day has 24 hours. */
    public static @Nullable Duration duration(String text) {
        try {
            return Duration.parse(isoDuration(text));
        } catch (DateTimeException _) {
            return null;
        }
    }

    /** Turns {@code 2 days 00:00:01.5} into {@code P2DT00H00M01.5S}, and leaves any other text as it is. */
    public static String isoDuration(String text) {
        Matcher parts = CLOCK_DURATION.matcher(text);
        if (!parts.matches()) {
            return text;
        }
        return (parts.group(2) == null ? "P" : "-P")
                + (parts.group(1) == null ? "" : parts.group(1) + "D")
                + (parts.group(3) == null
                        ? ""
                        : "T%sH%sM%sS".formatted(parts.group(3), parts.group(4), parts.group(5)));
    }

    /** Reads base64 in either alphabet, with or without padding and line breaks, and PostgreSQL's {@code \x00ff}. */
    public static byte @Nullable [] bytes(String text) {
        try {
            if (text.startsWith("\\x")) {
                return HexFormat.of().parseHex(text.substring(2));
            }
            String plain =
                    text.replace("\n", "").replace("\r", "").replace('-', '+').replace('_', '/');
            byte[] bytes = Base64.getDecoder().decode(plain);
            // The decoder drops the last character's spare bits, which are set only in text that is not base64.
            return plain.startsWith(Base64.getEncoder().withoutPadding().encodeToString(bytes)) ? bytes : null;
        } catch (IllegalArgumentException _) {
            return null;
        }
    }
}
