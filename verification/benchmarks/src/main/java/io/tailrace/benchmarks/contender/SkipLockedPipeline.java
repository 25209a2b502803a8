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
final class SkipLockedPipeline extends ContenderPipeline.Threaded {

    private static final String CLAIM = """
            SELECT id, key, payload FROM job WHERE done_at IS NULL AND run_at <= now()
                ORDER BY run_at, id LIMIT 1 FOR UPDATE SKIP LOCKED""";

    private static final String COMPLETE = "UPDATE job SET done_at = clock_timestamp() WHERE id = ?";

    private static final String RESCHEDULE =
            "UPDATE job SET attempts = attempts + 1, run_at = clock_timestamp() + interval '10 seconds' WHERE id = ?";

    private final String jdbcUrl;
    private final PollerSettings settings;
    private final CommandWork work = new CommandWork();

    SkipLockedPipeline(String jdbcUrl, PollerSettings settings) {
        this.jdbcUrl = jdbcUrl;
        this.settings = settings;
    }

    @Override
    public void start() {
        for (int i = 1; i <= settings.threads(); i++) {
            threads.start("skip-locked-" + i, this::pollLoop);
        }
    }

    private void pollLoop() throws SQLException {
        try (Connection connection = DriverManager.getConnection(jdbcUrl)) {
            connection.setAutoCommit(false);
            try (PreparedStatement claim = connection.prepareStatement(CLAIM);
                    PreparedStatement complete = connection.prepareStatement(COMPLETE);
                    PreparedStatement reschedule = connection.prepareStatement(RESCHEDULE)) {
                while (threads.isRunning()) {
                    if (!runNextJob(connection, claim, complete, reschedule)) {
                        Wait.millis(settings.pollInterval().toMillis());
                    }
                }
            }
        }
    }

    /** Returns false if no job was due. */
    private boolean runNextJob(
            Connection connection, PreparedStatement claim, PreparedStatement complete, PreparedStatement reschedule)
            throws SQLException {
        try (ResultSet job = claim.executeQuery()) {
            if (!job.next()) {
                connection.rollback();
                return false;
            }
            long id = job.getLong(1);
            try {
                work.run(connection, job.getBytes(3), job.getString(2));
            } catch (CommandWork.PlannedFailure e) {
                // The handler wrote nothing, and the row is still locked.
                reschedule.setLong(1, id);
                reschedule.executeUpdate();
                connection.commit();
                return true;
            }
            complete.setLong(1, id);
            complete.executeUpdate();
            connection.commit();
            done.incrementAndGet();
            return true;
        }
    }
}
