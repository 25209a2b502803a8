package io.tailrace.contract;

/** Writes a count with its noun, for messages. */
public final class Plural {

    private Plural() {}

    /**
     * Returns "1 row" or "2,000 rows".
     *
     * @param noun the singular of a noun whose plural adds an s
     */
    public static String of(long count, String noun) {
        return "%,d %s%s".formatted(count, noun, count == 1 ? "" : "s");
    }
}
