package io.tailrace.executor.inbound;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.InboundOutcome;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.HeadersColumn;
import io.tailrace.schema.SecretTable;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Reads what the database remembers of received records, and writes {@code inbound_record}. Not thread-safe. */
public final class InboundRecords {

    private static final String COLUMNS =
            "id, event_id, sender_id, digest, sender_epoch, ordinal, topic, event_name, outcome";
    private static final String IDS = "?::text[]::uuid[]";
    private static final String IS_STORED = "outcome IN ('stored', 'shared')";
    private static final String PAYLOAD = "coalesce(pg_catalog.convert_to(payload::text, 'UTF8'), payload_binary)";

    /**
     * A row of {@code inbound_record}.
     *
     * @param ordinal orders the stored records of one sender's id; 0 while there is only one
     */
    public record Decision(
            UUID position,
            UUID eventId,
            @Nullable UUID senderId,
            UUID digest,
            @Nullable Integer senderEpoch,
            long ordinal,
            String topic,
            String name,
            InboundOutcome outcome) {}

    /**
     * A row of the outbox.
     *
     * @param mark empty for an own event
     * @param payloadSha the SHA-256 of the payload, which can itself be too large to fetch for a whole batch
     */
    public record OutboxRow(
            UUID id,
            Optional<Received> mark,
            String name,
            @Nullable String key,
            @Nullable String tenant,
            @Nullable String roles,
            @Nullable Bytes payloadSha) {}

    private final Connection connection;
    private final String records;
    private final String outbox;
    private final String inbox;
    private final String erased;

    public InboundRecords(Connection connection, TableNames tables) {
        this.connection = connection;
        this.records = tables.qualified("inbound_record");
        this.outbox = tables.qualified(tables.outbox());
        this.inbox = tables.qualified(TableNames.DELIVERY);
        this.erased = tables.qualified("erased_event");
    }

    public List<Decision> at(Collection<UUID> positions) throws SQLException {
        return decisions("SELECT %s FROM %s WHERE id = ANY (%s)".formatted(COLUMNS, records, IDS), positions);
    }

    /** Returns the last stored record of each sender's id. An id that names an entity can have millions. */
    public List<Decision> latestOf(Collection<UUID> senderIds) throws SQLException {
        return decisions("""
                SELECT r.* FROM unnest(%s) n (wanted),
                    LATERAL (SELECT %s FROM %s WHERE sender_id = n.wanted AND %s ORDER BY ordinal DESC LIMIT 1) r""".formatted(IDS, COLUMNS, records, IS_STORED), senderIds);
    }

    /** Returns the records that were stored as these events. The primary key finds those whose id is their position. */
    public List<Decision> storedAs(Collection<UUID> eventIds) throws SQLException {
        return decisions("""
                SELECT r.* FROM unnest(%1$s) n (wanted),
                    LATERAL (SELECT %2$s FROM %3$s WHERE event_id = n.wanted AND event_id <> id AND %4$s
                        UNION ALL SELECT %2$s FROM %3$s WHERE id = n.wanted AND event_id = id AND %4$s LIMIT 1) r""".formatted(IDS, COLUMNS, records, IS_STORED), eventIds);
    }

    private List<Decision> decisions(String sql, Collection<UUID> ids) throws SQLException {
        return list(
                sql,
                ids,
                row -> new Decision(
                        row.getObject(1, UUID.class),
                        row.getObject(2, UUID.class),
                        row.getObject(3, UUID.class),
                        row.getObject(4, UUID.class),
                        row.getObject(5, Integer.class),
                        row.getLong(6),
                        row.getString(7),
                        row.getString(8),
                        InboundOutcome.of(row.getString(9))));
    }

    public List<OutboxRow> outboxRows(Collection<UUID> ids) throws SQLException {
        String sql = """
                SELECT id, headers::text, event_name, ordering_key, tenant_id, user_roles, pg_catalog.sha256(%s)
                  FROM %s WHERE id = ANY (%s)""".formatted(PAYLOAD, outbox, IDS);
        return list(sql, ids, row -> {
            UUID id = row.getObject(1, UUID.class);
            Bytes mark = HeadersColumn.parse(row.getString(2)).valid().get(Received.HEADER);
            byte[] sha = row.getBytes(7);
            return new OutboxRow(
                    id,
                    Received.read(id.toString(), mark == null ? null : mark.utf8()),
                    row.getString(3),
                    row.getString(4),
                    row.getString(5),
                    row.getString(6),
                    sha == null ? null : Bytes.of(sha));
        });
    }

