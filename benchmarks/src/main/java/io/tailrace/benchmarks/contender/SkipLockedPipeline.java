package io.tailrace.benchmarks.contender;

import io.tailrace.embedded.harness.Wait;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/**
 * A typical hand-written job queue that polls with {@code FOR UPDATE SKIP LOCKED}. Each thread locks the oldest due
 * job, runs it, marks it done and commits. It sleeps when no job is due. Jobs run in order only with one thread.
 */
final class SkipLockedPipeline extends Pipeline.Threaded {

    private static final String TAKE = """
            SELECT id, key, payload FROM job WHERE done_at IS NULL AND run_at <= now()
                ORDER BY run_at, id LIMIT 1 FOR UPDATE SKIP LOCKED""";

    private static final String DONE = "UPDATE job SET done_at = clock_timestamp() WHERE id = ?";

    private static final String LATER =
            "UPDATE job SET attempts = attempts + 1, run_at = clock_timestamp() + interval '10 seconds' WHERE id = ?";

    private final String jdbcUrl;
    private final PeerSettings settings;
    private final CommandWork work = new CommandWork();

    SkipLockedPipeline(String jdbcUrl, PeerSettings settings) {
        this.jdbcUrl = jdbcUrl;
        this.settings = settings;
    }

    @Override
    public void start() {
        for (int i = 1; i <= settings.threads(); i++) {
            threads.start("skip-locked-" + i, this::serve);
        }
    }

    private void serve() throws SQLException {
        try (Connection connection = DriverManager.getConnection(jdbcUrl)) {
            connection.setAutoCommit(false);
            try (PreparedStatement take = connection.prepareStatement(TAKE);
                    PreparedStatement doneWith = connection.prepareStatement(DONE);
                    PreparedStatement later = connection.prepareStatement(LATER)) {
                while (threads.isRunning()) {
                    if (!one(connection, take, doneWith, later)) {
                        Wait.millis(settings.poll().toMillis());
                    }
                }
            }
        }
    }

    /** Returns false if no job was due. */
    private boolean one(
            Connection connection, PreparedStatement take, PreparedStatement doneWith, PreparedStatement later)
            throws SQLException {
        try (ResultSet job = take.executeQuery()) {
            if (!job.next()) {
                connection.rollback();
                return false;
            }
            long id = job.getLong(1);
            try {
                work.run(connection, job.getBytes(3), job.getString(2));
            } catch (CommandWork.Failed failed) {
                // The handler wrote nothing, and the row is still locked.
                later.setLong(1, id);
                later.executeUpdate();
                connection.commit();
                return true;
            }
            doneWith.setLong(1, id);
            doneWith.executeUpdate();
            connection.commit();
            done.incrementAndGet();
            return true;
        }
    }
}
