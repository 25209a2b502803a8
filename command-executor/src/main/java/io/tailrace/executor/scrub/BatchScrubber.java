package io.tailrace.executor.scrub;

import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.claim.RedactedSqlError;
import io.tailrace.executor.claim.ScrubTable;
import io.tailrace.executor.metrics.ExecutorMetrics;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Erases secrets from a batch of rows in one transaction, and falls back to one transaction per row on error. Not
 * thread-safe.
 *
 * <table>
 * <caption>Handling of a row's error, by its {@link SqlStates} kind</caption>
 * <tr><td>Conflict or timeout</td><td>Retried later, while other rows proceed</td></tr>
 * <tr><td>Transient, or needs an operator</td><td>Retried later; thrown if the whole batch fails</td></tr>
 * <tr><td>Rejected by a trigger or constraint</td><td>Logged, counted and skipped, so that it cannot block other
 * rows</td></tr>
 * </table>
 */
final class BatchScrubber {

    private static final Logger LOG = LoggerFactory.getLogger(BatchScrubber.class);

    private final DataSource pool;
    private final ScrubTable events;
    private final ScrubTable commands;
    private final ExecutorMetrics metrics;

    /** Whether the current database problem has been logged. */
    private boolean logged;

    BatchScrubber(DataSource pool, TableNames tables, ExecutorMetrics metrics) {
        this.pool = pool;
        this.events = ScrubTable.ofEvents(tables);
        this.commands = ScrubTable.ofCommands(tables);
        this.metrics = metrics;
    }

    /**
     * Scrubs the rows and commits.
     *
     * @return the requests to retry later
     * @throws SQLException if the database is down, or all rows fail because of a database problem
     */
    List<ScrubRequest> scrub(List<ScrubRequest> requests) throws SQLException {
        if (requests.isEmpty()) {
            return List.of();
        }
        try (Connection connection = pool.getConnection()) {
            try {
                return scrubInTransaction(connection, requests);
            } catch (SQLException error) {
                LOG.debug("Batch scrub failed; retrying row by row: {}", RedactedSqlError.describe(error));
                // Throws when the connection is lost.
                connection.rollback();
                return scrubIndividually(connection, requests);
            }
        }
    }

    private List<ScrubRequest> scrubIndividually(Connection connection, List<ScrubRequest> requests)
            throws SQLException {
        List<ScrubRequest> deferred = new ArrayList<>();
        SQLException databaseError = null;
        for (ScrubRequest request : requests) {
            try {
                deferred.addAll(scrubInTransaction(connection, List.of(request)));
            } catch (SQLException error) {
                connection.rollback();
                FailureKind kind = SqlStates.kindOf(error.getSQLState()).orElse(FailureKind.TRANSIENT);
                if (kind == FailureKind.ROW) {
                    reportRejected(request, error);
                } else {
                    deferred.add(request);
                }
                if (kind == FailureKind.TRANSIENT || kind == FailureKind.OPERATOR) {
                    databaseError = error;
                }
            }
        }
        if (databaseError != null && requests.size() > 1 && deferred.size() == requests.size()) {
            throw databaseError;
        }
        if (databaseError != null && !logged) {
            LOG.warn(
                    "Failed to scrub secrets from {} of {} finished rows; will retry: {}",
                    deferred.size(),
                    requests.size(),
                    RedactedSqlError.describe(databaseError));
        }
        logged = databaseError != null;
        return deferred;
    }

    /** Includes the commit, because a deferred constraint may fail only there. */
    private List<ScrubRequest> scrubInTransaction(Connection connection, List<ScrubRequest> requests)
            throws SQLException {
        List<ScrubRequest> deferred = new ArrayList<>();
        int scrubbed = 0;
        ScrubTable.setShortLockTimeout(connection);
        for (ScrubRequest request : requests) {
            ScrubTable table = request.isCommand() ? commands : events;
            if (table.scrub(connection, request.row(), request.paths())) {
                scrubbed++;
            } else if (request.xid().isPresent()
                    && table.isNotYetVisible(
                            connection, request.row().id(), request.xid().getAsLong())) {
                // The commit was decoded but is not visible yet, because it waits for a standby.
                deferred.add(request);
            }
        }
        connection.commit();
        metrics.recordScrubbed(scrubbed);
        return deferred;
    }

    /** Logs every rejected row, because it is never retried. */
    private void reportRejected(ScrubRequest request, SQLException error) {
        metrics.recordScrubRejected();
        LOG.error(
                "A finished row keeps its secrets because the database rejected the update: {} {}",
                request,
                RedactedSqlError.describe(error));
    }
}
