package io.tailrace.operations.status;

import io.tailrace.contract.Plural;
import io.tailrace.operations.DurationText;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Writes the figures of a status for people. A small amount is never rounded to zero. */
public final class Amounts {

    private static final List<String> BYTE_UNITS = List.of("bytes", "KiB", "MiB", "GiB", "TiB");

    private Amounts() {}

    public static String number(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    /** Writes an estimate with two digits, as in "about 1,200". */
    public static String number(long value, boolean isEstimate) {
        return isEstimate ? "about " + number(roughly(value)) : number(value);
    }

    public static String bytes(long bytes) {
        long amount = bytes;
        int unit = 0;
        while (amount >= 10_000 && unit < BYTE_UNITS.size() - 1) {
            amount /= 1_024;
            unit++;
        }
        return number(amount) + " " + BYTE_UNITS.get(unit);
    }

    public static String duration(Duration duration) {
        return DurationText.of(Duration.ofSeconds(Math.max(1, duration.toSeconds())));
    }

    static String rate(double rowsPerSecond) {
        return rowsPerSecond < 1
                ? Plural.of(Math.max(1, Math.round(rowsPerSecond * 60)), "row") + "/min"
                : Plural.of(Math.round(rowsPerSecond), "row") + "/s";
    }

    /** Keeps two digits of an estimate. */
    static long roughly(long value) {
        return new BigDecimal(value).round(new MathContext(2)).longValue();
    }
}
