package io.tailrace.client;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.OutboxMode;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

/**
 * Writes events, as rows of the outbox table or as messages in the log ({@link TailraceClient.Builder#outboxMode}). Uses the caller's connection only: never opens, commits, rolls back or closes one. Thread-safe, as far as each
 * thread brings its own connection.
 */
public final class Outbox {

    /**
     * One round trip, and no privilege beyond INSERT and EXECUTE: RETURNING would need SELECT.
     * Locks: the new row. Indexes: the one on id is written.
     */
    private static final String INSERT = """
            WITH made (id) AS (SELECT coalesce(?::uuid, %1$s.new_id())), written AS (
                INSERT INTO %2$s (id, event_name, event_version, ordering_key, payload, payload_binary, content_type, headers,
                        tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent)
                    SELECT made.id, ?, ?::integer, ?, ?::json, ?::bytea, ?, json_object(?::text[], ?::text[]), ?, ?, ?, ?, ?, ?
                    FROM made)
            SELECT id FROM made""";

    /** One round trip, and no privilege beyond EXECUTE. Takes no lock and writes nothing but the log. */
    private static final String EMIT = """
            SELECT %1$s.emit(id => ?::uuid, event_name => ?, event_version => ?::integer, ordering_key => ?, payload => ?::json,
                payload_binary => ?::bytea, content_type => ?, headers => json_object(?::text[], ?::text[]), tenant_id => ?,
                user_id => ?, user_roles => ?, correlation_id => ?, causation_id => ?, traceparent => ?)""";

    private static final String INSERT_ALL = """
            WITH made AS (SELECT coalesce(id::uuid, %1$s.new_id()) AS made_id, * FROM %3$s), written AS (
                INSERT INTO %2$s (id, event_name, event_version, %4$s) SELECT made_id, name, number::integer, %5$s FROM made ORDER BY n)
            SELECT made_id FROM made ORDER BY n""";

    /** PostgreSQL calls a volatile function of the select list in the order of ORDER BY. */
    private static final String EMIT_ALL =
            "SELECT %s.emit(event_name => name, event_version => number::integer, %s) FROM %s ORDER BY n";

    private final String statement;
    private final String batchStatement;
    private final Origins origins;

    Outbox(TableNames tables, OutboxMode mode, Origins origins) {
        String sql = mode == OutboxMode.MESSAGE ? EMIT : INSERT;
        String schema = TableNames.quoted(tables.schema());
        String table = tables.qualified(tables.outbox());
        this.statement = sql.formatted(schema, table);
        this.batchStatement = mode == OutboxMode.MESSAGE
                ? EMIT_ALL.formatted(schema, Batch.ARGUMENTS, Batch.ROWS)
                : INSERT_ALL.formatted(schema, table, Batch.ROWS, Batch.COLUMNS, Batch.VALUES);
        this.origins = origins;
    }

    /**
     * Writes an event in the caller's transaction: it is carried if that commits, and never was if it does not.
     *
     * @return the id of the event, which is {@code ce_id} of every record of it
     * @throws IllegalStateException if the connection is in autocommit mode and the event does not stand alone
     * @throws IllegalArgumentException if the origin has a value that is too long
     * @throws SQLException from the driver, with SQLSTATE 22P02 if the payload is not JSON; PostgreSQL has then ended the transaction;
     *     with SQLSTATE 54000 if a message is larger than the database lets it be, see {@code tailrace.emit}
     */
    public UUID publish(Connection connection, Event event) throws SQLException {
        Content content = event.content();
        Statements.requireTransaction(connection, content.standsAlone());
        try (PreparedStatement prepared = connection.prepareStatement(statement)) {
            new Statements(prepared)
                    .object(content.id())
                    .text(event.name().text())
                    .number(event.version())
                    .content(content)
                    .origin(origins.current());
            try (ResultSet row = prepared.executeQuery()) {
                row.next();
                return row.getObject(1, UUID.class);
            }
        }
    }

    /**
     * Writes events as {@link #publish} does, in the order of the list, with one round trip for 5,000 events or 4 MiB. In autocommit mode
     * each round trip commits.
     *
     * @return their ids, in the same order
     */
    public List<UUID> publishAll(Connection connection, List<Event> events) throws SQLException {
        Batch batch = new Batch();
        events.forEach(event -> batch.add(event.name(), event.version(), event.content(), RunAt.ONCE, null));
        return batch.write(connection, batchStatement, origins.current(), row -> row.getObject(1, UUID.class));
    }
}
