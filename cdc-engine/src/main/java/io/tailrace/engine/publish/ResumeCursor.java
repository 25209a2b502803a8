package io.tailrace.engine.publish;

import io.tailrace.engine.log.LogPoint;
import io.tailrace.engine.source.Lsn;
import io.tailrace.engine.source.Position;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What of a stream is new, and the position after it. A run is made to replay everything that committed after {@code
 * P.commitLsn}, from the BEGIN of the first such transaction; of that transaction some rows may be in Kafka already, and only of that
 * one, because a position names one transaction. They are skipped by their place within it.
 *
 * <p>Never compare {@code lsn} across transactions: commits rise, the rows of transactions that ran side by side do not. Within one
 * transaction {@code lsn} rises, and rows that share one (COPY, multi-row INSERT) come in the same order every time, so an index tells
 * them apart. {@code txId} has 32 bits, which is enough: it is compared only with the transactions of one resume.
 *
 * <p>Where a crash can fall, and what the next run does (P = last position committed to Kafka; a batch here is what one Kafka transaction holds):
 *
 * <pre>
 * crash                                     Kafka has                next run
 * before or while rows are sent             P, batch aborted         replays after P, the whole batch again
 * after the last send, before the commit    P, batch aborted         the same
 * while the commit is under way             P or P'                  initTransactions() ends it one way or the other, then reads
 *                                                                    the position of whichever it was
 * after the commit, before markProcessed    P', slot at P or older   replays after P'.commitLsn, skips up to P'.lsn and P'.index
 * after markProcessed, before LSN flush     P', slot at P or older   the same
 * after the LSN flush                       P', slot at P'.commitLsn the same
 * server crash, slot goes back              P', slot older than P    the same: the replay begins at P', not at the slot
 * batch ends within a transaction           P' names it              its BEGIN comes again, its rows up to P' are skipped
 * batch ends within the rows of one COPY    P' names its index       the same, by index
 * batch ends at a commit                    P' names no transaction  nothing is skipped
 * </pre>
 *
 * <p>Not thread-safe. A cursor that has seen a batch fail is of no further use: the run ends with it.
 */
public final class ResumeCursor {

    private Position position;
    private boolean searching;
    private long txId;
    private long lsn;
    private int index;

    /** The heartbeat whose older transactions have not all ended yet. */
    private @Nullable LogPoint awaited;

    /** Continues at a position. */
    public ResumeCursor(Position position) {
        this.position = Objects.requireNonNull(position);
        this.searching = position.txId() != Position.NO_TRANSACTION;
        this.txId = Position.NO_TRANSACTION;
    }

    /** Up to and including everything that was taken. */
    public Position position() {
        return position;
    }

    /** Whether rows may still be skipped. */
    public boolean isSearching() {
        return searching;
    }

    /**
     * Takes the next row or message of a transaction.
     *
     * @return true when it is new, false when Kafka has it already
     */
    public boolean takeRow(long commitBefore, long rowTxId, long rowLsn) {
        return take(commitBefore, rowTxId, rowLsn, false);
    }

    /** The same of a heartbeat, whose loss would be none. */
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
        // One in the transaction of a row is part of it, and stands behind the row.
        position = heartbeat && txId != position.txId()
                ? position.atHeartbeat(commitBefore, txId, lsn, index)
                : position.atRow(commitBefore, txId, lsn, index);
        return true;
    }

    /**
     * Takes a sign that everything up to a commit was passed. While rows may still be skipped it says nothing: such signs come at
     * any moment, also within the transaction that comes again, and only a row or message of another transaction ends that. One is
     * never far: every heartbeat is a message in a transaction of its own.
     */
    public void takeCommit(long commitLsn) {
        if (!searching && Lsn.compare(commitLsn, position.commitLsn()) > 0) {
            txId = Position.NO_TRANSACTION;
            position = position.atCommit(commitLsn);
        }
    }

    /** Notes the commit time of the transaction that was taken last. */
    void committedAt(long commitMs) {
        position = position.readUpTo(commitMs);
    }

    /**
     * Takes the oldest transaction that was open when a heartbeat was written. If that is younger than an earlier heartbeat, every
     * transaction that wrote before the earlier one has ended, and has been read.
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
