package io.tailrace.client;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.OutboxMode;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Publishes events in the caller's transaction, as outbox rows or as WAL messages. See {@link
 * TailraceClient.Builder#outboxMode}.
 *
 * <p>Never opens, commits, rolls back or closes a connection. Thread-safe if each thread uses its own connection.
 */
public final class Outbox {

    /** Generates the ids first, because RETURNING would require the SELECT privilege. Locks only the new rows. */
    private static final String INSERT = """
            WITH made AS (SELECT coalesce(id::uuid, %s.new_id()) AS made_id, * FROM :rows), written AS (
                INSERT INTO %s (id, event_name, event_version, %s) SELECT made_id, name, number::integer, %s FROM made :order)
            SELECT made_id FROM made :order""";

    /** Takes no lock. PostgreSQL calls a volatile function of the select list in the order of ORDER BY. */
    private static final String EMIT =
            "SELECT %s.emit(event_name => name, event_version => number::integer, %s) FROM :rows :order";

    private final RowBatch.BatchSql statement;
    private final RowWriter writer;
    private final JsonWriter json;

    Outbox(TableNames tables, OutboxMode mode, RowWriter writer, JsonWriter json) {
        String schema = TableNames.quoted(tables.schema());
        this.statement = mode == OutboxMode.MESSAGE
                ? RowBatch.BatchSql.of(EMIT + OutboxHook.SQL_MARK, schema, RowBatch.ARGUMENTS)
                : RowBatch.BatchSql.of(
                                INSERT + OutboxHook.SQL_MARK,
                                schema,
                                tables.qualified(tables.outbox()),
                                RowBatch.COLUMNS,
                                RowBatch.VALUES)
                        .with(new PlainInsert(tables.qualified(tables.outbox()), "event_name", "event_version", false));
        this.writer = writer;
        this.json = json;
    }

    /**
     * Writes an event in the caller's transaction. The event reaches Kafka only if the transaction commits.
     *
     * @return the event's id, which is the {@code ce_id} header of its Kafka records
     * @throws IllegalStateException if the connection is in autocommit mode, unless {@link Row#standingAlone} was
     *     called
     * @throws IllegalArgumentException if a field of the origin is too long
     * @throws SQLException with SQLSTATE 22P02 if the payload is not JSON, or 54000 if a WAL message exceeds the size
     *     limit of {@code tailrace.emit}; PostgreSQL then aborts the transaction
     */
    public UUID publish(Connection connection, Event event) throws SQLException {
        return publishAll(connection, List.of(event)).getFirst();
    }

    /** Publishes an object with {@link TailraceEvent} and returns the event's id. */
    public UUID publish(Connection connection, Object event) throws SQLException {
        return publish(connection, event(event));
    }

    /** Converts an object with {@link TailraceEvent}, so that it can get headers. */
    public Event event(Object event) {
        return RowType.toEvent(event, json);
    }

    /**
     * Writes events as {@link #publish(Connection, Event)} does, in the order of the list, with one round trip for 5,000 events or 4 MiB. In autocommit mode
     * each round trip commits.
     *
     * @return their ids, in the same order
     */
    public List<UUID> publishAll(Connection connection, List<Event> events) throws SQLException {
        Origin origin = currentOrigin();
        List<Optional<UUID>> existing = new ArrayList<>(events.size());
        List<Event> missing = new ArrayList<>(events.size());
        for (Event event : events) {
            Optional<UUID> row = OutboxHook.beforeWrite(event, origin);
            existing.add(row);
            if (row.isEmpty()) {
                missing.add(event);
            }
        }
        Iterator<UUID> written = write(connection, missing, origin).iterator();
        return existing.stream().map(row -> row.orElseGet(written::next)).toList();
    }

    /** Publishes objects with {@link TailraceEvent} as one batch. See {@link #publishAll(Connection, List)}. */
    public List<UUID> publishAll(Connection connection, Collection<?> events) throws SQLException {
        return publishAll(connection, events.stream().map(this::event).toList());
    }

    Origin currentOrigin() {
        return writer.currentOrigin();
    }

    List<UUID> write(Connection connection, List<Event> events, Origin origin) throws SQLException {
        return writer.write(connection, batchOf(events), statement, origin).stream()
                .map(RowBatch.Written::id)
                .toList();
    }

    RowWriter.Insert defer(Event event) {
        return writer.defer(batchOf(List.of(event)), statement);
    }

    private static RowBatch batchOf(List<Event> events) {
        RowBatch batch = new RowBatch();
        events.forEach(event -> batch.add(event.name(), event.version(), event.content(), RunAt.NOW, null));
        return batch;
    }
}