    /** Returns those of the events that an operator has erased. */
    public List<UUID> erasedAmong(Collection<UUID> ids) throws SQLException {
        return list(
                "SELECT id FROM %s WHERE id = ANY (%s) AND NOT needs_key".formatted(erased, IDS),
                ids,
                row -> row.getObject(1, UUID.class));
    }

    /** Returns the payloads of the outbox rows with this id. */
    public List<Bytes> payloadsOf(UUID id) throws SQLException {
        return Sql.list(
                connection,
                "SELECT %1$s FROM %2$s WHERE id = ? AND %1$s IS NOT NULL".formatted(PAYLOAD, outbox),
                row -> Bytes.of(row.getBytes(1)),
                id);
    }

    /** Returns the paths that scrubbing erases from the stored rows. */
    Secrets erasedSecrets(TailraceConfig config) throws SQLException {
        return new SecretTable(config.source().tables())
                .readWith(connection, config.redact())
                .erased();
    }

    /**
     * Returns since when the inbox knows each of the events, or else when it was erased. The recursion lists the
     * subscriptions by index.
     */
    public Map<UUID, Instant> inboxTimes(Collection<UUID> ids) throws SQLException {
        String sql = """
                WITH RECURSIVE s (name) AS (SELECT min(subscription) FROM %1$s
                    UNION ALL SELECT (SELECT min(subscription) FROM %1$s WHERE subscription > s.name) FROM s WHERE s.name IS NOT NULL)
                SELECT event_id, min(created_at) FROM %1$s
                 WHERE subscription = ANY (ARRAY(SELECT name FROM s)) AND event_id = ANY (%2$s) GROUP BY event_id""".formatted(inbox, IDS);
        Map<UUID, Instant> known = new HashMap<>(times(
                "SELECT id, erased_at FROM %s WHERE id = ANY (%s) AND NOT needs_key".formatted(erased, IDS), ids));
        known.putAll(times(sql, ids));
        return known;
    }

    private Map<UUID, Instant> times(String sql, Collection<UUID> ids) throws SQLException {
        return Sql.map(
                connection,
                sql,
                UUID.class,
                row -> row.getObject(2, OffsetDateTime.class).toInstant(),
                texts(ids, id -> id));
    }

    /** A record that is read again with the same outcome keeps its time, so that no count has it twice. */
    public void save(Collection<Decision> decisions) throws SQLException {
        if (decisions.isEmpty()) {
            return;
        }
        Sql.run(
                connection,
                """
                INSERT INTO %1$s AS r (%2$s)
                SELECT * FROM unnest(%3$s, %3$s, %3$s, %3$s, ?::text[]::integer[], ?::text[]::bigint[], ?::text[], ?::text[], ?::text[])
                    ON CONFLICT (id) DO UPDATE
                   SET event_id = excluded.event_id, sender_id = excluded.sender_id, digest = excluded.digest,
                       sender_epoch = excluded.sender_epoch, ordinal = excluded.ordinal,
                       event_name = excluded.event_name, outcome = excluded.outcome,
                       received_at = CASE r.outcome WHEN excluded.outcome THEN r.received_at ELSE excluded.received_at END""".formatted(records, COLUMNS, IDS),
                texts(decisions, Decision::position),
                texts(decisions, Decision::eventId),
                texts(decisions, Decision::senderId),
                texts(decisions, Decision::digest),
                texts(decisions, Decision::senderEpoch),
                texts(decisions, Decision::ordinal),
                texts(decisions, Decision::topic),
                texts(decisions, Decision::name),
                texts(decisions, each -> each.outcome().text()));
    }

    private <T> List<T> list(String sql, Collection<UUID> ids, Sql.RowMapper<T> mapper) throws SQLException {
        return ids.isEmpty() ? List.of() : Sql.list(connection, sql, mapper, texts(ids, id -> id));
    }

    private <T> Array texts(Collection<T> items, Sql.Element<T> element) throws SQLException {
        return connection.createArrayOf(
                "text",
                items.stream()
                        .map(item -> Objects.toString(element.of(item), null))
                        .toArray(String[]::new));
    }
}
