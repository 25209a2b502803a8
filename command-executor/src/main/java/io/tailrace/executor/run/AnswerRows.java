package io.tailrace.executor.run;

import io.tailrace.client.DeferredRow;
import io.tailrace.client.DuplicateCommandException;
import io.tailrace.executor.handler.RunningCommand;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * The answer of an external handler: the events and commands that are inserted with its command's completion. Thread-safe,
 * because the handler may add them in the callback of an asynchronous client.
 */
public final class AnswerRows {

    private static final String UNIQUE_VIOLATION = "23505";
    private static final String SERIALIZATION_FAILURE = "40001";

    private final List<DeferredRow> rows = new ArrayList<>();
    private boolean isClosed;

    AnswerRows() {}

    /**
     * Returns an action that takes back the rows which this thread's handler adds from now on. For Tailrace's own modules,
     * where a framework may repeat a failed call within one run.
     */
    public static Runnable savepoint() {
        return RunningCommand.current().orElse(null) instanceof HandlerContext context
                ? context.answer().mark()
                : () -> {};
    }

    private synchronized Runnable mark() {
        int size = rows.size();
        return () -> truncate(size);
    }

    private synchronized void truncate(int size) {
        rows.subList(Math.min(size, rows.size()), rows.size()).clear();
    }

    synchronized void add(DeferredRow row) {
        if (isClosed) {
            throw new IllegalStateException(
                    "the handler has already returned, so the row would not be inserted; let it wait for this call");
        }
        rows.add(row);
    }

    /** Returns the rows in the order of the handler's calls, and refuses any further one. */
    synchronized List<DeferredRow> close() {
        isClosed = true;
        return List.copyOf(rows);
    }

    static void insert(Connection connection, List<DeferredRow> answer) throws SQLException {
        try {
            for (DeferredRow row : answer) {
                row.insert(connection);
            }
        } catch (DuplicateCommandException duplicate) {
            // A duplicate that is running now is a conflict, which ends with that run.
            throw new SQLException(
                    duplicate.getMessage(), duplicate.running() ? SERIALIZATION_FAILURE : UNIQUE_VIOLATION, duplicate);
        }
    }
}
