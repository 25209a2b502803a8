package io.tailrace.engine.publish;

import io.tailrace.engine.log.LogPoint;
import io.tailrace.engine.source.Lsn;
import io.tailrace.engine.source.Position;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the position in the WAL stream and, after a restart, skips the rows that are already in Kafka. The server
 * resends every transaction that committed after the position's {@code commitLsn}. Only the first of them can be partly
 * published, because a position names one transaction.
 *
 * <p>Never compare {@code lsn} across transactions: commit LSNs increase, but the rows of concurrent transactions
 * interleave. Within a transaction {@code lsn} never decreases. Changes can share an LSN (COPY, multi-row INSERT, a
 * message and the next row), but their order is fixed, so an index distinguishes them. A 32-bit {@code txId} suffices,
 * because it is compared only within one resume.
 *
 * <p>Crash points, where P is the last committed position and P' the position after the current Kafka transaction:
 *
 * <pre>
 * crash                                   Kafka has                  next run
 * before or while rows are sent           P, batch aborted           reads the whole batch again
 * after the last send, before the commit  P, batch aborted           the same
 * during the commit                       P or P'                    initTransactions() commits or aborts, then
 *                                                                    the resulting position is read
 * after the commit, before markProcessed  P', slot at P or older     reads from P'.commitLsn, skips up to P'.lsn
 *                                                                    and P'.index
 * after markProcessed, before LSN flush   P', slot at P or older     the same
 * after the LSN flush                     P', slot at P'.commitLsn   the same
 * server crash moves the slot back        P', slot older than P      the same: it starts at P', not at the slot
 * batch ends within a transaction         P' names the transaction   reads it from BEGIN, skips rows up to P'
 * batch ends within the rows of one COPY  P' names the index         the same, by index
 * batch ends at a commit                  P' names no transaction    skips nothing
 * </pre>
 *
 * <p>Not thread-safe. A cursor must not be used after a batch has failed.
 */
public final class ResumeCursor {

    private Position position;
    private boolean searching;
    private long txId;
    private long lsn;
    private int index;

    /** The heartbeat whose older transactions have not all ended yet. */
    private @Nullable LogPoint awaited;

    public ResumeCursor(Position position) {
        this.position = Objects.requireNonNull(position);
        this.searching = position.txId() != Position.NO_TRANSACTION;
        this.txId = Position.NO_TRANSACTION;
    }

    /** The position after the last change passed to this cursor. */
    public Position position() {
        return position;
    }

    /** Whether rows may still be skipped. */
    public boolean isSearching() {
        return searching;
    }

    /**
     * Advances to the next row or message of a transaction.
     *
     * @return true if it is new, false if it is already in Kafka
     */
    public boolean takeRow(long commitBefore, long rowTxId, long rowLsn) {
        return take(commitBefore, rowTxId, rowLsn, false);
    }

    /** Like {@link #takeRow} for a heartbeat, which a failover may lose without harm. */
    public boolean takeHeartbeat(long commitBefore, long itsTxId, long itsLsn) {
        return take(commitBefore, itsTxId, itsLsn, true);
    }

    private boolean take(long commitBefore, long rowTxId, long rowLsn, boolean heartbeat) {
        index = rowTxId == txId && rowLsn == lsn ? index + 1 : 0;
        txId = rowTxId;
        lsn = rowLsn;
        Position.Row row = new Position.Row(txId, lsn, index);
        if ((searching && position.row().covers(row))
                || position.past().beforeFailover().covers(row)) {
            return false;
        }
        searching = false;
        // A heartbeat that follows a row in the same transaction counts as a row.
        position = heartbeat && txId != position.txId()
                ? position.atHeartbeat(commitBefore, txId, lsn, index)
                : position.atRow(commitBefore, txId, lsn, index);
        return true;
    }

    /**
     * Advances to a commit marker. Markers are ignored while rows may still be skipped, because they can arrive within
     * the resent transaction. A new row or message ends that phase, at the latest the next heartbeat.
     */
    public void takeCommit(long commitLsn) {
        if (!searching && Lsn.compare(commitLsn, position.commitLsn()) > 0) {
            txId = Position.NO_TRANSACTION;
            position = position.atCommit(commitLsn);
        }
    }

    /** Records the commit time of the last transaction. */
    void committedAt(long commitMs) {
        position = position.readUpTo(commitMs);
    }

    /**
     * Records the oldest transaction that was open when a heartbeat was written. If it is newer than an earlier
     * heartbeat, every transaction that wrote before that heartbeat has ended and has been read.
     */
    void takeOldestOpen(LogPoint heartbeat, long oldestXid) {
        if (awaited != null) {
            // The cast compares ids across a wraparound.
            if ((int) (oldestXid - awaited.txId()) <= 0) {
                return;
            }
            position = position.openSince(awaited.commitMicros() / 1_000);
        }
        awaited = heartbeat;
    }
}
