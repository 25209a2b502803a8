package io.tailrace.executor.connection;

import io.tailrace.executor.handler.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one run of a handler: its own, and those that a {@code JoiningDataSource} lends. All of them send their
 * statements on the row's connection. The object is bound to the handler's thread until it is closed. Not thread-safe.
 */
public final class HandlerConnections implements AutoCloseable {

    private static final ThreadLocal<@Nullable HandlerConnections> CURRENT = new ThreadLocal<>();

    private final Connection row;
    private final @Nullable Transactions manager;
    private final @Nullable HandlerConnections outer = CURRENT.get();
    private final GuardedConnection own;

    /** What lent transactions have left in this row's transaction, which later rows may share. */
    private final PreviousSettings left;

    /** Restored only before a further statement, so that deferred triggers see the settings of the last transaction. */
    private final PreviousSettings toRestore = new PreviousSettings();

    private final Set<LentConnection> lent = new HashSet<>();
    private long statements;
    private boolean hasLostWork;

    private HandlerConnections(RowTransaction transaction, @Nullable Transactions manager) {
        this.row = transaction.connection();
        this.manager = manager;
        this.own = new GuardedConnection(row, null, _ -> beforeStatement());
        this.left = transaction.leftSettings();
        toRestore.addAll(left);
    }

    /** @param transaction holds the claim */
    public static HandlerConnections bind(RowTransaction transaction, @Nullable Transactions manager) {
        HandlerConnections connections = new HandlerConnections(transaction, manager);
        CURRENT.set(connections);
        return connections;
    }

    /** Returns null unless this thread runs a handler in a row's transaction. */
    public static @Nullable HandlerConnections current() {
        return CURRENT.get();
    }

    public @Nullable Transactions manager() {
        return manager;
    }

    /** The connection of the handler's context. */
    public Connection own() {
        return own.handlerConnection();
    }

    /** Returns a further connection, which its user may commit, roll back and close. */
    public Connection lend(boolean autoCommit) {
        LentConnection connection = new LentConnection(this, row, autoCommit);
        lent.add(connection);
        return connection.proxy();
    }

    /** Fails a run whose commit would store other writes than its code has committed. */
    public void requireCommittable() throws SQLException {
        if (hasLostWork) {
            throw new SQLException(
                    "the handler returned success, but a transaction on the JoiningDataSource was rolled back"
                            + " after another connection had been used within it, and that has undone the other connection's work too;"
                            + " use one connection at a time, or let the failure end the handler");
        }
        if (lent.stream().anyMatch(connection -> !connection.isAutoCommit())) {
            throw new SQLException("the handler returned success while a transaction on the JoiningDataSource was open;"
                    + " commit the transaction, and close its connection or session, before the handler returns");
        }
    }

    /** The number of statements that all connections have sent. */
    long statements() {
        return statements;
    }

    void beforeStatement() throws SQLException {
        statements++;
        toRestore.restore(row);
    }

    /** Takes over the settings that a lent transaction has changed. */
    void onCommitted(PreviousSettings changed) {
        toRestore.addAll(changed);
        left.addAll(changed);
        changed.clear();
    }

    void onLostWork() {
        hasLostWork = true;
    }

    void onClosed(LentConnection connection) {
        lent.remove(connection);
    }

    /** Invalidates all connections, so that a retained reference cannot affect the next row's transaction. */
    @Override
    public void close() {
        own.close();
        lent.forEach(LentConnection::invalidate);
        if (outer == null) {
            CURRENT.remove();
        } else {
            CURRENT.set(outer);
        }
    }
}
