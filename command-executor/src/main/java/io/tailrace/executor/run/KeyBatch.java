package io.tailrace.executor.run;

import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.intake.Task;
import io.tailrace.executor.intake.Work;
import io.tailrace.executor.run.Step.Commit;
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

    private final Work.Turn queue;
    private final List<Task> rows = new ArrayList<>();
    private final List<Step> steps = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private int current;
    private int answered;
    private @Nullable Task unflushed;

    KeyBatch(Work.Turn queue) {
        this.queue = queue;
        rows.add(queue.head());
        if (!queue.head().isSuspect()) {
            // A row that was claimed before starts a batch of its own.
            queue.behind(MAX_ROWS - 1).stream()
                    .takeWhile(task -> task.memo(ClaimState.class).isEmpty())
                    .forEach(rows::add);
        }
    }

    Task current() {
        return rows.get(current);
    }

    /** The queued rows after the current one. */
    List<Task> following(int limit) {
        List<Task> processed = rows.subList(0, current + 1);
        return queue.behind(limit + current).stream()
                .filter(task -> !processed.contains(task))
                .limit(limit)
                .toList();
    }

    /** Whether another row follows if the current one completes. */
    boolean hasNext() {
        return current + 1 < rows.size() && System.nanoTime() - startNanos < MAX_NANOS && queue.goesOn();
    }

    /** Records the result of the current row. */
    void add(Step step) {
        steps.add(step);
        if (step.commit() != Commit.OTHER) {
            unflushed = step.commit() == Commit.ASYNC ? current() : null;
        }
    }

    /** Moves to the next row. Returns false when the batch ends. */
    boolean advance() {
        if (last().commit() != Commit.ASYNC || !queue.goesOn()) {
            return false;
        }
        current++;
        return true;
    }

    /** Makes asynchronous commits durable by committing a row lock. The key is not locked, since another worker may have it by now. */
    void flush(Connection connection, RowTable table) throws SQLException {
        Task task = unflushed;
        if (task != null) {
            if (!table.lockDone(connection, task.record().row())) {
                throw new SQLException("a completed row is pending again: " + task.record());
            }
            connection.commit();
        }
    }

    /** Forgets the results that may not be durable. Their rows are claimed again. */
    void discardUnanswered() {
        steps.subList(answered, steps.size()).clear();
        if (answered == 0) {
            current = 0;
        }
    }

    void sendAnswers() {
        while (answered < steps.size()) {
            steps.get(answered++).answers().run();
        }
    }

    Step last() {
        return steps.get(steps.size() - 1);
    }

    Work.Outcome outcome() {
        List<Task> finished = new ArrayList<>();
        steps.forEach(step -> finished.addAll(step.outcome().finished()));
        return new Work.Outcome(finished, last().outcome().again());
    }
}
