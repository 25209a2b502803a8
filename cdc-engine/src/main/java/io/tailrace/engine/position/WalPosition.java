package io.tailrace.engine.position;

import io.tailrace.postgres.format.Lsn;
import io.tailrace.postgres.format.PositionJson;
import io.tailrace.postgres.format.PositionJson.Field;

/**
 * The point in the WAL up to which a source's rows have been published to Kafka. It is committed in the same Kafka
 * transaction as the rows, so the two always agree.
 *
 * <p>Everything up to {@code commitLsn} is published. So are the rows of the next transaction, {@code txId}, up to and
 * including {@code lsn} and {@code index}. Only commit LSNs increase across transactions; {@code lsn} is meaningful
 * only within its transaction.
 *
 * @param systemId the cluster's id from {@code IDENTIFY_SYSTEM}
 * @param timeline the timeline of the LSNs
 * @param epoch the raw topics' epoch, written to {@code tailrace-seq}
 * @param commitLsn end of the last commit before the current transaction
 * @param txId 32-bit id of the current transaction; {@value #NO_TRANSACTION} if none has started since that commit
 * @param lsn LSN of that transaction's last published row or message
 * @param index zero-based index of that row among those with the same LSN, as in a COPY or multi-row INSERT
 * @param rowsLsn the commit after which only heartbeats were read; {@value #UNKNOWN_LSN} if the commit of the last rows
 *     has not been read or recorded
 * @param history details needed after a gap or a failover
 * @param resourceIds the publication and topics for which this position is valid
 */
