package io.tailrace.engine.source;

/**
 * Builds the advice at the end of a refusal message: the LSN range of the gap, the possible losses and the recovery
 * commands.
 */
final class WayOut {

    private static final String CHOICES = "\n  Choose one, with --source if there are several:"
            + "\n    tailrace engine recover --from-table --dry-run   counts the rows missing from the raw topics; changes nothing"
            + "\n    tailrace engine recover --from-table             publishes each missing row once and resets the position"
            + "\n    tailrace engine recover --accept-gap --note WHY  publishes nothing, records the gap and resets the position";

    /** Follows an SQL statement that repairs a publication which may have skipped rows. */
    static final String AFTERWARDS = "\n  Then count the skipped rows: tailrace engine recover --from-table --dry-run,"
            + " and publish them: tailrace engine recover --from-table";

    private WayOut() {}

    /** Advice for a gap between two LSNs of this database. */
    static String of(long from, long to) {
        return since(Lsn.text(from), to);
    }

    /** Advice for a gap that starts on another cluster or timeline. */
    static String since(String from, long to) {
        return gap(from, to) + CHOICES;
    }

    /** Advice for a gap that can be closed only after the publication is repaired. */
    static String then(long from, long to) {
        return AFTERWARDS + gap(Lsn.text(from), to);
    }

    static String or(String what) {
        return "\n    or " + what;
    }

    private static String gap(String from, long to) {
        return "\n  Gap: from %s to %s. Possibly lost: rows committed in it that are not in the raw topics, and all actions on"
                        .formatted(from, Lsn.text(to))
                + "\n  commands (cancel, reschedule, run now, requeue) that were committed in it, which existed only in the WAL";
    }
}
