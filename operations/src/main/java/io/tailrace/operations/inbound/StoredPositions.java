package io.tailrace.operations.inbound;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/** Reads and writes the table {@code inbound_position} of one source, in the caller's transaction. */
final class StoredPositions {

    private static final String SELECT = """
            SELECT partition, topic_id, next_offset, added, refusal, waiting, start_offset, earlier_ranges, history_end, created_at,
                   updated_at
            FROM %s WHERE topic = ? ORDER BY partition""";

    private static final String WRITE_BEGINNING = """
            UPDATE %s SET start_offset = next_offset, earlier_ranges = ?, history_end = ?,
                   created_at = CASE WHEN ? THEN clock_timestamp() ELSE created_at END
             WHERE topic = ? AND partition = ?""";

    /** The new turn makes a receiver roll back the batch that it has read from the former position. */
    private static final String WRITE = """
            INSERT INTO %s AS p (topic, partition, inbound, topic_id, next_offset, added, updated_at)
            VALUES (?, ?, ?, ?, ?, ?, clock_timestamp())
                ON CONFLICT (topic, partition) DO UPDATE
               SET inbound = excluded.inbound, topic_id = excluded.topic_id, next_offset = excluded.next_offset,
                   added = excluded.added, updated_at = excluded.updated_at,
                   leader_epoch = NULL, refusal = NULL, turn = p.turn + 1""";

    /**
     * @param isAdded whether the partition is newer than the others, and the receiver has yet to begin it
     * @param waiting why the receiver last had to wait, with the remedy
     * @param historyEnd subscriptions with {@code from: latest} skip the records before this offset
     * @param createdAt empty if the beginning was not stored; {@code received} then begins at 0
     */
    record Position(
            int partition,
            String topicId,
            long nextOffset,
            boolean isAdded,
            Optional<String> refusal,
            Optional<String> waiting,
            OffsetRanges received,
            long historyEnd,
            Optional<Instant> createdAt,
            Instant updatedAt) {}

    private final Connection connection;
    private final String table;
    private final String starts;

    /** @param config restricted to one source */
    StoredPositions(Connection connection, TailraceConfig config) {
        this.connection = connection;
        this.table = config.source().tables().qualified("inbound_position");
        this.starts = config.source().tables().qualified("inbound_start");
    }

    List<Position> read(String topic) throws SQLException {
        return Sql.list(
                connection,
                SELECT.formatted(table),
                row -> new Position(
                        row.getInt(1),
                        row.getString(2),
                        row.getLong(3),
                        row.getBoolean(4),
                        Optional.ofNullable(row.getString(5)),
                        Optional.ofNullable(row.getString(6)),
                        OffsetRanges.of(List.of((Long[]) row.getArray(8).getArray()))
                                .with(row.getLong(7), row.getLong(3)),
                        row.getLong(9),
                        Optional.ofNullable(row.getObject(10, OffsetDateTime.class))
                                .map(OffsetDateTime::toInstant),
                        row.getObject(11, OffsetDateTime.class).toInstant()),
                topic);
    }

    /** Whether an executor is known to have run with the topic. */
    boolean isStarted(String topic) throws SQLException {
        return Sql.isTrue(connection, "SELECT EXISTS (SELECT FROM %s WHERE topic = ?)".formatted(starts), topic);
    }

    /** Waits for a batch that is being stored. Locks on rows could deadlock with it, because it takes them in any order. */
    void lock() throws SQLException {
        Sql.run(connection, "LOCK TABLE %s IN EXCLUSIVE MODE".formatted(table));
    }

    void write(String inbound, TopicPartition partition, String topicId, long offset, boolean isAdded)
            throws SQLException {
        Sql.run(
                connection,
                WRITE.formatted(table),
                partition.topic(),
                partition.partition(),
                inbound,
                topicId,
                offset,
                isAdded);
    }

    /**
     * Lets a new range begin at the position that {@link #write} has set.
     *
     * @param former empty if the partition had no position, or only one of a former topic
     */
    void writeBeginning(TopicPartition partition, Optional<Position> former, long historyEnd) throws SQLException {
        List<Long> bounds =
                former.map(Position::received).orElse(OffsetRanges.NONE).bounds();
        Sql.run(
                connection,
                WRITE_BEGINNING.formatted(table),
                Sql.array(connection, "int8", bounds, bound -> bound),
                historyEnd,
                former.isEmpty(),
                partition.topic(),
                partition.partition());
    }

    /** Removes the partitions that only a former topic of this name had. */
    void removeFormer(String topic, String topicId) throws SQLException {
        Sql.run(connection, "DELETE FROM %s WHERE topic = ? AND topic_id <> ?".formatted(table), topic, topicId);
    }
}
