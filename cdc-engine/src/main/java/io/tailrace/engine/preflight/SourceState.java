package io.tailrace.engine.preflight;

import io.tailrace.schema.Publication;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of the source database's replication state, which {@link PreflightCheck} checks.
 *
 * @param history earlier timelines, oldest first
 * @param flushLsn end of the WAL flushed to disk
 * @param inRecovery whether the server is a standby or still recovering
 * @param walSenderTimeoutMs 0 if disabled
 * @param slot this engine's slot, if it exists
 * @param publication this engine's publication, if it exists
 * @param owner the row of the {@code source} table, if it exists
 * @param rowsExist whether the outbox or command table has rows; empty if this role may not read them
 * @param transaction status of the last position's transaction
 * @param tables the outbox and the command table
 */
public record SourceState(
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
        TransactionStatus transaction,
        List<CapturedTable> tables,
        ServerRun server) {

    /**
     * The server since its last start.
     *
     * @param startMicros when it was started, in microseconds since 1970
     * @param lacksLastCommit whether its WAL is known to lack the last transaction that the engine has read
     */
    public record ServerRun(long startMicros, boolean lacksLastCommit) {}

    /** A transaction's status according to {@code pg_xact_status}. */
    public enum TransactionStatus {
        /** Committed, too old to determine, or not queried. */
        COMMITTED,
        /** Running, prepared, or waiting for a synchronous standby. */
        IN_PROGRESS,
        /** Rolled back, or never begun on this server. */
        ABORTED
    }

    /** A timeline that ended at an LSN, because a standby was promoted or a backup restored. */
    public record TimelineSwitch(int timeline, long endLsn) {}

    /**
     * A row of {@code pg_replication_slots}.
     *
     * @param confirmedLsn {@code confirmed_flush_lsn}; 0 if the slot never became consistent
     * @param activePid the backend that streams from the slot
     * @param walStatus reserved, extended, unreserved or lost
     * @param invalidation why the server invalidated the slot; empty if it is valid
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
     * The row of the {@code source} table, which names the namespace and slot that own the tables.
     *
     * @param slotCreatedLsn the LSN at which the slot was created, if recorded
     * @param started whether a position was ever written
     * @param refusal why this copy's WAL does not continue from the position; empty if none is stored
     */
    public record Owner(
            String namespace,
            String slot,
            String publication,
            Optional<Long> slotCreatedLsn,
            boolean started,
            String refusal) {}

    public SourceState withSlot(Optional<Slot> otherSlot) {
        return with(otherSlot, server);
    }

    public SourceState withoutLastCommit() {
        return with(slot, new ServerRun(server.startMicros(), true));
    }

    private SourceState with(Optional<Slot> otherSlot, ServerRun otherServer) {
        return new SourceState(
                systemId,
                timeline,
                history,
                flushLsn,
                inRecovery,
                walLevel,
                walSenderTimeoutMs,
                otherSlot,
                publication,
                owner,
                rowsExist,
                transaction,
                tables,
                otherServer);
    }
}
