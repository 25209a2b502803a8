package io.tailrace.postgres.format;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses, formats and compares PostgreSQL log sequence numbers (LSNs), such as {@code 16/B374D848}. */
public final class Lsn {

    private static final Pattern PATTERN = Pattern.compile("(\\p{XDigit}{1,8})/(\\p{XDigit}{1,8})");

    private Lsn() {}

    public static String format(long lsn) {
        return "%X/%X".formatted(lsn >>> 32, lsn & 0xFFFF_FFFFL);
    }

    /** @throws IllegalArgumentException if the text is not an LSN */
    public static long parse(String text) {
        Matcher matcher = PATTERN.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a valid LSN; expected a PostgreSQL WAL location such as 0/16B3748");
        }
        return Long.parseLong(matcher.group(1), 16) << 32 | Long.parseLong(matcher.group(2), 16);
    }

    /** Compares two LSNs as unsigned numbers. */
    public static int compare(long left, long right) {
        return Long.compareUnsigned(left, right);
    }
}
