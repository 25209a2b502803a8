package io.tailrace.executor.scrub;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.connection.HandlerErrorKind;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.postgres.CorrectionTable;
import io.tailrace.schema.SecretTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Erases secrets from finished rows. Any worker may scrub a command in the transaction that completes it. One thread may
 * scrub batches, each in one transaction, or on error in one transaction per row. An event that a subscription still needs
 * goes to the {@link WaitingTable} instead.
 *
 * <table>
 * <caption>Handling of a row's error in a batch, by its {@link SqlStates} kind</caption>
 * <tr><td>Conflict or timeout</td><td>Retried later, while other rows proceed</td></tr>
 * <tr><td>Transient, or needs an operator</td><td>Retried later; thrown if the whole batch fails</td></tr>
 * <tr><td>Rejected by a trigger or constraint</td><td>Logged, counted and skipped, so that it cannot block other
 * rows</td></tr>
 * </table>
 */
public final class RowScrubber {

    private static final Logger LOG = LoggerFactory.getLogger(RowScrubber.class);

    private final TailraceConfig config;
    private final Supplier<Secrets> secrets;
    private final ScrubTable events;
    private final ScrubTable commands;
    private final WaitingTable waiting;
    private final CorrectionTable corrections;
    private final ExecutorMetrics metrics;

    /** Whether the current database problem has been logged. */
    private boolean logged;

    /** @param secrets returns the paths to erase from a command that a worker has claimed */
    public RowScrubber(TailraceConfig config, Supplier<Secrets> secrets, ExecutorMetrics metrics) {
        this.secrets = secrets;
        this.events = ScrubTable.ofEvents(config.source().tables());
        this.commands = ScrubTable.ofCommands(config.source().tables());
        this.waiting = new WaitingTable(config.source().tables());
        this.corrections = new CorrectionTable(config.source().tables());
        this.config = config;
        this.metrics = metrics;
    }

    /** Whether the transaction that finishes this row must scrub it. Never for an event, because the inbox stores no payload. */
    public boolean needsScrub(ClaimRequest row, String name) {
        return row.event() == null && !secrets.get().ofCommand(name).isEmpty();
    }

    /**
     * Scrubs a finished, locked row in the current transaction. If the database rejects the update, that is logged and
     * counted; the secrets and the handler's writes both remain.
     *
     * @return whether the row changed
     */
    public boolean scrub(Connection connection, Claim claim) throws SQLException {
        if (!needsScrub(claim.request(), claim.name())) {
            return false;
        }

        Savepoint savepoint = connection.setSavepoint();
        try {
            return commands.scrub(connection, claim.id(), secrets.get().ofCommand(claim.name()));
        } catch (SQLException e) {
            HandlerErrorKind kind = HandlerErrorKind.of(e);
            if (kind == HandlerErrorKind.CONNECTION_LOST || kind == HandlerErrorKind.OUTAGE) {
                throw e;
            }
            connection.rollback(savepoint);
            reportRejected("rowId=" + claim.id() + " kind=command", e);
            return false;
        }
    }

