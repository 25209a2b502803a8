package io.tailrace.executor.connection;

import io.tailrace.executor.handler.Transactions;
import io.tailrace.postgres.Commits;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.SessionSettings;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transaction in which a handler runs: that of a plain connection, or one that the application's {@link Transactions}
 * manage. A manager takes its connection back with the commit or rollback. Not thread-safe.
 */
public final class RowTransaction implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RowTransaction.class);

    private static final String SETTINGS = SessionSettings.transactionSql(SessionPurpose.WORKER, false);

    private final Connection connection;
    private final Transactions.@Nullable Transaction managed;
    private final boolean releasesRows;

    /** Where to ask for the outcome of a commit; null if the manager reports it. */
    private final @Nullable DataSource witness;

    private final PreviousSettings leftSettings = new PreviousSettings();
    private @Nullable String notReleased;
    private boolean isClosed;

    private RowTransaction(
            Connection connection,
            Transactions.@Nullable Transaction managed,
            boolean releasesRows,
            @Nullable DataSource witness) {
        this.connection = connection;
        this.managed = managed;
        this.releasesRows = releasesRows;
        this.witness = witness;
    }

    /** @param connection has autocommit off; {@link #close} closes it */
    public static RowTransaction on(Connection connection) {
        return new RowTransaction(connection, null, false, null);
    }

    /**
     * Begins a transaction of the application. Its first statements must be the {@linkplain #applySettings settings}.
     *
     * @param releasesRows whether {@link #releaseRow} asks the manager
     */
    public static RowTransaction begin(Transactions manager, DataSource pool, boolean releasesRows)
            throws SQLException {
        Transactions.Transaction managed = null;
        try {
            managed = manager.begin(pool);
            if (managed.connection().getAutoCommit()) {
                throw new SQLException(
                        manager.getClass().getName() + " must turn autocommit off when it begins a transaction");
            }
            return new RowTransaction(
                    managed.connection(), managed, releasesRows, manager.reportsRollbacks() ? null : pool);
        } catch (Throwable e) {
            if (managed != null) {
                quietly(managed);
            }
            throw asSqlException(e);
        }
    }

    public Connection connection() {
        if (isClosed) {
            throw new IllegalStateException("bug in the executor: a connection is used after its transaction's end");
        }
        return connection;
    }

    PreviousSettings leftSettings() {
        return leftSettings;
    }

    public boolean isManaged() {
        return managed != null;
    }

    /** Whether the executor may send COMMIT on the connection itself. */
    public boolean allowsOwnCommit() {
        return managed == null || releasesRows;
    }

    /** A manager's connection may come from the application's pool, with any defaults. */
    public void applySettings() throws SQLException {
        if (managed != null) {
            Sql.run(connection, SETTINGS);
        }
    }

    /** Writes the handler's buffered changes. */
    public void flush() throws SQLException {
        if (managed != null) {
            managed.flush();
        }
    }

    /** See {@link Transactions.Transaction#releaseRow}. */
    public void releaseRow() throws SQLException {
        if (managed != null && releasesRows) {
            notReleased = managed.releaseRow().orElse(null);
        }
    }

    /** The manager's reason, if it has refused to release the last row. */
    public Optional<String> whyNotReleased() {
        return Optional.ofNullable(notReleased);
    }

    /** Whether a callback may wait for the commit. Only {@link #commit} may then send it. */
    public boolean mayHaveCallbacks() {
        return managed != null && (!releasesRows || notReleased != null);
    }

    /**
     * Commits, and throws unless that has happened and the synchronous standbys have confirmed it.
     *
     * @param xid the transaction's id, as its claim has read it
     */
    public void commit(long xid) throws SQLException {
        if (managed == null) {
            Commits.commit(connection);
            return;
        }
        isClosed = true;
        try (Transactions.Transaction ending = managed) {
            connection.clearWarnings();
            ending.commit();
            // A manager that gives the connection back within its commit has to check this itself.
            Commits.requireConfirmed(Commits.warningsIfOpen(connection));
        } catch (Throwable e) {
            // A callback of the application may throw an Error, or an undeclared checked exception.
            throw asSqlException(e);
        }
        // Otherwise the row's offset would advance, and the next row of its key would run, while the row is pending.
        if (witness != null && !hasCommitted(witness, xid)) {
            throw new SQLException(managed.getClass().getName() + ".commit() has returned without committing;"
                    + " the likely cause is that the handler has marked its transaction as rollback-only");
        }
    }

    private static boolean hasCommitted(DataSource witness, long xid) throws SQLException {
        try (Connection other = witness.getConnection()) {
            return Commits.hasCommitted(other, xid);
        } catch (SQLException e) {
            throw new SQLException(
                    "the outcome of a commit cannot be read: " + e.getMessage(), Commits.RESOLUTION_UNKNOWN, e);
        }
    }

    public void rollback() {
        quietly(managed == null ? connection::rollback : this);
    }

    /** Breaks the connection. A manager returns it to an unknown pool, which replaces only broken ones. */
    public void abort() {
        quietly(() -> connection.abort(Runnable::run));
    }

    /** Adds the SQLSTATE of a lost connection. A pool closes that at once, and later calls fail without one. */
    public SQLException withSqlState(SQLException error) {
        try {
            return error.getSQLState() == null && !isClosed && connection.isClosed()
                    ? new SQLException(error.getMessage(), "08003", error)
                    : error;
        } catch (SQLException _) {
            return error;
        }
    }

    /** Gives the connection back, which rolls back what is not committed. A second call does nothing. */
    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            quietly(managed == null ? connection : managed);
        }
    }

    private static void quietly(AutoCloseable end) {
        try {
            end.close();
        } catch (Throwable e) {
            LOG.debug("Failed to end a transaction; its connection is probably lost", e);
        }
    }

    /** Frameworks wrap the driver's error, often with a message that does not name the cause. */
    private static SQLException asSqlException(Throwable error) {
        if (error instanceof SQLException sql) {
            return sql;
        }
        return HandlerErrorKind.findSqlCause(error, _ -> true)
                .map(cause -> new SQLException(cause.getMessage(), cause.getSQLState(), error))
                .orElseGet(() -> new SQLException(error.getMessage(), error));
    }
}
