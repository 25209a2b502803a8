package io.tailrace.executor.inbound;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.List;

/** The statements that store when and where the receiver began. Not thread-safe, as its connection is not. */
public final class InboundStartTable {

    /** Where a partition is begun, and where it ends at that moment. */
    public record Start(int partition, long offset, long end) {}

    /** The records of a partition that lie before both an offset and a time. */
    public record History(String topic, int partition, long end, Instant until) {}

    private final Connection connection;
    private final String starts;
    private final String positions;

    public InboundStartTable(Connection connection, TableNames tables) {
        this.connection = connection;
        this.starts = tables.qualified("inbound_start");
        this.positions = tables.qualified("inbound_position");
    }

    /** Keeps the time of an earlier start. */
    public void noteStart(Collection<String> topics, Instant time) throws SQLException {
        Sql.run(
                connection,
                "INSERT INTO " + starts + " (topic, started_at) SELECT unnest(?::text[]), ? ON CONFLICT DO NOTHING",
                Sql.array(connection, "text", topics, topic -> topic),
                time.atOffset(ZoneOffset.UTC));
    }

    public void noteMissing(Collection<String> topics) throws SQLException {
        Sql.run(
                connection,
                "UPDATE " + starts + " SET was_missing = true WHERE topic = ANY (?) AND NOT was_missing",
                Sql.array(connection, "text", topics, topic -> topic));
    }

    /** Adds positions with their beginnings, and leaves those that an operator has set meanwhile. */
    public void create(String inbound, String topic, String topicId, List<Start> partitions, boolean areAdded)
            throws SQLException {
        Sql.run(
                connection,
                """
                INSERT INTO %s (topic, inbound, topic_id, added, partition, next_offset, start_offset, history_end, created_at)
                SELECT ?, ?, ?, ?, n.partition, n.start_offset, n.start_offset,
                       CASE WHEN (SELECT was_missing FROM %s WHERE topic = ?) THEN 0 ELSE n.end_offset END, pg_catalog.clock_timestamp()
                  FROM unnest(?::int[], ?::bigint[], ?::bigint[]) n (partition, start_offset, end_offset)
                    ON CONFLICT DO NOTHING""".formatted(positions, starts),
                topic,
                inbound,
                topicId,
                areAdded,
                topic,
                Sql.array(connection, "int4", partitions, Start::partition),
                Sql.array(connection, "int8", partitions, Start::offset),
                Sql.array(connection, "int8", partitions, Start::end));
    }

    /** Returns the histories that are not yet read to their ends. */
    public List<History> unreadHistories() throws SQLException {
        return Sql.list(
                connection,
                "SELECT topic, partition, history_end, started_at FROM %s JOIN %s USING (topic) WHERE next_offset < history_end"
                        .formatted(positions, starts),
                row -> new History(
                        row.getString(1),
                        row.getInt(2),
                        row.getLong(3),
                        row.getObject(4, OffsetDateTime.class).toInstant()));
    }
}