    /** Returns the paths to erase, as they are now. */
    Secrets readSecrets(DataSource pool) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            return readSecrets(connection);
        }
    }

    private Secrets readSecrets(Connection connection) throws SQLException {
        return new SecretTable(config.source().tables())
                .readWith(connection, config.redact())
                .erased();
    }

    /** Returns the waiting requests that are due. They fall due again until {@link #scrub(DataSource, List)} ends them. */
    List<ScrubRequest> takeDue(DataSource pool, int limit) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            ScrubTable.setShortLockTimeout(connection);
            List<ScrubRequest> due = waiting.takeDue(connection, readSecrets(connection), limit);
            connection.commit();
            return due;
        }
    }

    /** Erases the corrected payloads of finished events that have secrets, and commits. */
    void scrubCorrections(DataSource pool) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            if (corrections.isUsed(connection)) {
                ScrubTable.setShortLockTimeout(connection);
                Secrets erased = readSecrets(connection);
                corrections.scrub(connection, name -> erased.ofEvent(name).arePartOfThePayload());
            }
            connection.commit();
        }
    }

    /**
     * Scrubs the rows and commits.
     *
     * @return the requests to retry later
     * @throws SQLException if the database is down, or all rows fail because of a database problem
     */
    List<ScrubRequest> scrub(DataSource pool, List<ScrubRequest> requests) throws SQLException {
        if (requests.isEmpty()) {
            return List.of();
        }
        try (Connection connection = pool.getConnection()) {
            Takers takers =
                    requests.stream().anyMatch(request -> request.delivery().isPresent())
                            ? Takers.read(config, connection)
                            : Takers.NONE;
            try {
                return scrubInTransaction(connection, requests, takers);
            } catch (SQLException error) {
                LOG.debug("Erasing secrets in a batch failed; retrying row by row: {}", ScrubTable.describe(error));
                // Throws when the connection is lost.
                connection.rollback();
                return scrubIndividually(connection, requests, takers);
            }
        }
    }

    private List<ScrubRequest> scrubIndividually(Connection connection, List<ScrubRequest> requests, Takers takers)
            throws SQLException {
        List<ScrubRequest> deferred = new ArrayList<>();
        SQLException databaseError = null;
        for (ScrubRequest request : requests) {
            try {
                deferred.addAll(scrubInTransaction(connection, List.of(request), takers));
            } catch (SQLException error) {
                connection.rollback();
                FailureKind kind = SqlStates.kindOf(error.getSQLState()).orElse(FailureKind.TRANSIENT);
                if (kind == FailureKind.ROW) {
                    reportRejected(request.toString(), error);
                    waiting.delete(connection, request.hasWaited() ? List.of(request.id()) : List.of());
                    connection.commit();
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
                    ScrubTable.describe(databaseError));
        }
        logged = databaseError != null;
        return deferred;
    }

    /** Includes the commit, because a deferred constraint may fail only there. */
    private List<ScrubRequest> scrubInTransaction(Connection connection, List<ScrubRequest> requests, Takers takers)
            throws SQLException {
        List<ScrubRequest> deferred = new ArrayList<>();
        int scrubbed = 0;
        ScrubTable.setShortLockTimeout(connection);
        Set<UUID> needed = waiting.findNeeded(
                connection,
                requests.stream().filter(request -> !request.isCommand()).toList(),
                takers);
        List<UUID> ended = new ArrayList<>();
        for (ScrubRequest request : requests) {
            boolean isDue = request.isCommand() || !needed.contains(request.id());
            if (request.paths().isEmpty() || (isDue && request.hasWaited())) {
                ended.add(request.id());
            }
            if (request.paths().isEmpty() || (!isDue && request.hasWaited())) {
                continue;
            }
            boolean isFound = scrubOrKeep(connection, request, isDue, takers);
            if (!isFound && request.xid().isPresent()) {
                // The commit was decoded, but may wait for a standby. It may also have become visible just now.
                if (tableOf(request)
                        .isNotYetVisible(connection, request.id(), request.xid().getAsLong())) {
                    deferred.add(request);
                } else {
                    isFound = scrubOrKeep(connection, request, isDue, takers);
                }
            }
            scrubbed += isDue && isFound ? 1 : 0;
        }
        waiting.delete(connection, ended);
        connection.commit();
        metrics.recordScrubbed(scrubbed);
        return deferred;
    }

    /** Returns whether the row was scrubbed, or its request waits now. */
    private boolean scrubOrKeep(Connection connection, ScrubRequest request, boolean isDue, Takers takers)
            throws SQLException {
        return isDue
                ? tableOf(request).scrub(connection, request.row(), request.paths())
                : waiting.add(connection, request, takers);
    }

    private ScrubTable tableOf(ScrubRequest request) {
        return request.isCommand() ? commands : events;
    }

    /** Logs every rejected row, because it is never retried. */
    private void reportRejected(String row, SQLException error) {
        metrics.recordScrubRejected();
        LOG.error(
                "A finished row keeps its secrets because the database rejected the update: {} {}",
                row,
                ScrubTable.describe(error));
    }
}
