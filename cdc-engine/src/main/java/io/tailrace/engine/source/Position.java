package io.tailrace.engine.source;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * How far the rows of a source are in Kafka. Written in the same Kafka transaction as the rows, so it is never ahead of them nor
 * behind.
 *
 * <p>Everything up to {@code commitLsn} is in Kafka. Of the transaction {@code txId}, which commits after it, the rows up to and
 * including {@code lsn} and {@code index} are too. Only commit LSNs rise from one transaction to the next; {@code lsn} says nothing
 * outside its own transaction.
 *
 * @param systemId of the database cluster, as {@code IDENTIFY_SYSTEM} gives it
 * @param timeline on which the LSNs were seen
 * @param slot that they were read from
 * @param epoch of the raw topics, goes into {@code tailrace-seq}
 * @param commitLsn end of the last commit that was seen before the current transaction
 * @param txId the current transaction, 32 bits; {@value #NO_TRANSACTION} when none has begun since that commit
 * @param lsn of the last row or message of that transaction
 * @param index of that row among those of the transaction that share its LSN, from 0: the rows of one COPY or multi-row INSERT do
 * @param rowsLsn after this commit no row was read, only heartbeats; {@value #UNKNOWN_LSN} when the last rows belong to a transaction
 *     whose commit was not seen yet, or when that was not noted
 * @param past what a recovery or a failover needs to know of the log before it
 * @param ties what it holds for, beside the database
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

    /** No transaction has this id. */
    public static final long NO_TRANSACTION = 0;

    /** Nothing stands there. */
    public static final long UNKNOWN_LSN = 0;

    /** Of the first rows of a source. */
    public static final int FIRST_EPOCH = 1;

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * What a position is tied to, by the ids that server and broker gave: what is dropped and made again under the same name has
     * another one, and another history. Empty where it was not noted.
     *
     * @param publication the log before it was made cannot be read through it
     * @param rawEvents the topic that holds the rows up to the position
     * @param rawCommands the same for commands
     * @param publicationVersion changes whenever the publication or its list of tables is altered
     * @param refusal why the publication may have skipped rows; only a recovery clears it
     */
    public record Ties(
            String publication, String rawEvents, String rawCommands, String publicationVersion, String refusal) {

        /** Of positions that were written before ids were noted. */
        public static final Ties UNKNOWN = new Ties("", "", "");

        /** Without a refusal, to a publication of any version. */
        public Ties(String publication, String rawEvents, String rawCommands) {
            this(publication, rawEvents, rawCommands, "", "");
        }

        /** The same with a refusal that only a recovery takes away. */
        public Ties refused(String reason) {
            return new Ties(publication, rawEvents, rawCommands, publicationVersion, reason);
        }
    }

    /** A row or message within its transaction. */
    public record Row(long txId, long lsn, int index) {

        public static final Row NONE = new Row(NO_TRANSACTION, 0, 0);

        /** Whether the other is this row, or an earlier one of the same transaction. */
        public boolean covers(Row other) {
            int order = Lsn.compare(other.lsn, lsn);
            return other.txId == txId && (order < 0 || (order == 0 && other.index <= index));
        }
    }

    /**
     * Times are milliseconds since 1970 by the database's clock, and 0 if unknown.
     *
     * @param readUpToMs commit time of the last transaction that was read
     * @param openSinceMs no unread transaction wrote before this time
     * @param beforeFailover the last row that was published on an earlier timeline. If its transaction was prepared and the failover lost
     *     the commit, it can be committed again behind other transactions.
     */
    public record Past(long readUpToMs, long openSinceMs, Row beforeFailover) {}

    /** One that is tied to nothing yet. */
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

    /** Where a slot begins that nothing was read from yet. */
    public static Position seed(String systemId, int timeline, String slot, long commitLsn) {
        return new Position(systemId, timeline, slot, FIRST_EPOCH, commitLsn, NO_TRANSACTION, 0, 0);
    }

    /** The same with nothing seen since a later commit. */
    public Position atCommit(long laterCommitLsn) {
        return at(laterCommitLsn, NO_TRANSACTION, 0, 0, rowsUpTo(laterCommitLsn));
    }

    /** The same with a later row, or message that matters, seen. */
    public Position atRow(long commitBefore, long rowTxId, long rowLsn, int rowIndex) {
        return at(commitBefore, rowTxId, rowLsn, rowIndex, UNKNOWN_LSN);
    }

    /** The same with a later heartbeat seen: whatever had rows was committed before it. */
    public Position atHeartbeat(long commitBefore, long itsTxId, long itsLsn, int itsIndex) {
        return at(commitBefore, itsTxId, itsLsn, itsIndex, rowsUpTo(commitBefore));
    }

    private long rowsUpTo(long commit) {
        return rowsLsn == UNKNOWN_LSN ? commit : rowsLsn;
    }

    private Position at(long commit, long atTxId, long atLsn, int atIndex, long rows) {
        return new Position(systemId, timeline, slot, epoch, commit, atTxId, atLsn, atIndex, rows, past, ties);
    }

    /** The same on the timeline of a promoted standby. */
    public Position onTimeline(int newTimeline) {
        Past next = newTimeline != timeline && isInRows() ? new Past(past.readUpToMs, past.openSinceMs, row()) : past;
        return new Position(systemId, newTimeline, slot, epoch, commitLsn, txId, lsn, index, rowsLsn, next, ties);
    }

    /** Whether it lies in a transaction with rows whose commit was not read yet. */
    boolean isInRows() {
        return txId != NO_TRANSACTION && rowsLsn == UNKNOWN_LSN;
    }

    /** The last row or message that was read. */
    public Row row() {
        return new Row(txId, lsn, index);
    }

    /** The same, tied to what is there now. */
    public Position tiedTo(Ties known) {
        return new Position(systemId, timeline, slot, epoch, commitLsn, txId, lsn, index, rowsLsn, past, known);
    }

    /** The same with the commit time of the last transaction that was read. */
    public Position readUpTo(long commitMs) {
        return with(new Past(commitMs, past.openSinceMs, past.beforeFailover));
    }

    /** The same, once every transaction that wrote before this time has been read. */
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

    /** The same in a later epoch. */
    public Position inEpoch(int laterEpoch) {
        return new Position(systemId, timeline, slot, laterEpoch, commitLsn, txId, lsn, index, rowsLsn, past, ties);
    }

    /** The value of the position record: JSON, LSNs as PostgreSQL prints them. */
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
     * Reads {@link #text()}; keys that a later version adds are passed over.
     *
     * @throws IllegalArgumentException when the text is no position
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
            throw new IllegalArgumentException("'" + text + "' is no position", notJson);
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
            throw new IllegalArgumentException("'" + json + "' is no position: it has no " + key);
        }
        return value;
    }
}
