package io.tailrace.executor.inbound;

import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The receiver's statements, on {@code inbound_position} and the outbox. Not thread-safe, as its connection is not. */
public final class InboundTable {

    /** After this time without a sign of its receiver, the server ends the session, and another receiver takes over. */
    public static final Duration IDLE_LIMIT = Duration.ofSeconds(45);

    /** A plan that was made for an empty outbox would go on scanning it while a backlog fills it. */
    private static final String BATCH_SETTINGS = "SELECT pg_catalog.set_config('idle_in_transaction_session_timeout', '"
            + IDLE_LIMIT.toMillis() + "', true), pg_catalog.set_config('statement_timeout', '30s', true),"
            + " pg_catalog.set_config('enable_seqscan', 'off', true), pg_catalog.set_config('jit', 'off', true); ";

    private static final String SAME_PARTITION = "p.topic = n.topic AND p.partition = n.partition";

    /**
     * A row of {@code inbound_position}.
     *
     * @param leaderEpoch that of the offset before {@code nextOffset}, if known
     * @param turn rises with each change of the offset, and fences a receiver that has missed one
     * @param isAdded whether the partition is still behind its barrier
     * @param waiting why the partition is not read, for {@code tailrace status}
     */
    public record Position(
            String topic,
            int partition,
            String topicId,
            long nextOffset,
            @Nullable Integer leaderEpoch,
            long turn,
            boolean isAdded,
            @Nullable String refusal,
            @Nullable String waiting) {

        /** Returns the position as it is once {@link InboundTable#advance} has stored it. */
        public Position advancedTo(long offset, @Nullable Integer epoch) {
            return new Position(topic, partition, topicId, offset, epoch, turn + 1, isAdded, refusal, waiting);
        }
    }

    private final Connection connection;
    private final String positions;
    private final String advanceSql;
    private final String deleteSql;
    private final String insertSql;

    public InboundTable(Connection connection, TableNames tables) {
        this.connection = connection;
        this.positions = tables.qualified("inbound_position");
        String outbox = tables.qualified(tables.outbox());
        this.advanceSql = BATCH_SETTINGS + """
                UPDATE %s p SET next_offset = n.next_offset, leader_epoch = n.epoch, turn = n.turn,
                       updated_at = pg_catalog.clock_timestamp()
                  FROM unnest(?::text[], ?::int[], ?::text[], ?::bigint[], ?::int[], ?::bigint[])
                       n (topic, partition, topic_id, next_offset, epoch, turn)
                 WHERE %s AND p.topic_id = n.topic_id AND p.turn = n.turn - 1 AND p.refusal IS NULL
                RETURNING p.partition""".formatted(positions, SAME_PARTITION);
        this.deleteSql = "DELETE FROM %s WHERE id = ANY (?::text[]::uuid[]) AND strpos(headers::text, '%s') > 0"
                .formatted(outbox, Received.HEADER);
        // The order of the rows in the WAL is the order of their keys' events.
        this.insertSql = """
                INSERT INTO %s (id, event_name, event_version, ordering_key, payload, payload_binary, content_type, headers,
                        tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent)
                SELECT id::uuid, name, version, key, pg_catalog.convert_from(document, 'UTF8')::json, bytes, type, custom::json,
                       tenant, actor, roles, correlation, causation, trace
                  FROM unnest(?::text[], ?::text[], ?::int[], ?::text[], ?::bytea[], ?::bytea[], ?::text[], ?::text[],
                              ?::text[], ?::text[], ?::text[], ?::text[], ?::text[], ?::text[]) WITH ORDINALITY
                       r (id, name, version, key, document, bytes, type, custom, tenant, actor, roles, correlation, causation, trace, n)
                 ORDER BY n""".formatted(outbox);
    }

    /** Returns the positions of the topics, by topic and then by partition. */
    public List<Position> load(Collection<String> topics) throws SQLException {
        return Sql.list(
                connection,
                "SELECT topic, partition, topic_id, next_offset, leader_epoch, turn, added, refusal, waiting FROM "
                        + positions + " WHERE topic = ANY (?) ORDER BY topic, partition",
                row -> new Position(
                        row.getString(1),
                        row.getInt(2),
                        row.getString(3),
                        row.getLong(4),
                        row.getObject(5, Integer.class),
                        row.getLong(6),
                        row.getBoolean(7),
                        row.getString(8),
                        row.getString(9)),
                Sql.array(connection, "text", topics, topic -> topic));
    }

    public void refuse(Collection<Position> refused, String refusal) throws SQLException {
        set("refusal", refusal, refused);
    }

