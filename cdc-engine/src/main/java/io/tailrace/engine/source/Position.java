package io.tailrace.engine.source;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;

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
 * @param past details needed after a gap or a failover
 * @param ties the publication and topics for which this position is valid
 */
public record Position(
        String systemId,
        int timeline,
        String slot,
        int epoch,
        long commitLsn,
        long txId,
        long lsn,
        int index,
        long rowsLsn,
        Past past,
        Ties ties) {

    public static final long NO_TRANSACTION = 0;

    public static final long UNKNOWN_LSN = 0;

    public static final int FIRST_EPOCH = 1;

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * The ids of the publication and raw topics for which a position is valid. They reveal an object that was recreated
     * under the same name. A value is empty if it was not recorded.
     *
     * @param publication a publication cannot decode WAL written before its creation
     * @param publicationVersion changes whenever the publication or its table list is altered
     * @param refusal why the publication may have skipped rows. Only a recovery clears it; release 0.1.0 ignores it.
     */
    public record Ties(
            String publication, String rawEvents, String rawCommands, String publicationVersion, String refusal) {

        /** For positions that were written without ids. */
        public static final Ties UNKNOWN = new Ties("", "", "");

        /** Creates ids with no refusal that match any version of the publication. */
        public Ties(String publication, String rawEvents, String rawCommands) {
            this(publication, rawEvents, rawCommands, "", "");
        }

        public Ties refused(String reason) {
            return new Ties(publication, rawEvents, rawCommands, publicationVersion, reason);
        }
    }

    /** Identifies a row or message within its transaction. */
    public record Row(long txId, long lsn, int index) {

        public static final Row NONE = new Row(NO_TRANSACTION, 0, 0);

        /** Whether the other is this row, or an earlier one of the same transaction. */
        public boolean covers(Row other) {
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
     */
    public record Past(long readUpToMs, long openSinceMs, Row beforeFailover) {}

    /** Creates a position without history or resource ids. */
    public Position(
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
                new Past(0, 0, Row.NONE),
                Ties.UNKNOWN);
    }

    /** Returns the position at the start of a slot that has not been read yet. */
    public static Position seed(String systemId, int timeline, String slot, long commitLsn) {
        return new Position(systemId, timeline, slot, FIRST_EPOCH, commitLsn, NO_TRANSACTION, 0, 0);
    }

    /** Returns a copy at the end of the given commit. */
    public Position atCommit(long laterCommitLsn) {
        return at(laterCommitLsn, NO_TRANSACTION, 0, 0, rowsUpTo(laterCommitLsn));
    }

    /** Returns a copy at a row, or at a message other than a heartbeat. */
    public Position atRow(long commitBefore, long rowTxId, long rowLsn, int rowIndex) {
        return at(commitBefore, rowTxId, rowLsn, rowIndex, UNKNOWN_LSN);
    }

    /** Returns a copy at a heartbeat. All rows read so far were committed before it. */
    public Position atHeartbeat(long commitBefore, long itsTxId, long itsLsn, int itsIndex) {
        return at(commitBefore, itsTxId, itsLsn, itsIndex, rowsUpTo(commitBefore));
    }

    private long rowsUpTo(long commit) {
        return rowsLsn == UNKNOWN_LSN ? commit : rowsLsn;
    }

    private Position at(long commit, long atTxId, long atLsn, int atIndex, long rows) {
        return new Position(systemId, timeline, slot, epoch, commit, atTxId, atLsn, atIndex, rows, past, ties);
    }

    /** Returns a copy on the given timeline, as after the promotion of a standby. */
    public Position onTimeline(int newTimeline) {
        Past next = newTimeline != timeline && isInRows() ? new Past(past.readUpToMs, past.openSinceMs, row()) : past;
        return new Position(systemId, newTimeline, slot, epoch, commitLsn, txId, lsn, index, rowsLsn, next, ties);
    }

    /** Whether the position is inside a transaction with rows whose commit has not been read yet. */
    boolean isInRows() {
        return txId != NO_TRANSACTION && rowsLsn == UNKNOWN_LSN;
    }

    /** The last row or message that was read. */
    public Row row() {
        return new Row(txId, lsn, index);
    }

    public Position tiedTo(Ties known) {
        return new Position(systemId, timeline, slot, epoch, commitLsn, txId, lsn, index, rowsLsn, past, known);
    }

    /** Returns a copy with the commit time of the last transaction that was read. */
    public Position readUpTo(long commitMs) {
        return with(new Past(commitMs, past.openSinceMs, past.beforeFailover));
    }

    /** Returns a copy which records that every transaction that wrote before this time has been read. */
    public Position openSince(long timeMs) {
        return with(new Past(past.readUpToMs, timeMs, past.beforeFailover));
    }

    /** Fills in unknown times. A first position and one of release 0.1.0 have none. */
    public Position dated(long writtenMs) {
        long read = past.readUpToMs == 0 ? writtenMs : past.readUpToMs;
        return readUpTo(read).openSince(past.openSinceMs == 0 ? read : past.openSinceMs);
    }

    private Position with(Past other) {
        return new Position(systemId, timeline, slot, epoch, commitLsn, txId, lsn, index, rowsLsn, other, ties);
    }

    public Position inEpoch(int laterEpoch) {
        return new Position(systemId, timeline, slot, laterEpoch, commitLsn, txId, lsn, index, rowsLsn, past, ties);
    }

    /** Serializes the position as JSON, with LSNs in PostgreSQL's text format. */
    public String text() {
        ObjectNode json = JSON.createObjectNode();
        json.put("systemId", systemId);
        json.put("timeline", timeline);
        json.put("slot", slot);
        json.put("epoch", epoch);
        json.put("lsnCommit", Lsn.text(commitLsn));
        json.put("txId", txId);
        json.put("lsn", Lsn.text(lsn));
        json.put("index", index);
        if (!ties.equals(Ties.UNKNOWN)) {
            json.put("publicationId", ties.publication());
            json.put("rawEventsId", ties.rawEvents());
            json.put("rawCommandsId", ties.rawCommands());
        }
        if (!ties.publicationVersion().isEmpty()) {
            json.put("publicationVersion", ties.publicationVersion());
        }
        if (!ties.refusal().isEmpty()) {
            json.put("refusal", ties.refusal());
        }
        if (rowsLsn != UNKNOWN_LSN) {
            json.put("lsnRows", Lsn.text(rowsLsn));
        }
        if (past.readUpToMs != 0) {
            json.put("readUpToMs", past.readUpToMs);
        }
        if (past.openSinceMs != 0) {
            json.put("openSinceMs", past.openSinceMs);
        }
        Row row = past.beforeFailover;
        if (!row.equals(Row.NONE)) {
            json.putObject("beforeFailover")
                    .put("txId", row.txId)
                    .put("lsn", Lsn.text(row.lsn))
                    .put("index", row.index);
        }
        return json.toString();
    }

    /**
     * Parses the output of {@link #text()}. Unknown keys from later versions are ignored.
     *
     * @throws IllegalArgumentException if the text is not a valid position
     */
    public static Position parse(String text) {
        try {
            JsonNode json = JSON.readTree(text);
            return new Position(
                    required(json, "systemId").asText(),
                    required(json, "timeline").asInt(),
                    required(json, "slot").asText(),
                    required(json, "epoch").asInt(),
                    Lsn.parse(required(json, "lsnCommit").asText()),
                    required(json, "txId").asLong(),
                    Lsn.parse(required(json, "lsn").asText()),
                    required(json, "index").asInt(),
                    Lsn.parse(json.path("lsnRows").asText("0/0")),
                    new Past(
                            json.path("readUpToMs").asLong(),
                            json.path("openSinceMs").asLong(),
                            row(json.path("beforeFailover"))),
                    new Ties(
                            json.path("publicationId").asText(""),
                            json.path("rawEventsId").asText(""),
                            json.path("rawCommandsId").asText(""),
                            json.path("publicationVersion").asText(""),
                            json.path("refusal").asText("")));
        } catch (JsonProcessingException notJson) {
            throw new IllegalArgumentException("'" + text + "' is not a valid position", notJson);
        }
    }

    private static Row row(JsonNode json) {
        return new Row(
                json.path("txId").asLong(),
                Lsn.parse(json.path("lsn").asText("0/0")),
                json.path("index").asInt());
    }

    private static JsonNode required(JsonNode json, String key) {
        JsonNode value = json.get(key);
        if (value == null || !value.isValueNode() || value.isNull()) {
            throw new IllegalArgumentException("'" + json + "' is not a valid position: missing field " + key);
        }
        return value;
    }
}
