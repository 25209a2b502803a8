package io.tailrace.engine.source;

import io.tailrace.schema.Publication;
import java.util.List;
import java.util.Optional;

/**
 * What a source says of itself: read at one moment, judged by {@link Preflight}.
 *
 * @param systemId of the cluster
 * @param timeline it is on
 * @param history the timelines before, oldest first
 * @param flushLsn end of the log that is safe on disk
 * @param inRecovery whether it is a standby or still recovers
 * @param walLevel setting
 * @param walSenderTimeoutMs setting, 0 = never
 * @param slot the slot of this engine, if it exists
 * @param publication the publication of this engine, if it exists
 * @param owner the row that says whose the tables are, if there is one
 * @param rowsExist whether outbox or command table hold rows; empty when this role may not look
 * @param transaction status of the transaction that the last position lies in
 */
public record SourceFacts(
        String systemId,
        int timeline,
        List<TimelineSwitch> history,
        long flushLsn,
        boolean inRecovery,
        String walLevel,
        long walSenderTimeoutMs,
        Optional<Slot> slot,
        Optional<Publication> publication,
        Optional<Owner> owner,
        Optional<Boolean> rowsExist,
        TransactionStatus transaction) {

    /** What the server knows of a transaction. */
    public enum TransactionStatus {
        /** Committed, too old to tell, or not asked for. */
        COMMITTED,
        /** Running, prepared, or waiting for a synchronous standby. */
        IN_PROGRESS,
        /** Rolled back, or never begun on this server. */
        ABORTED
    }

    /** A timeline that ended at an LSN, because a standby was promoted or a backup restored. */
    public record TimelineSwitch(int timeline, long endLsn) {}

    /**
     * A replication slot.
     *
     * @param confirmedLsn everything before it is let go; 0 when the slot was never ready
     * @param activePid the backend that streams from it
     * @param walStatus reserved, extended, unreserved or lost
     * @param invalidation why the server has given it up, empty text when it has not
     */
    public record Slot(
            String type,
            String plugin,
            String database,
            long confirmedLsn,
            Optional<Integer> activePid,
            String walStatus,
            String invalidation) {}

    /**
     * The row of the source table.
     *
     * @param slotCreatedLsn where the slot began, if it was noted
     * @param started whether a position was ever written
     * @param refusal why the log of this copy of the database does not continue the position; empty if none is stored
     */
    public record Owner(
            String namespace,
            String slot,
            String publication,
            Optional<Long> slotCreatedLsn,
            boolean started,
            String refusal) {}

    /** The same with the slot as it was seen at another moment. */
    public SourceFacts withSlot(Optional<Slot> seen) {
        return new SourceFacts(
                systemId,
                timeline,
                history,
                flushLsn,
                inRecovery,
                walLevel,
                walSenderTimeoutMs,
                seen,
                publication,
                owner,
                rowsExist,
                transaction);
    }
}
