package io.tailrace.engine.preflight;

import io.tailrace.contract.StartRefused;
import io.tailrace.postgres.format.Lsn;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the advice for an engine that refuses to start because of a gap in the WAL: the gap's LSN range, the possible
 * losses and the recovery commands.
 */
public final class RecoveryAdvice {

    private static final String CHOICES = "\n  Choose one, with --source if there are several:"
            + "\n    tailrace engine recover --from-table --dry-run   counts the rows missing from the raw topics; changes nothing"
            + "\n    tailrace engine recover --from-table             publishes each missing row once and resets the position"
            + "\n    tailrace engine recover --accept-gap --why WHY  publishes nothing, records the gap and resets the position";

    /** Follows an SQL statement that repairs a publication which may have skipped rows. */
    static final String AFTER_REPAIR =
            "\n  Then count the skipped rows: tailrace engine recover --from-table --dry-run,"
                    + " and publish them: tailrace engine recover --from-table";

    private static final String LOSSES =
            " Possibly lost: rows committed in it that are not in the raw topics, and all actions on"
                    + "\n  commands (cancel, reschedule, run now, requeue) that were committed in it, which existed only in the WAL";

    private static final String WAYS_OUT = ".\n  " + StartRefused.COPY_ADVICE + ". Otherwise recover." + CHOICES;

    private RecoveryAdvice() {}

    /** Leaves the advice for a gap only in the first refusal that has it, because one recovery closes all gaps. */
    public static List<String> once(List<String> refusals) {
        List<String> shortened = new ArrayList<>();
        boolean isGiven = false;
        for (String refusal : refusals) {
            shortened.add(isGiven ? refusal.replace(LOSSES + WAYS_OUT, "") : refusal);
            isGiven |= refusal.contains(LOSSES + WAYS_OUT);
        }
        return List.copyOf(shortened);
    }

    /** Advice for a gap between two LSNs of this database. */
    static String forGap(long from, long to) {
        return forGapSince(Lsn.format(from), to);
    }

    /** Advice for a gap that starts on another cluster or timeline. */
    static String forGapSince(String from, long to) {
        return describeGap(from, to) + WAYS_OUT;
    }

    /** Advice for a gap that can be closed only after the publication is repaired. */
    static String forGapAfterRepair(long from, long to) {
        return AFTER_REPAIR + describeGap(Lsn.format(from), to);
    }

    /** The refusal of an engine that has met a row which it cannot read whole. */
    public static String forUnreadableRow(String problem, long lsn) {
        return "Capture has stopped at %s, because %s. The table or the publication was altered when the row was written,"
                        .formatted(Lsn.format(lsn), problem)
                + " and the WAL keeps that shape. Undo the change if it is still in force. This row and later ones are in"
                + " the tables, and not yet in the raw topics."
                + CHOICES
                + "\n  Accepting this gap keeps the slot, and skips only the rows that cannot be read.";
    }

    /** Shortens a refusal for a log, in whose single line the table of choices cannot be read. */
    public static String forLog(String refusal) {
        return refusal.replace(
                CHOICES,
                " To recover: tailrace engine recover --from-table (tailrace engine check lists all choices).");
    }

    static String alternative(String action) {
        return "\n    or " + action;
    }

    private static String describeGap(String from, long to) {
        return "\n  Gap: from %s to %s.".formatted(from, Lsn.format(to)) + LOSSES;
    }
}