public record WalPosition(
        String systemId,
        int timeline,
        String slot,
        int epoch,
        long commitLsn,
        long txId,
        long lsn,
        int index,
        long rowsLsn,
        ReadHistory history,
        ResourceIds resourceIds) {

    public static final long NO_TRANSACTION = 0;

    public static final long UNKNOWN_LSN = 0;

    public static final int FIRST_EPOCH = 1;

    /**
     * The ids of the publication and raw topics for which a position is valid. They reveal an object that was recreated
     * under the same name. A value is empty if it was not recorded.
     *
     * @param publication a publication cannot decode WAL written before its creation
     * @param publicationVersion changes whenever the publication or its table list is altered
     * @param refusal why the publication may have skipped rows. Only a recovery clears it.
     */
    public record ResourceIds(
            String publication, String rawEvents, String rawCommands, String publicationVersion, String refusal) {

        /** For positions that were written without ids. */
        public static final ResourceIds UNKNOWN = new ResourceIds("", "", "");

        /** Creates ids with no refusal that match any version of the publication. */
        public ResourceIds(String publication, String rawEvents, String rawCommands) {
            this(publication, rawEvents, rawCommands, "", "");
        }

        public ResourceIds withRefusal(String reason) {
            return new ResourceIds(publication, rawEvents, rawCommands, publicationVersion, reason);
        }
    }

    /** Identifies a row or message within its transaction. */
    public record RowLocation(long txId, long lsn, int index) {

        public static final RowLocation NONE = new RowLocation(NO_TRANSACTION, 0, 0);

        /** Whether the other is this row, or an earlier one of the same transaction. */
        public boolean covers(RowLocation other) {
            int order = Lsn.compare(other.lsn, lsn);
            return other.txId == txId && (order < 0 || (order == 0 && other.index <= index));
        }
    }

    /**
     * Details of the WAL already read, needed by a recovery or after a failover. Times are milliseconds since 1970 by
     * the database's clock, and 0 if unknown.
     *
     * @param readUpToMs commit time of the last transaction that was read
     * @param openSinceMs no unread transaction wrote before this time
     * @param beforeFailover the last row published on an earlier timeline. If its transaction was prepared and the
     *     failover lost the commit, it can commit again after other transactions.
     * @param lastCommitMicros the exact commit time of the transaction {@code txId} or, without one, of the commit at
     *     {@code commitLsn}. It tells this WAL from that of a restored copy.
     * @param serverStartMicros when the server was started that is known to have this WAL
     * @param unreadableUpTo rows up to this LSN that cannot be read whole are skipped; {@value #UNKNOWN_LSN} for none.
     *     The engine sets it to such a row, together with a refusal. Accepting that gap raises it.
     */
    public record ReadHistory(
            long readUpToMs,
            long openSinceMs,
            RowLocation beforeFailover,
            long lastCommitMicros,
            long serverStartMicros,
            long unreadableUpTo) {

        ReadHistory withTimes(long readMs, long openMs) {
            return new ReadHistory(readMs, openMs, beforeFailover, lastCommitMicros, serverStartMicros, unreadableUpTo);
        }

        ReadHistory withMarks(long commitMicros, long startMicros, long unreadableLsn) {
            return new ReadHistory(readUpToMs, openSinceMs, beforeFailover, commitMicros, startMicros, unreadableLsn);
        }

        /** The commit time belongs to the previous position, and an accepted gap ends once it is passed. */
        ReadHistory movedTo(long commitLsn) {
            long unreadable = Lsn.compare(commitLsn, unreadableUpTo) < 0 ? unreadableUpTo : UNKNOWN_LSN;
            return lastCommitMicros == 0 && unreadable == unreadableUpTo
                    ? this
                    : withMarks(0, serverStartMicros, unreadable);
        }
    }

    /** Creates a position without history or resource ids. */
    public WalPosition(
            String systemId, int timeline, String slot, int epoch, long commitLsn, long txId, long lsn, int index) {
        this(
                systemId,
                timeline,
                slot,
                epoch,
                commitLsn,
                txId,
                lsn,
                index,
                UNKNOWN_LSN,
                new ReadHistory(0, 0, RowLocation.NONE, 0, 0, UNKNOWN_LSN),
                ResourceIds.UNKNOWN);
    }

    /** Returns the position at the start of a slot that has not been read yet. */
    public static WalPosition initial(String systemId, int timeline, String slot, long commitLsn) {
        return new WalPosition(systemId, timeline, slot, FIRST_EPOCH, commitLsn, NO_TRANSACTION, 0, 0);
    }

    /** Returns a copy at the end of the given commit. */
    public WalPosition atCommit(long laterCommitLsn) {
        return at(laterCommitLsn, NO_TRANSACTION, 0, 0, rowsUpTo(laterCommitLsn));
    }

    /** Returns a copy at a row, or at a message other than a heartbeat. */
    public WalPosition atRow(long previousCommitLsn, long rowTxId, long rowLsn, int rowIndex) {
        return at(previousCommitLsn, rowTxId, rowLsn, rowIndex, UNKNOWN_LSN);
    }

    /** Returns a copy at a heartbeat. All rows read so far were committed before it. */
    public WalPosition atHeartbeat(long previousCommitLsn, long heartbeatTxId, long heartbeatLsn, int heartbeatIndex) {
        return at(previousCommitLsn, heartbeatTxId, heartbeatLsn, heartbeatIndex, rowsUpTo(previousCommitLsn));
    }

    private long rowsUpTo(long commit) {
        return rowsLsn == UNKNOWN_LSN ? commit : rowsLsn;
    }

    private WalPosition at(long commit, long atTxId, long atLsn, int atIndex, long rows) {
        return new WalPosition(
                systemId,
                timeline,
                slot,
                epoch,
                commit,
                atTxId,
                atLsn,
                atIndex,
                rows,
                history.movedTo(commit),
                resourceIds);
    }

    /** Returns a copy on the given timeline, as after the promotion of a standby. */
    public WalPosition onTimeline(int newTimeline) {
        if (newTimeline == timeline) {
            return this;
        }
        // The commit time is dropped, because a promoted standby may lack the commit of a heartbeat.
        ReadHistory next = new ReadHistory(
                history.readUpToMs,
                history.openSinceMs,
                isInRowTransaction() ? row() : history.beforeFailover,
                0,
                history.serverStartMicros,
                history.unreadableUpTo);
        return new WalPosition(
                systemId, newTimeline, slot, epoch, commitLsn, txId, lsn, index, rowsLsn, next, resourceIds);
    }

    /** Whether the position is inside a transaction with rows whose commit has not been read yet. */
    public boolean isInRowTransaction() {
        return txId != NO_TRANSACTION && rowsLsn == UNKNOWN_LSN;
    }

    /** The last row or message that was read. */
    public RowLocation row() {
        return new RowLocation(txId, lsn, index);
    }

    public WalPosition withResourceIds(ResourceIds ids) {
        return new WalPosition(systemId, timeline, slot, epoch, commitLsn, txId, lsn, index, rowsLsn, history, ids);
    }

    /** Returns a copy with the commit time of the last transaction that was read. */
    public WalPosition withReadUpTo(long commitMs) {
        return withHistory(history.withTimes(commitMs, history.openSinceMs));
    }

    /** Returns a copy which records that every transaction that wrote before this time has been read. */
    public WalPosition withOpenSince(long timeMs) {
        return withHistory(history.withTimes(history.readUpToMs, timeMs));
    }

    public WalPosition withLastCommit(long micros) {
        return withHistory(history.withMarks(micros, history.serverStartMicros, history.unreadableUpTo));
    }

    public WalPosition withServerStart(long micros) {
        return withHistory(history.withMarks(history.lastCommitMicros, micros, history.unreadableUpTo));
    }

    public WalPosition withUnreadableUpTo(long rowLsn) {
        return withHistory(history.withMarks(history.lastCommitMicros, history.serverStartMicros, rowLsn));
    }

    /** Fills in unknown times. A first position has none, and a stored one may lack them. */
    public WalPosition withDefaultTimes(long writtenMs) {
        long read = history.readUpToMs == 0 ? writtenMs : history.readUpToMs;
        return withReadUpTo(read).withOpenSince(history.openSinceMs == 0 ? read : history.openSinceMs);
    }

    private WalPosition withHistory(ReadHistory other) {
        return new WalPosition(
                systemId, timeline, slot, epoch, commitLsn, txId, lsn, index, rowsLsn, other, resourceIds);
    }

    public WalPosition withEpoch(int laterEpoch) {
        return new WalPosition(
                systemId, timeline, slot, laterEpoch, commitLsn, txId, lsn, index, rowsLsn, history, resourceIds);
    }

    /** Serializes the position as JSON, with LSNs in PostgreSQL's text format. */
    public String toJson() {
        PositionJson json = new PositionJson();
        json.put(Field.SYSTEM_ID, systemId);
        json.put(Field.TIMELINE, timeline);
        json.put(Field.SLOT, slot);
        json.put(Field.EPOCH, epoch);
        json.putLsn(Field.COMMIT_LSN, commitLsn);
        json.put(Field.TX_ID, txId);
        json.putLsn(Field.LSN, lsn);
        json.put(Field.INDEX, index);
        if (!resourceIds.equals(ResourceIds.UNKNOWN)) {
            json.put(Field.PUBLICATION_ID, resourceIds.publication());
            json.put(Field.RAW_EVENTS_ID, resourceIds.rawEvents());
            json.put(Field.RAW_COMMANDS_ID, resourceIds.rawCommands());
        }
        if (!resourceIds.publicationVersion().isEmpty()) {
            json.put(Field.PUBLICATION_VERSION, resourceIds.publicationVersion());
        }
        if (!resourceIds.refusal().isEmpty()) {
            json.put(Field.REFUSAL, resourceIds.refusal());
        }
        if (rowsLsn != UNKNOWN_LSN) {
            json.putLsn(Field.ROWS_LSN, rowsLsn);
        }
        if (history.readUpToMs != 0) {
            json.put(Field.READ_UP_TO_MS, history.readUpToMs);
        }
        if (history.openSinceMs != 0) {
            json.put(Field.OPEN_SINCE_MS, history.openSinceMs);
        }
        if (history.lastCommitMicros != 0) {
            json.put(Field.LAST_COMMIT_MICROS, history.lastCommitMicros);
        }
        if (history.serverStartMicros != 0) {
            json.put(Field.SERVER_START_MICROS, history.serverStartMicros);
        }
        if (history.unreadableUpTo != UNKNOWN_LSN) {
            json.putLsn(Field.UNREADABLE_UP_TO, history.unreadableUpTo);
        }
        RowLocation row = history.beforeFailover;
        if (!row.equals(RowLocation.NONE)) {
            json.put(
                    Field.BEFORE_FAILOVER,
                    new PositionJson()
                            .put(Field.TX_ID, row.txId)
                            .putLsn(Field.LSN, row.lsn)
                            .put(Field.INDEX, row.index));
        }
        return json.toString();
    }

    /**
     * Parses the output of {@link #toJson()}. Unknown keys from later versions are ignored.
     *
     * @throws IllegalArgumentException if the text is not a valid position
     */
    public static WalPosition parse(String text) {
        PositionJson json = PositionJson.parse(
                text,
                Field.SYSTEM_ID,
                Field.TIMELINE,
                Field.SLOT,
                Field.EPOCH,
                Field.COMMIT_LSN,
                Field.TX_ID,
                Field.LSN,
                Field.INDEX);
        PositionJson row = json.object(Field.BEFORE_FAILOVER);
        return new WalPosition(
                json.text(Field.SYSTEM_ID),
                (int) json.number(Field.TIMELINE),
                json.text(Field.SLOT),
                (int) json.number(Field.EPOCH),
                json.lsn(Field.COMMIT_LSN),
                json.number(Field.TX_ID),
                json.lsn(Field.LSN),
                (int) json.number(Field.INDEX),
                json.lsn(Field.ROWS_LSN),
                new ReadHistory(
                        json.number(Field.READ_UP_TO_MS),
                        json.number(Field.OPEN_SINCE_MS),
                        new RowLocation(row.number(Field.TX_ID), row.lsn(Field.LSN), (int) row.number(Field.INDEX)),
                        json.number(Field.LAST_COMMIT_MICROS),
                        json.number(Field.SERVER_START_MICROS),
                        json.lsn(Field.UNREADABLE_UP_TO)),
                new ResourceIds(
                        json.text(Field.PUBLICATION_ID),
                        json.text(Field.RAW_EVENTS_ID),
                        json.text(Field.RAW_COMMANDS_ID),
                        json.text(Field.PUBLICATION_VERSION),
                        json.text(Field.REFUSAL)));
    }
}
