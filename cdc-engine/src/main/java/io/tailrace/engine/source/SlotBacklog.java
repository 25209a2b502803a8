package io.tailrace.engine.source;

import io.tailrace.engine.position.WalPosition;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.Lsn;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Inspects the WAL changes that a replication slot still holds because the engine has not confirmed them. Each call
 * decodes them without consuming them, and needs an idle slot.
 */
public record SlotBacklog(String slot, String publication) {

    /** A message of pgoutput has 'M', a transactional flag (1 byte), LSN (8), prefix, NUL, length (4) and content. */
    private static final String CHANGES = """
            WITH change AS (
                SELECT ord, lsn, xid::text::bigint AS xid, chr(get_byte(data, 0)) AS type, octet_length(data) AS bytes,
                       CASE WHEN substr(data, 1, 2) = decode('4d01', 'hex') THEN encode(substr(data, 11, 16), 'escape') END AS prefix,
                       encode(substr(data, CASE get_byte(data, 0) WHEN ascii('M') THEN 31 ELSE 1 END, 256), 'escape') AS head
                  FROM pg_logical_slot_peek_binary_changes(?, ?::pg_lsn, NULL,
                           'proto_version', '1', 'publication_names', quote_ident(?), 'messages', 'true')
                       WITH ORDINALITY AS c (lsn, xid, data, ord))
            """;

    private static final String IS_EVENT = "prefix = 'tailrace.outbox' || chr(92) || '000'";

    /** The first column of a row is its id. */
    private static final String ID = "substring(head FROM '[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}')::uuid";

    /** Uses the same upper bound for the size of a record as {@code emit}. */
    private static final String COUNT_LARGER = CHANGES + """
            SELECT count(*) FROM change
             WHERE %s AND bytes - 30 + 3072
                   + coalesce(substring(split_part(head, ',', 5) FROM '^[0-9]{1,9}')::bigint, 0)
                   + 2 * coalesce(substring(split_part(head, ',', 7) FROM '^[0-9]{1,9}')::bigint, 0) > ?
            """.formatted(IS_EVENT);

    /** Numbers the changes of one LSN as the engine does. Rows of a transaction may share an id, so their records are counted. */
    private static final String LAST_PUBLISHED = CHANGES + """
            , located AS (
                SELECT ord, lsn, xid, row_number() OVER (PARTITION BY xid, lsn ORDER BY ord) - 1 AS lsn_index,
                       CASE WHEN type = 'I' OR %s THEN %s END AS id
                  FROM change WHERE type = 'I' OR starts_with(prefix, 'tailrace.')),
            latest AS (
                SELECT l.* FROM (SELECT *, row_number() OVER (PARTITION BY xid, id ORDER BY ord) AS nth FROM located) l
                  JOIN (SELECT xid, id, count(*) AS records FROM tailrace_record WHERE kind IN ('EVENT', 'COMMAND') GROUP BY xid, id) r
                       USING (xid, id)
                 WHERE nth <= records ORDER BY ord DESC LIMIT 1)
            SELECT coalesce((SELECT max(c.lsn) FROM change c WHERE c.type = 'C' AND c.ord < l.ord), ?::pg_lsn)::text, xid, lsn::text, lsn_index
              FROM latest l
            """.formatted(IS_EVENT, ID);

    /** Decoding stops at the end of the flushed WAL. */
    public static final long END_OF_WAL = Long.MAX_VALUE;

    /** Counts the events of {@code emit} that committed up to an LSN. */
    public long countEvents(SourceConnections connections, long upToLsn) throws SQLException {
        try (Connection sql = connections.openWithoutTimeout("tailrace-recover-" + slot)) {
            return Sql.one(
                    sql,
                    CHANGES + "SELECT count(*) FROM change WHERE " + IS_EVENT,
                    row -> row.getLong(1),
                    slot,
                    Lsn.format(upToLsn),
                    publication);
        }
    }

    /** Deletes from a temporary table the rows that meet a condition, and whose {@code id} the slot still holds an insert of. */
    void deleteUnread(Connection sql, String table, String condition) throws SQLException {
        String delete = "DELETE FROM %s WHERE %s AND id IN (SELECT %s FROM change WHERE type = 'I')";
        Sql.run(sql, CHANGES + delete.formatted(table, condition, ID), slot, Lsn.format(END_OF_WAL), publication);
    }

    long countEventsLargerThan(Connection sql, int recordBytes) throws SQLException {
        return Sql.one(
                sql, COUNT_LARGER, row -> row.getLong(1), slot, Lsn.format(END_OF_WAL), publication, recordBytes);
    }

    /**
     * Finds the last row that has a raw record. The engine commits rows in WAL order, so all earlier rows were published too.
     *
     * @param start the position at the slot's confirmed LSN
     */
    public Optional<WalPosition> lastPublished(TableTopicComparison records, WalPosition start) throws SQLException {
        return Sql.first(
                records.connection(),
                LAST_PUBLISHED,
                row -> start.atRow(
                        Lsn.parse(row.getString(1)), row.getLong(2), Lsn.parse(row.getString(3)), row.getInt(4)),
                slot,
                Lsn.format(END_OF_WAL),
                publication,
                Lsn.format(start.commitLsn()));
    }
}
