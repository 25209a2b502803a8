package io.tailrace.executor.handler;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Lets the application's transaction manager begin and commit the transactions in which handlers run. Without one, the
 * executor uses plain JDBC. Most applications need no implementation of their own, because {@code JoiningDataSource} serves any
 * library that takes a {@code DataSource}, and {@code JtaTransactions} any JTA manager.
 *
 * <p>A worker calls {@link #begin}, claims the row on the transaction's connection and runs the handler. It then calls
 * {@code flush}, records the outcome in the row, and calls {@code commit} and {@code close}, all on one thread. After a
 * failure it closes the transaction, and records the failure in another. Implementations must be thread-safe.
 *
 * <p>The manager's timeout must exceed {@code executor.handler-timeout}. A manager that ends a transaction sooner closes its
 * connection, which the executor takes for an outage, so the row would run again and again without using an attempt.
 */
@FunctionalInterface
public interface Transactions {

    /**
     * Begins a new transaction on the source database, without running a query in it. On the fast path the thread is
     * the application's, so a session that is bound to it must be suspended until {@code close}.
     *
     * @param executorPool the executor's connections; a manager may use its own if they have the executor's privileges
     *     and a socket timeout
     */
    Transaction begin(DataSource executorPool) throws SQLException;

    /**
     * Whether this manager implements {@link Transaction#releaseRow}. If not, each row has its own transaction.
     *
     * <p>If so, the executor also records a command's last failure on the transaction's connection. It rolls back to the
     * savepoint before the handler, marks the command as dead, sends COMMIT itself, and then calls only {@code close}.
     */
    default boolean allowsSharing() {
        return false;
    }

    /**
     * Whether the application's pool gives a thread the connection of its current transaction, as under JTA. The fast path
     * then also reads its events in a transaction of {@link #begin}, outside any {@link RunInterceptor}, because the caller's
     * connection would show uncommitted events.
     */
    default boolean enlistsConnections() {
        return false;
    }

    /**
     * Whether {@link Transaction#commit} is sure to throw if it rolls back instead. If not, the executor asks the database for the
     * outcome of each commit, which costs a query.
     */
    default boolean reportsRollbacks() {
        return false;
    }

    /** One open transaction. */
    interface Transaction extends AutoCloseable {

        /** Returns the same connection on each call, with autocommit off. */
        Connection connection();

        /** Writes the handler's buffered changes. An exception counts as the handler's failure and uses an attempt. */
        void flush() throws SQLException;

        /**
         * Ends a row's part in this transaction, unless something of it waits for the commit, such as a callback. Afterwards
         * the executor may run another row in the transaction. So nothing of the row may remain in memory, such as its
         * entities. The executor calls this after {@link #flush}, and an exception counts in the same way.
         *
         * <p>After a release the executor may send COMMIT on the connection itself, to save a round trip. It then still calls
         * {@link #commit}, which must have nothing left to write.
         *
         * @return empty if the row is released; or else the reason for the log, such as {@code "it has a commit callback"}.
         *     The row is then the transaction's last, and only {@link #commit} commits it.
         */
        default Optional<String> releaseRow() throws SQLException {
            return Optional.of("the application's Transactions do not implement releaseRow()");
        }

        /** Commits. If it rolls back instead, for example because the transaction is rollback-only, the row uses an attempt. */
        void commit() throws SQLException;

        /** Rolls back unless committed, and releases the connection. */
        @Override
        void close() throws SQLException;
    }
}
