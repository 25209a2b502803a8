package io.tailrace.engine.mapping;

import java.time.Instant;

/**
 * Formats timestamps like {@link Instant#toString}, but faster. Consecutive commits mostly fall in the same second, so
 * the text up to the seconds is cached. Not thread-safe.
 */
final class InstantFormatter {

    private static final int MICROS_PER_SECOND = 1_000_000;

    private long cachedSecond = Long.MIN_VALUE;
    private String cachedPrefix = "";

    /** Formats a time given in microseconds since 1970. */
    String format(long micros) {
        long epochSecond = Math.floorDiv(micros, (long) MICROS_PER_SECOND);
        int fraction = Math.floorMod(micros, MICROS_PER_SECOND);
        if (epochSecond != cachedSecond) {
            String text = Instant.ofEpochSecond(epochSecond).toString();
            cachedSecond = epochSecond;
            cachedPrefix = text.substring(0, text.length() - 1);
        }
        if (fraction == 0) {
            return cachedPrefix + "Z";
        }
        // The extra leading digit preserves leading zeros.
        return fraction % 1000 == 0
                ? cachedPrefix + "." + Integer.toString(1000 + fraction / 1000).substring(1) + "Z"
                : cachedPrefix + "."
                        + Integer.toString(MICROS_PER_SECOND + fraction).substring(1) + "Z";
    }
}
