package io.tailrace.executor.scrub;

import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.claim.RowRefusal;
import io.tailrace.executor.claim.ScrubTable;
import io.tailrace.executor.metric.ExecutorMetrics;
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
final class NotedRows {

    private static final Logger LOG = LoggerFactory.getLogger(NotedRows.class);

    private final DataSource pool;
    private final ScrubTable events;
    private final ScrubTable commands;
    private final ExecutorMetrics metrics;

    /** Whether the current database problem has been logged. */
    private boolean told;

    NotedRows(DataSource pool, TableNames tables, ExecutorMetrics metrics) {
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
    List<Note> scrub(List<Note> notes) throws SQLException {
        if (notes.isEmpty()) {
            return List.of();
        }
        try (Connection connection = pool.getConnection()) {
            try {
                return together(connection, notes);
            } catch (SQLException error) {
                LOG.debug("Batch scrub failed; retrying row by row: {}", RowRefusal.of(error));
                // Throws when the connection is lost.
                connection.rollback();
                return oneByOne(connection, notes);
            }
        }
    }

    private List<Note> oneByOne(Connection connection, List<Note> notes) throws SQLException {
        List<Note> later = new ArrayList<>();
        SQLException notTheirs = null;
        for (Note note : notes) {
            try {
                later.addAll(together(connection, List.of(note)));
            } catch (SQLException error) {
                connection.rollback();
                FailureKind kind = SqlStates.kindOf(error.getSQLState()).orElse(FailureKind.PASSING);
                if (kind == FailureKind.ROW) {
                    refused(note, error);
                } else {
                    later.add(note);
                }
                if (kind == FailureKind.PASSING || kind == FailureKind.OPERATOR) {
                    notTheirs = error;
                }
            }
        }
        if (notTheirs != null && notes.size() > 1 && later.size() == notes.size()) {
            throw notTheirs;
        }
        if (notTheirs != null && !told) {
            LOG.warn(
                    "Failed to scrub secrets from {} of {} finished rows; will retry: {}",
                    later.size(),
                    notes.size(),
                    RowRefusal.of(notTheirs));
        }
        told = notTheirs != null;
        return later;
    }

    /** Includes the commit, because a deferred constraint may fail only there. */
    private List<Note> together(Connection connection, List<Note> notes) throws SQLException {
        List<Note> later = new ArrayList<>();
        int scrubbed = 0;
        ScrubTable.waitBriefly(connection);
        for (Note note : notes) {
            ScrubTable table = note.isCommand() ? commands : events;
            if (table.scrub(connection, note.row(), note.paths())) {
                scrubbed++;
            } else if (note.xid().isPresent()
                    && table.isUnseen(connection, note.row().id(), note.xid().getAsLong())) {
                // The commit was decoded but is not visible yet, because it waits for a standby.
                later.add(note);
            }
        }
        connection.commit();
        metrics.scrubbed(scrubbed);
        return later;
    }

    /** Logs every rejected row, because it is never retried. */
    private void refused(Note note, SQLException error) {
        metrics.scrubRefused();
        LOG.error(
                "A finished row keeps its secrets because the database rejected the update: {} {}",
                note,
                RowRefusal.of(error));
    }
}
