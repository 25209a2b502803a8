package io.tailrace.engine.publish;

import io.tailrace.engine.debezium.WalLocation;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.postgres.format.Lsn;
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

    private WalPosition position;
    private boolean resuming;
    private long txId;
    private long lsn;
    private int index;

    /** The heartbeat whose older transactions have not all ended yet. */
    private @Nullable WalLocation pendingHeartbeat;

    public ResumeCursor(WalPosition position) {
        this.position = Objects.requireNonNull(position);
        this.resuming = position.txId() != WalPosition.NO_TRANSACTION;
        this.txId = WalPosition.NO_TRANSACTION;
    }

    /** The position after the last change passed to this cursor. */
    public WalPosition position() {
        return position;
    }

    /** Whether rows may still be skipped. */
    public boolean isResuming() {
        return resuming;
    }

    /**
     * Advances to the next row or message of a transaction.
     *
     * @return true if it is new, false if it is already in Kafka
     */
    public boolean advanceToRow(long previousCommitLsn, long rowTxId, long rowLsn) {
        return advance(previousCommitLsn, rowTxId, rowLsn, false);
    }

    /** Like {@link #advanceToRow} for a heartbeat, which a failover may lose without harm. */
    public boolean advanceToHeartbeat(long previousCommitLsn, long heartbeatTxId, long heartbeatLsn) {
        return advance(previousCommitLsn, heartbeatTxId, heartbeatLsn, true);
    }

    private boolean advance(long previousCommitLsn, long rowTxId, long rowLsn, boolean heartbeat) {
        index = rowTxId == txId && rowLsn == lsn ? index + 1 : 0;
        txId = rowTxId;
        lsn = rowLsn;
        WalPosition.RowLocation row = new WalPosition.RowLocation(txId, lsn, index);
        if ((resuming && position.row().covers(row))
                || position.history().beforeFailover().covers(row)) {
            return false;
        }
        resuming = false;
        // A heartbeat that follows a row in the same transaction counts as a row.
        position = heartbeat && txId != position.txId()
                ? position.atHeartbeat(previousCommitLsn, txId, lsn, index)
                : position.atRow(previousCommitLsn, txId, lsn, index);
        return true;
    }

    /**
     * Advances to a commit marker. Markers are ignored while rows may still be skipped, because they can arrive within
     * the resent transaction. A new row or message ends that phase, at the latest the next heartbeat.
     */
    public void advanceToCommit(long commitLsn) {
        if (!resuming && Lsn.compare(commitLsn, position.commitLsn()) > 0) {
            txId = WalPosition.NO_TRANSACTION;
            position = position.atCommit(commitLsn);
        }
    }

    /** Records the exact commit time of the change that moved the position last. */
    void recordLastCommit(long micros) {
        position = position.withLastCommit(micros);
    }

    /** Goes back to the position before a row that must not be published. The cursor cannot advance afterwards. */
    void stopAt(WalPosition before) {
        position = before;
    }

    /** Records the commit time of the last transaction. */
    void recordCommitTime(long commitMs) {
        position = position.withReadUpTo(commitMs);
    }

    /**
     * Records the oldest transaction that was open when a heartbeat was written. If it is newer than an earlier
     * heartbeat, every transaction that wrote before that heartbeat has ended and has been read.
     */
    void recordOldestOpenXid(WalLocation heartbeat, long oldestXid) {
        if (pendingHeartbeat != null) {
            // The cast compares ids across a wraparound.
            if ((int) (oldestXid - pendingHeartbeat.txId()) <= 0) {
                return;
            }
            position = position.withOpenSince(pendingHeartbeat.commitMicros() / 1_000);
        }
        pendingHeartbeat = heartbeat;
    }
}
