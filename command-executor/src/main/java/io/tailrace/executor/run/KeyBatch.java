package io.tailrace.executor.run;

import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.consumer.KeyQueue;
import io.tailrace.executor.consumer.QueueProcessor;
import io.tailrace.executor.consumer.RowTask;
import io.tailrace.executor.run.RowResult.Commit;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive rows of one key that a worker processes on one connection, each in its own transaction.
 *
 * <p>Only the last commit waits for the WAL flush, which covers the earlier ones. No reply is sent and no offset
 * advances before that. So a server crash loses effects and stamp together, and the record is read again. Different
 * keys are not batched, because they would wait for each other. Not thread-safe.
 */
final class KeyBatch {

    /** Limits the work that a server crash undoes. */
    private static final int MAX_ROWS = 32;

    /** Limits how long other keys wait for the worker. */
    private static final long MAX_NANOS = Duration.ofMillis(20).toNanos();

    private final KeyQueue queue;
    private final List<RowTask> rows = new ArrayList<>();
    private final List<RowResult> results = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private int current;
    private int replied;
    private @Nullable RowTask unflushed;

    KeyBatch(KeyQueue queue) {
        this.queue = queue;
        rows.add(queue.head());
        if (!queue.head().isSuspect()) {
            // A row that was claimed before starts a batch of its own.
            queue.following(MAX_ROWS - 1).stream()
                    .takeWhile(task -> !task.hasAttachment())
                    .forEach(rows::add);
        }
    }

    RowTask current() {
        return rows.get(current);
    }

    /** The queued rows after the current one. */
    List<RowTask> following(int limit) {
        List<RowTask> processed = rows.subList(0, current + 1);
        return queue.following(limit + current).stream()
                .filter(task -> !processed.contains(task))
                .limit(limit)
                .toList();
    }

    /** Whether another row follows if the current one completes. */
    boolean hasNext() {
        return current + 1 < rows.size() && System.nanoTime() - startNanos < MAX_NANOS && queue.canContinue();
    }

    /** Records the result of the current row. */
    void add(RowResult result) {
        results.add(result);
        if (result.commit() != Commit.OTHER) {
            unflushed = result.commit() == Commit.ASYNC ? current() : null;
        }
    }

    /** Moves to the next row. Returns false when the batch ends. */
    boolean advance() {
        if (last().commit() != Commit.ASYNC || !queue.canContinue()) {
            return false;
        }
        current++;
        return true;
    }

    /** Makes asynchronous commits durable by committing a row lock. The key is not locked, since another worker may have it by now. */
    void flush(Connection connection, RowTable table) throws SQLException {
        RowTask task = unflushed;
        if (task != null) {
            // Only commands commit asynchronously.
            if (!((CommandTable) table).lockIfFinished(connection, task.record().row())) {
                throw new SQLException("a completed row is pending again: " + task.record());
            }
            connection.commit();
        }
    }

    /** Forgets the results that may not be durable. Their rows are claimed again. */
    void discardUnreported() {
        results.subList(replied, results.size()).clear();
        if (replied == 0) {
            current = 0;
        }
    }

    void sendReplies() {
        while (replied < results.size()) {
            results.get(replied++).sendReplies().run();
        }
    }

    RowResult last() {
        return results.get(results.size() - 1);
    }

    QueueProcessor.Outcome outcome() {
        List<RowTask> finished = new ArrayList<>();
        results.forEach(result -> finished.addAll(result.outcome().finished()));
        return new QueueProcessor.Outcome(finished, last().outcome().retryAfter());
    }
}
