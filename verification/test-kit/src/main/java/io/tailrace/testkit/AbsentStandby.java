package io.tailrace.testkit;

import io.tailrace.localservers.harness.SqlRunner;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;

/** Makes the server's commits wait for a synchronous standby that does not exist, until it is closed. Not thread-safe. */
public final class AbsentStandby implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final String WAITING = """
            SELECT DISTINCT a.pid || ' ' || a.backend_xid FROM pg_stat_activity a JOIN pg_locks l USING (pid)
            WHERE a.wait_event = 'SyncRep' AND a.datname = current_database() AND l.relation = '%s'::regclass""";

    private final Stack stack;
    private final Connection watch;
    private String endedWait = "";

    /** Returns once commits wait. The server applies the setting a moment after the reload. */
    public AbsentStandby(Stack stack) throws SQLException {
        this.stack = stack;
        this.watch = stack.connect();
        stack.execute(
                "CREATE TABLE IF NOT EXISTS standby_probe ()",
                "ALTER SYSTEM SET synchronous_standby_names = 'absent'",
                "SELECT pg_reload_conf()");
        new Thread(new FutureTask<>(() -> {
                    try (Connection probe = stack.connect()) {
                        while (true) {
                            SqlRunner.execute(probe, "INSERT INTO standby_probe DEFAULT VALUES");
                        }
                    }
                }))
                .start();
        endWait("standby_probe", "pg_terminate_backend");
    }

    /** Whether a commit waits that has used the table, other than the one whose wait was ended. */
    public boolean isAwaited(String table) throws SQLException {
        return !waiting(table).isEmpty();
    }

    /** Waits for such a commit, and calls {@code pg_cancel_backend} or {@code pg_terminate_backend} for it. */
    public void endWait(String table, String function) throws SQLException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        List<String> found = waiting(table);
        while (found.isEmpty()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("no commit on " + table + " waits for the standby");
            }
            SqlRunner.execute(watch, "SELECT pg_sleep(0.02)");
            found = waiting(table);
        }
        endedWait = found.getFirst();
        String pid = endedWait.substring(0, endedWait.indexOf(' '));
        SqlRunner.execute(watch, "SELECT %s(%s)".formatted(function, pid));
    }

    private List<String> waiting(String table) throws SQLException {
        return SqlRunner.list(watch, WAITING.formatted(table), row -> row.getString(1)).stream()
                .filter(wait -> wait != null && !wait.equals(endedWait))
                .toList();
    }

    @Override
    public void close() throws SQLException {
        watch.close();
        stack.execute("ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()");
    }
}
