package io.tailrace.executor.handler;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Lets the application's transaction manager begin and commit the transactions in which handlers run. Without one, the
 * executor uses plain JDBC.
 *
 * <p>A worker calls {@link #begin}, claims the row on the transaction's connection and runs the handler. It then calls
 * {@code flush}, stamps the row, and calls {@code commit} and {@code close}, all on one thread. After a failure it closes
 * the transaction and stamps the row in another. Implementations must be thread-safe.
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

    /** One open transaction. */
    interface Transaction extends AutoCloseable {

        /** Returns the same connection on each call, with autocommit off. */
        Connection connection();

        /** Writes the handler's buffered changes. An exception counts as the handler's failure and uses an attempt. */
        void flush() throws SQLException;

        /** Commits. It must throw if it rolls back instead, for example because the transaction is rollback-only. */
        void commit() throws SQLException;

        /** Rolls back unless committed, and releases the connection. */
        @Override
        void close() throws SQLException;
    }
}
