package io.tailrace.executor.inbound;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Optional;

/** Reads the sender's time of an event. The time only informs, so a wrong one never makes a record unreadable. */
final class EventTimes {

    private static final Instant END_OF_TIME = Instant.parse("9999-12-31T23:59:59Z");

    /** The longest form in UTC, with a zero for each digit, and without its final Z. */
    private static final String UTC_FORM = "0000-00-00T00:00:00.000000000";

    private static final int SECONDS_END = UTC_FORM.indexOf('.');

    private EventTimes() {}

    /** Returns empty unless the text is a plausible time in RFC 3339. */
    static Optional<Instant> parse(String text) {
        try {
            return plausible(
                    isUtc(text) ? parseUtc(text) : OffsetDateTime.parse(text).toInstant());
        } catch (DateTimeException invalid) {
            return Optional.empty();
        }
    }

    static Optional<Instant> plausible(Instant time) {
        return time.isBefore(Instant.EPOCH) || time.isAfter(END_OF_TIME) ? Optional.empty() : Optional.of(time);
    }

    private static boolean isUtc(String text) {
        int end = text.length() - 1;
        boolean fits = end >= SECONDS_END && end <= UTC_FORM.length() && text.charAt(end) == 'Z';
        for (int i = 0; fits && i < end; i++) {
            char c = text.charAt(i);
            fits = UTC_FORM.charAt(i) == '0' ? (c >= '0' && c <= '9') : c == UTC_FORM.charAt(i);
        }
        return fits;
    }

    /** The JDK's general parser would take a third of the time that a record needs to be decoded. */
    private static Instant parseUtc(String text) {
        return LocalDateTime.of(
                        number(text, 0, 4),
                        number(text, 5, 7),
                        number(text, 8, 10),
                        number(text, 11, 13),
                        number(text, 14, 16),
                        number(text, 17, SECONDS_END),
                        number(text, SECONDS_END + 1, UTC_FORM.length()))
                .toInstant(ZoneOffset.UTC);
    }

    /** The digits that a short fraction lacks are zeros. */
    private static int number(String text, int start, int end) {
        int number = 0;
        for (int i = start; i < end; i++) {
            number = number * 10 + (i < text.length() - 1 ? text.charAt(i) - '0' : 0);
        }
        return number;
    }
}
