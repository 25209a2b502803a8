package io.tailrace.engine.log;

import io.debezium.connector.postgresql.PostgresValueConverter;
import io.debezium.connector.postgresql.connection.LogicalDecodingMessage;
import io.debezium.connector.postgresql.connection.Lsn;
import io.debezium.connector.postgresql.connection.ReplicationMessage;
import io.debezium.connector.postgresql.connection.ReplicationMessage.Column;
import io.debezium.connector.postgresql.connection.ReplicationStream.ReplicationMessageProcessor;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Diverts rows and messages from Debezium's WAL decoder into the {@link ChangeQueue}. This bypasses the schema, struct,
 * metrics and offset that Debezium would build for each row. Transaction boundaries and all other messages still reach
 * Debezium. Locations are tracked as in Debezium's offsets.
 *
 * <p>Debezium's dispatcher is not used for this, because it cannot be subclassed without copying the method that
 * creates it. Used only by the WAL reader thread.
 */
final class LogTap {

    private static final String OURS = "tailrace.";

    /**
     * Minimum interval between commit markers. Rows carry the previous commit's LSN, so markers matter only while no
     * rows arrive.
     */
    private static final long COMMIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ChangeQueue queue;
    private @Nullable Columns columns;
    private @Nullable Columns others;
    private long commitLsn;
    private long commitToldNanos = System.nanoTime();
    private @Nullable Instant commitTime;
    private long commitMicros;

    /** @param commitLsn end of the commit after which the stream starts */
    LogTap(ChangeQueue queue, long commitLsn) {
        this.queue = queue;
        this.commitLsn = commitLsn;
    }

    void take(ReplicationMessage message, @Nullable Lsn received, ReplicationMessageProcessor debezium)
            throws SQLException, InterruptedException {
        long lsn = received == null ? 0 : received.asLong();
        switch (message.getOperation()) {
            case INSERT -> queue.putRow(row(point(message, lsn), message.getNewTupleList()));
            case MESSAGE -> {
                LogicalDecodingMessage told = (LogicalDecodingMessage) message;
                if (told.getPrefix().startsWith(OURS)) {
                    queue.put(Change.message(point(message, lsn), told.getPrefix(), told.getContent()));
                }
            }
            case COMMIT -> {
                debezium.process(message);
                commit(lsn);
            }
            default -> debezium.process(message);
        }
    }

    private void commit(long lsn) throws InterruptedException {
        commitLsn = lsn;
        queue.endTransaction();
        long now = System.nanoTime();
        if (now - commitToldNanos > COMMIT_NANOS) {
            commitToldNanos = now;
            queue.put(Change.commit(new LogPoint(lsn, 0, lsn, 0)));
        }
    }

    private Change row(LogPoint at, List<Column> row) {
        @Nullable Object[] values = new Object[row.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = value(row.get(i));
        }
        return Change.row(at, columns(row), values);
    }

    /** Caches two layouts, because at most two tables are captured. */
    private Columns columns(List<Column> row) {
        Columns last = columns;
        if (last != null && last.isOf(row)) {
            return last;
        }
        Columns next = others != null && others.isOf(row) ? others : Columns.of(row);
        others = last;
        columns = next;
        return next;
    }

    private static @Nullable Object value(Column column) {
        // Debezium needs the connection only for unknown types, which the captured columns do not have.
        Object value = column.getValue(null, false);
        if (value instanceof OffsetDateTime instant) {
            if (instant.equals(PostgresValueConverter.POSITIVE_INFINITY_OFFSET_DATE_TIME)) {
                return PostgresValueConverter.POSITIVE_INFINITY_TIMESTAMP_PG_STRING;
            }
            return instant.equals(PostgresValueConverter.NEGATIVE_INFINITY_OFFSET_DATE_TIME)
                    ? PostgresValueConverter.NEGATIVE_INFINITY_TIMESTAMP_PG_STRING
                    : instant.toString();
        }
        return value;
    }

    private LogPoint point(ReplicationMessage message, long lsn) {
        Instant time = message.getCommitTime();
        // All changes of a transaction share one instance.
        if (time != commitTime) {
            commitTime = time;
            commitMicros = time == null ? 0 : ChronoUnit.MICROS.between(Instant.EPOCH, time);
        }
        return new LogPoint(commitLsn, message.getTransactionId().orElse(0), lsn, commitMicros);
    }
}
