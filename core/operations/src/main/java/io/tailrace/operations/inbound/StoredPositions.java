package io.tailrace.operations.inbound;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/** Reads and writes the table {@code inbound_position} of one source, in the caller's transaction. */
final class StoredPositions {

    private static final String SELECT = """
            SELECT partition, topic_id, next_offset, added, refusal, waiting FROM %s WHERE topic = ? ORDER BY partition""";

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
     */
    record Position(
            int partition,
            String topicId,
            long nextOffset,
            boolean isAdded,
            Optional<String> refusal,
            Optional<String> waiting) {}

    private final Connection connection;
    private final String table;

    /** @param config restricted to one source */
    StoredPositions(Connection connection, TailraceConfig config) {
        this.connection = connection;
        this.table = config.source().tables().qualified("inbound_position");
    }

    /** False on a schema that has not been migrated. */
    boolean exist() throws SQLException {
        return Sql.isTrue(connection, "SELECT to_regclass(?) IS NOT NULL", table);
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
                        Optional.ofNullable(row.getString(6))),
                topic);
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

    /** Removes the partitions that only a former topic of this name had. */
    void removeFormer(String topic, String topicId) throws SQLException {
        Sql.run(connection, "DELETE FROM %s WHERE topic = ? AND topic_id <> ?".formatted(table), topic, topicId);
    }
}
