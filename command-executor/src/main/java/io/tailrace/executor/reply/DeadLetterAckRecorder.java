package io.tailrace.executor.reply;

import io.tailrace.contract.Daemons;
import io.tailrace.executor.claim.RowTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets {@code announced_at} on dead rows, in batches, once Kafka has acknowledged their {@code dead} reply.
 * Thread-safe.
 *
 * <p>After a crash before the reply, the partition's next owner finds the row dead and replies again. If only this
 * update is lost, upkeep has the dead letter published again under the same key.
 */
public final class DeadLetterAckRecorder implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterAckRecorder.class);

    private static final Duration FLUSH_INTERVAL = Duration.ofMillis(100);

    /** Further acknowledgements are dropped, for example during a database outage. */
    private static final int MAX_PENDING = 10_000;

    private record DeadRow(UUID id, int revision) {}

    private final DataSource pool;
    private final RowTable table;
    private final ScheduledExecutorService timer;
    private final Queue<DeadRow> pending = new LinkedBlockingQueue<>(MAX_PENDING);

    /** Starts the flush timer. */
    public DeadLetterAckRecorder(DataSource pool, RowTable table) {
        this.pool = pool;
        this.table = table;
        this.timer = Daemons.timer("tailrace-executor-announcer", 1);
        timer.scheduleWithFixedDelay(
                this::flush, FLUSH_INTERVAL.toMillis(), FLUSH_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    public void onAcknowledged(UUID id, int revision) {
        pending.offer(new DeadRow(id, revision));
    }

    @Override
    public void close() {
        timer.shutdown();
        try {
            timer.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        // A flush concurrent with the timer's would remove the batch from the queue twice.
        if (timer.isTerminated()) {
            flush();
        }
    }

    private void flush() {
        List<DeadRow> batch = List.copyOf(pending);
        if (batch.isEmpty()) {
            return;
        }
        try (Connection connection = pool.getConnection()) {
            table.markDeadLettersPublished(
                    connection,
                    batch.stream().map(DeadRow::id).toList(),
                    batch.stream().map(DeadRow::revision).toList());
            connection.commit();
            batch.forEach(pending::remove);
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Could not mark {} dead letters as published; retrying", batch.size(), e);
        }
    }
}