    public void openBarrier(Position added) throws SQLException {
        set("added", false, List.of(added));
    }

    /** @param reason null if the partitions are read again */
    public void noteWaiting(Collection<Position> waiting, @Nullable String reason) throws SQLException {
        set("waiting", Sql.text(reason), waiting);
    }

    /** Leaves out the rows that an operator has moved meanwhile. */
    private void set(String column, Object value, Collection<Position> rows) throws SQLException {
        Sql.run(
                connection,
                """
                UPDATE %s p SET %s = ? FROM unnest(?::text[], ?::int[], ?::text[], ?::bigint[]) n (topic, partition, topic_id, turn)
                 WHERE %s AND p.topic_id = n.topic_id AND p.turn = n.turn""".formatted(positions, column, SAME_PARTITION),
                value,
                Sql.array(connection, "text", rows, Position::topic),
                Sql.array(connection, "int4", rows, Position::partition),
                Sql.array(connection, "text", rows, Position::topicId),
                Sql.array(connection, "int8", rows, Position::turn));
    }

    /** Returns the bytes of WAL that the slot's reader has not confirmed; 0 if there is no such slot. */
    public long slotLagBytes(String slot) throws SQLException {
        return Sql.first(
                        connection,
                        "SELECT pg_catalog.pg_wal_lsn_diff(pg_catalog.pg_current_wal_lsn(), confirmed_flush_lsn)::bigint"
                                + " FROM pg_catalog.pg_replication_slots WHERE slot_name = ?",
                        row -> row.getLong(1),
                        slot)
                .orElse(0L);
    }

    /**
     * Stores positions from {@link Position#advancedTo}, as the first statement of a batch's transaction.
     *
     * @return false if one of them was moved or refused meanwhile; the caller must then roll back
     */
    public boolean advance(Collection<Position> advanced) throws SQLException {
        List<Integer> changed = Sql.listOfLast(
                connection,
                advanceSql,
                row -> row.getInt(1),
                Sql.array(connection, "text", advanced, Position::topic),
                Sql.array(connection, "int4", advanced, Position::partition),
                Sql.array(connection, "text", advanced, Position::topicId),
                Sql.array(connection, "int8", advanced, Position::nextOffset),
                Sql.array(connection, "int4", advanced, Position::leaderEpoch),
                Sql.array(connection, "int8", advanced, Position::turn));
        return changed.size() == advanced.size();
    }

    /** Deletes the received rows that these rows correct. */
    public void deleteFormer(List<ReceivedRow> rows) throws SQLException {
        if (!rows.isEmpty()) {
            Sql.run(connection, deleteSql, texts(rows, row -> row.id().toString()));
        }
    }

    /** For the rest of the transaction, lets a deferred constraint fail the insert of its row, and not the commit. */
    public void checkConstraintsAtOnce() throws SQLException {
        Sql.run(connection, "SET CONSTRAINTS ALL IMMEDIATE");
    }

    /** Inserts the rows in their order, with one statement. */
    public void insert(List<ReceivedRow> rows) throws SQLException {
        Sql.run(
                connection,
                insertSql,
                texts(rows, row -> row.id().toString()),
                texts(rows, ReceivedRow::name),
                connection.createArrayOf("int4", fill(new Integer[rows.size()], rows, ReceivedRow::version)),
                texts(rows, ReceivedRow::key),
                payloads(rows, true),
                payloads(rows, false),
                texts(rows, ReceivedRow::contentType),
                texts(rows, ReceivedRow::customWithMark),
                texts(rows, row -> row.origin().tenantId()),
                texts(rows, row -> row.origin().userId()),
                texts(rows, row -> row.origin().userRoles()),
                texts(rows, row -> row.origin().correlationId()),
                texts(rows, row -> row.origin().causationId()),
                texts(rows, row -> row.origin().traceparent()));
    }

    private Array payloads(List<ReceivedRow> rows, boolean json) throws SQLException {
        return connection.createArrayOf("bytea", fill(new byte[rows.size()][], rows, row -> {
            Bytes payload = row.payload();
            return payload == null || row.isJson() != json ? null : payload.array();
        }));
    }

    private <T> Array texts(List<T> items, Sql.Element<T> text) throws SQLException {
        return connection.createArrayOf("text", fill(new String[items.size()], items, text));
    }

    /** The driver sends an array of a known Java type in binary, which neither side has to escape or parse. */
    private static <T> @Nullable Object[] fill(@Nullable Object[] typed, List<T> items, Sql.Element<T> element) {
        for (int i = 0; i < typed.length; i++) {
            typed[i] = element.of(items.get(i));
        }
        return typed;
    }
}
