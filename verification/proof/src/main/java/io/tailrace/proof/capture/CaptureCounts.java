package io.tailrace.proof.capture;

import java.util.List;

/**
 * The result of comparing committed rows with the records in the raw topics.
 *
 * @param committed rows in the tables, plus one control message for each cancelled command
 * @param read records in the topics
 * @param missing rows without a record
 * @param duplicated records of a row after its first
 * @param phantoms records of rows that were never committed
 * @param orderViolations rows whose first record follows that of a later row of their key
 * @param examples descriptions of the first few violations
 */
public record CaptureCounts(
        long committed,
        long read,
        long missing,
        long duplicated,
        long phantoms,
        long orderViolations,
        List<String> examples) {

    public CaptureCounts {
        examples = List.copyOf(examples);
    }

    public boolean isClean() {
        return missing == 0 && duplicated == 0 && phantoms == 0 && orderViolations == 0;
    }
}
