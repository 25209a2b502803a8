package io.tailrace.testing;

import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.run.HandlerWatchdog;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Runs a test's rows in rounds, each with a clean ORM session. Not thread-safe. */
record TestExecutor(
        Handlers handlers,
        TestRowRunner runner,
        TestTransactions transactions,
        @Nullable OrmSession session) {

    /** Stops {@link #drain} when a handler keeps writing rows that are due immediately. */
    private static final int MAX_ROUNDS = 1_000;

    /** @param insertScheduled returns whether a schedule was due */
    Found<Run> drain(TestTransactions.Step<Boolean> insertScheduled, TestTransactions.Step<List<Rows.Due>> findDue)
            throws SQLException {
        List<Run> all = new ArrayList<>();
        try (HandlerWatchdog guard = new HandlerWatchdog()) {
            int previousCount = -1;
            int rounds = 0;
            while (all.size() > previousCount) {
                // A schedule's backlog can take more rounds, but it ends.
                if (!transactions.access(insertScheduled) && rounds++ == MAX_ROUNDS) {
                    throw new IllegalStateException(
                            ("rows are still due after %d rounds; check for a handler that keeps scheduling commands without a "
                                            + "delay, or publishes the event that it handles. Last run: %s")
                                    .formatted(MAX_ROUNDS, all.getLast()));
                }
                previousCount = all.size();
                for (Rows.Due row : read(findDue)) {
                    if (!row.isCommand() || handlers.find(row.name()).isPresent()) {
                        run(row, guard).ifPresent(all::add);
                    }
                }
            }
        }
        return new Found<>("run of a handler", all);
    }

    /** Flushes first, because an entity's listener may write rows. */
    <T> T read(TestTransactions.Step<T> query) throws SQLException {
        if (session != null) {
            session.flushBeforeListing();
        }
        return transactions.access(query);
    }

    Run runCommand(Rows.Due row) throws SQLException {
        if (handlers.find(row.name()).isEmpty()) {
            throw new IllegalStateException(
                    "no handler is registered for '%s'; registered names: %s".formatted(row.name(), handlers.names()));
        }
        try (HandlerWatchdog guard = new HandlerWatchdog()) {
            return run(row, guard)
                    .orElseThrow(() -> new IllegalStateException(
                            "command %s (%s) cannot be run: %s".formatted(row.id(), row.name(), runner.lastVerdict())));
        }
    }

    private Optional<Run> run(Rows.Due row, HandlerWatchdog guard) throws SQLException {
        return transactions.handle(row.origin(), () -> runInSession(row, guard));
    }

    private Optional<Run> runInSession(Rows.Due row, HandlerWatchdog guard) throws SQLException {
        if (session == null) {
            return runner.run(row, guard);
        }
        // The test's own changes must precede the savepoint, or a failed run would undo them.
        session.flush();
        session.clear();
        try {
            return runner.run(row, guard);
        } finally {
            session.clear();
        }
    }
}
