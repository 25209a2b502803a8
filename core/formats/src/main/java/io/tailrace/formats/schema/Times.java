package io.tailrace.formats.schema;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Parses the dates and times of RFC 3339. Each method returns null for any other text, for a leap second, and for a
 * fraction that is finer than a nanosecond.
 */
public final class Times {

    private static final int DATE_LENGTH = "2026-01-31".length();
    private static final int TIME_LENGTH = "12:00:00".length();
    private static final int OFFSET_LENGTH = "+01:00".length();
    private static final int NANO_DIGITS = 9;
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private Times() {}

    /** Parses {@code 2026-01-31}. */
    public static @Nullable LocalDate date(String text) {
        if (text.length() != DATE_LENGTH || text.charAt(4) != '-' || text.charAt(7) != '-') {
            return null;
        }
        int year = digits(text, 0, 4);
        try {
            return year < 0 ? null : LocalDate.of(year, digits(text, 5, 7), digits(text, 8, 10));
        } catch (DateTimeException _) {
            return null;
        }
    }

    /** Parses {@code 12:00:00} and {@code 12:00:00.25}. */
    public static @Nullable LocalTime time(String text) {
        if (text.length() < TIME_LENGTH || text.charAt(2) != ':' || text.charAt(5) != ':') {
            return null;
        }
        try {
            return LocalTime.of(digits(text, 0, 2), digits(text, 3, 5), digits(text, 6, 8), nanos(text));
        } catch (DateTimeException _) {
            return null;
        }
    }

    /** Parses {@code 2026-01-31T12:00:00.25}. */
    public static @Nullable LocalDateTime localDateTime(String text) {
        if (text.length() <= DATE_LENGTH || "Tt".indexOf(text.charAt(DATE_LENGTH)) < 0) {
            return null;
        }
        LocalDate date = date(text.substring(0, DATE_LENGTH));
        LocalTime time = time(text.substring(DATE_LENGTH + 1));
        return date == null || time == null ? null : date.atTime(time);
    }

    /** Parses {@code 2026-01-31T12:00:00.25Z} and {@code 2026-01-31T13:00:00+01:00}. */
    public static @Nullable Instant instant(String text) {
        boolean isUtc = text.endsWith("Z") || text.endsWith("z");
        int end = text.length() - (isUtc ? 1 : OFFSET_LENGTH);
        LocalDateTime local = end < 0 ? null : localDateTime(text.substring(0, end));
        if (local == null || isUtc) {
            return local == null ? null : local.toInstant(ZoneOffset.UTC);
        }
        char sign = text.charAt(end);
        LocalTime offset = time(text.substring(end + 1) + ":00");
        if (offset == null || (sign != '+' && sign != '-')) {
            return null;
        }
        return local.toInstant(ZoneOffset.UTC)
                .plusSeconds(sign == '+' ? -offset.toSecondOfDay() : offset.toSecondOfDay());
    }

    /**
     * Returns a time in whole units; empty if it has a finer fraction or does not fit a long.
     *
     * @param unitsPerSecond 1,000 for milliseconds, up to 1,000,000,000
     */
    public static OptionalLong toUnits(long seconds, int nanos, long unitsPerSecond) {
        long nanosPerUnit = NANOS_PER_SECOND / unitsPerSecond;
        if (nanos % nanosPerUnit != 0) {
            return OptionalLong.empty();
        }
        // The whole seconds of the earliest times overflow, although their sum with the fraction does not.
        int carry = seconds < 0 ? 1 : 0;
        try {
            return OptionalLong.of(Math.addExact(
                    Math.multiplyExact(seconds + carry, unitsPerSecond),
                    nanos / nanosPerUnit - carry * unitsPerSecond));
        } catch (ArithmeticException _) {
            return OptionalLong.empty();
        }
    }

    /** Returns -1 for an invalid fraction. */
    private static int nanos(String time) {
        int start = TIME_LENGTH + 1;
        if (time.length() == TIME_LENGTH) {
            return 0;
        }
        if (time.charAt(TIME_LENGTH) != '.' || time.length() == start) {
            return -1;
        }
        int end = Math.min(time.length(), start + NANO_DIGITS);
        for (int i = end; i < time.length(); i++) {
            if (time.charAt(i) != '0') {
                return -1;
            }
        }
        int nanos = digits(time, start, end);
        for (int i = end; i < start + NANO_DIGITS && nanos > 0; i++) {
            nanos *= 10;
        }
        return nanos;
    }

    /** Returns -1 unless all characters are ASCII digits. */
    private static int digits(String text, int from, int to) {
        int value = 0;
        for (int i = from; i < to; i++) {
            int digit = text.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                return -1;
            }
            value = value * 10 + digit;
        }
        return value;
    }
}
