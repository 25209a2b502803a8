package io.tailrace.engine.source;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Places in the write-ahead log as 64-bit numbers, and the text form of PostgreSQL: {@code 16/B374D848}. */
public final class Lsn {

    private static final Pattern TEXT = Pattern.compile("(\\p{XDigit}{1,8})/(\\p{XDigit}{1,8})");

    private Lsn() {}

    /** As PostgreSQL prints it. */
    public static String text(long lsn) {
        return "%X/%X".formatted(lsn >>> 32, lsn & 0xFFFF_FFFFL);
    }

    /**
     * As PostgreSQL reads it.
     *
     * @throws IllegalArgumentException when the text is no LSN
     */
    public static long parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("'" + text + "' is no LSN");
        }
        return Long.parseLong(parts.group(1), 16) << 32 | Long.parseLong(parts.group(2), 16);
    }

    /** Which of the two lies further on; LSNs are unsigned. */
    public static int compare(long left, long right) {
        return Long.compareUnsigned(left, right);
    }
}
