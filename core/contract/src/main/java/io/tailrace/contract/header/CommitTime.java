package io.tailrace.contract.header;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Parses a row's commit time from the {@code ce_time} header.
 *
 * <p>The engine's format, {@code 2026-01-31T23:59:59.123456Z} with an optional fraction, has a fast path, because
 * {@link Instant#parse} would take a large share of the time per row. Other formats fall back to that method.
 */
public final class CommitTime {

    private static final String TEMPLATE = "0000-00-00T00:00:00.000000000";

    private static final int DECIMAL_POINT_INDEX = TEMPLATE.indexOf('.');

    private CommitTime() {}

    /** Returns the commit time in epoch milliseconds; empty if the header is absent, invalid or out of range. */
    public static OptionalLong of(Headers headers) {
        String text = headers.textOrNull(HeaderName.CE_TIME);
        return text == null ? OptionalLong.empty() : parseMillis(text);
    }

    /** Returns epoch milliseconds, or empty if the text is not a valid instant. */
    static OptionalLong parseMillis(String text) {
        try {
            return OptionalLong.of(
                    isEngineFormat(text)
                            ? parseEngineFormat(text)
                            : Instant.parse(text).toEpochMilli());
        } catch (DateTimeException | ArithmeticException _) {
            return OptionalLong.empty();
        }
    }

    private static boolean isEngineFormat(String text) {
        int last = text.length() - 1;
        if (last < DECIMAL_POINT_INDEX
                || last == DECIMAL_POINT_INDEX + 1
                || last > TEMPLATE.length()
                || text.charAt(last) != 'Z') {
            return false;
        }
        for (int i = 0; i < last; i++) {
            boolean fits = TEMPLATE.charAt(i) == '0' ? isDigit(text.charAt(i)) : TEMPLATE.charAt(i) == text.charAt(i);
            if (!fits) {
                return false;
            }
        }
        // Leap seconds and 24:00 are left to Instant.parse.
        return parseInt(text, 11, 13) < 24 && parseInt(text, 14, 16) < 60 && parseInt(text, 17, 19) < 60;
    }

    private static long parseEngineFormat(String text) {
        LocalDate day = LocalDate.of(parseInt(text, 0, 4), parseInt(text, 5, 7), parseInt(text, 8, 10));
        long seconds = TimeUnit.DAYS.toSeconds(day.toEpochDay())
                + parseInt(text, 11, 13) * 3_600L
                + parseInt(text, 14, 16) * 60L
                + parseInt(text, 17, 19);
        return seconds * 1_000 + fractionMillis(text);
    }

    /** Returns the first three fractional digits, padded with zeros. */
    private static int fractionMillis(String text) {
        int millis = 0;
        for (int i = DECIMAL_POINT_INDEX + 1; i <= DECIMAL_POINT_INDEX + 3; i++) {
            int digit = i < text.length() - 1 ? text.charAt(i) - '0' : 0;
            millis = millis * 10 + digit;
        }
        return millis;
    }

    /** The characters are known to be digits. */
    private static int parseInt(String text, int from, int to) {
        int number = 0;
        for (int i = from; i < to; i++) {
            number = number * 10 + text.charAt(i) - '0';
        }
        return number;
    }

    private static boolean isDigit(char character) {
        return character >= '0' && character <= '9';
    }
}
