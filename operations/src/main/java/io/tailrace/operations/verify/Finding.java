package io.tailrace.operations.verify;

import io.tailrace.contract.name.Topics;
import java.time.Instant;
import java.util.Locale;
import java.util.UUID;

/**
 * A row that is missing or doubled.
 *
 * @param key the ordering key; empty if the row has none
 * @param evidence what was found where, as a clause
 * @param since when the row was inserted or committed
 * @param copies how often a doubled event exists; 0 for a missing row
 * @param rawPartition with {@code rawOffset}, the raw record of an event that was not delivered; otherwise -1
 * @param content tells apart the skipped events that share an id; otherwise 0
 */
public record Finding(
        String channel,
        UUID id,
        String name,
        String key,
        Fault fault,
        String evidence,
        Instant since,
        int copies,
        int rawPartition,
        long rawOffset,
        long content) {

    /** What went wrong, which determines the remedy. */
    public enum Fault {
        /** The raw topic lacks an event of the outbox. */
        NOT_CAPTURED,
        /** The router has passed an event, and a destination lacks it. */
        NOT_DELIVERED,
        /** Nothing will bring a pending row to an executor. */
        NOT_DISPATCHED,
        /** A dead row has no dead letter. */
        NO_DEAD_LETTER,
        /** A subscription has passed an event without handling it. */
        SKIPPED,
        /** A subscription skips an event, because its inbox has the id for a different event. */
        SHARED_ID,
        /** An event has arrived without the payload that its transaction committed. */
        NO_PAYLOAD,
        /** Like {@link #NOT_CAPTURED}, but a recovery would also publish later events whose raw records were deleted. */
        RAW_DELETED,
        /** An event is in the raw topic or in a destination more than once. */
        DOUBLED;

        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    static Finding of(String channel, Fact row, Fault fault, String evidence, int copies) {
        boolean hasRaw = fault == Fault.NOT_DELIVERED;
        return new Finding(
                channel,
                row.id(),
                row.name(),
                row.key(),
                fault,
                evidence,
                Instant.ofEpochMilli(Math.min(row.committed(), row.time())),
                copies,
                hasRaw ? row.partition() : -1,
                hasRaw ? row.offset() : -1,
                fault == Fault.SHARED_ID ? ((Fact.Content) row.detail()).digest() : 0);
    }

    Finding with(Fault other) {
        return new Finding(channel, id, name, key, other, evidence, since, copies, rawPartition, rawOffset, content);
    }

    public Verdict verdict() {
        return fault == Fault.DOUBLED ? Verdict.DOUBLED : Verdict.MISSING;
    }

    /** A subscription's pending event blocks its key until it is replayed or cancelled, so no operator may hide it. */
    public boolean canBeAccepted() {
        return fault != Fault.NOT_DISPATCHED || channel.equals(Topics.COMMANDS);
    }

    /** What an operator accepts about this row. A further copy, or a further event with its id, is reported again. */
    String acceptance() {
        return channel + "/" + verdict().text() + "/" + (fault == Fault.SHARED_ID ? Long.toHexString(content) : copies);
    }
}
