package io.tailrace.engine.capture;

import java.time.Instant;

/**
 * Formats timestamps like {@link Instant#toString}, but faster. Consecutive commits mostly fall in the same second, so
 * the text up to the seconds is cached. Not thread-safe.
 */
final class InstantText {

    private static final int MICROS = 1_000_000;

    private long second = Long.MIN_VALUE;
    private String beginning = "";

    /** Formats a time given in microseconds since 1970. */
    String of(long micros) {
        long whole = Math.floorDiv(micros, (long) MICROS);
        int rest = Math.floorMod(micros, MICROS);
        if (whole != second) {
            String text = Instant.ofEpochSecond(whole).toString();
            second = whole;
            beginning = text.substring(0, text.length() - 1);
        }
        if (rest == 0) {
            return beginning + "Z";
        }
        // The extra leading digit preserves leading zeros.
        return rest % 1000 == 0
                ? beginning + "." + Integer.toString(1000 + rest / 1000).substring(1) + "Z"
                : beginning + "." + Integer.toString(MICROS + rest).substring(1) + "Z";
    }
}
