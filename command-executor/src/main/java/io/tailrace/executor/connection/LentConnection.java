package io.tailrace.executor.connection;

import io.tailrace.postgres.Sql;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A connection that behaves like one of a pool, within the row's transaction. A transaction on it is a savepoint, which is set
 * before its first statement. All other calls go to a {@link GuardedConnection}.
 *
 * <p>A savepoint covers the later statements of all connections. So a rollback is exact only if no other connection has sent a
 * statement meanwhile, and otherwise the run must not commit. For the same reason, all savepoints can have one name: that of an
 * exact rollback is the newest. Not thread-safe.
 */
final class LentConnection implements InvocationHandler {

    private static final String SAVEPOINT = "SAVEPOINT tailrace_lent";

    private final HandlerConnections all;
    private final Connection row;
    private final Connection proxy = GuardedConnection.proxy(Connection.class, this);
    private final GuardedConnection guarded;
    private final PreviousSettings changed = new PreviousSettings();
    private boolean autoCommit;
    private boolean readOnly;
    private boolean isUnwrapped;
    private long statements;

    /** The {@link #statementsOfOthers} when the transaction began; null while it has no savepoint. */
    private @Nullable Long othersAtBegin;

    /** The same for each savepoint that the user has set. */
    private final IdentityHashMap<Object, Long> othersAtSavepoint = new IdentityHashMap<>();

    LentConnection(HandlerConnections all, Connection row, boolean autoCommit) {
        this.all = all;
        this.row = row;
        this.autoCommit = autoCommit;
        this.guarded = new GuardedConnection(row, proxy, this::beforeStatement);
    }

    Connection proxy() {
        return proxy;
    }

    boolean isAutoCommit() {
        return autoCommit;
    }

    void invalidate() {
        guarded.close();
    }

    @Override
    public @Nullable Object invoke(Object self, Method method, Object @Nullable [] arguments) throws Throwable {
        if (guarded.isClosed()) {
            return guarded.invoke(self, method, arguments);
        }
        Object argument = arguments == null ? null : arguments[0];
        switch (method.getName()) {
            case "getAutoCommit" -> {
                return autoCommit;
            }
            case "isReadOnly" -> {
                return readOnly;
            }
            case "getTransactionIsolation" -> {
                return Connection.TRANSACTION_READ_COMMITTED;
            }
            case "setAutoCommit" -> setAutoCommit(Boolean.TRUE.equals(argument));
            // JDBC calls it a hint. Enforcing it would also forbid the writes of the other connections.
            case "setReadOnly" -> readOnly = Boolean.TRUE.equals(argument);
            case "setTransactionIsolation" -> requireReadCommitted((int) Objects.requireNonNull(argument));
            case "commit" -> {
                requireTransaction("commit");
                commit();
            }
            case "setSavepoint" -> {
                Object savepoint = Objects.requireNonNull(guarded.invoke(self, method, arguments));
                othersAtSavepoint.put(savepoint, statementsOfOthers());
                return savepoint;
            }
            case "rollback" -> {
                if (argument != null) {
                    noteRollback(othersAtSavepoint.getOrDefault(argument, statementsOfOthers()));
                    return guarded.invoke(self, method, arguments);
                }
                requireTransaction("roll back");
                rollback();
            }
            case "unwrap" -> {
                // A library that looks for the innermost connection must not commit on the row's.
                if (argument instanceof Class<?> type && type.isInstance(self)) {
                    return self;
                }
                isUnwrapped = true;
                return guarded.invoke(self, method, arguments);
            }
            case "close" -> {
                close();
                return null;
            }
            default -> {
                return guarded.invoke(self, method, arguments);
            }
        }
        // The driver's own objects, such as that for COPY, send their statements unannounced.
        if (isUnwrapped && !autoCommit) {
            beforeStatement(List.of());
        }
        return null;
    }

    private void beforeStatement(List<String> settings) throws SQLException {
        // Before the savepoint, because a rollback must not bring back what an earlier transaction has left.
        all.beforeStatement();
        statements++;
        boolean begins = !autoCommit && othersAtBegin == null;
        changed.note(row, begins ? SAVEPOINT + ";" : "", settings);
        if (begins) {
            othersAtBegin = statementsOfOthers();
        } else if (autoCommit) {
            all.onCommitted(changed);
        }
    }

    private long statementsOfOthers() {
        return all.statements() - statements;
    }

    private void setAutoCommit(boolean on) throws SQLException {
        if (on) {
            commit();
        }
        autoCommit = on;
    }

    /** After a failed statement the release fails too, and the savepoint stays for the rollback. */
    private void commit() throws SQLException {
        if (othersAtBegin != null) {
            // Counts as a statement, because it releases the newest savepoint, even if that is another connection's.
            beforeStatement(List.of());
            Sql.run(row, "RELEASE " + SAVEPOINT);
            othersAtBegin = null;
            all.onCommitted(changed);
        }
    }

    private void rollback() throws SQLException {
        if (othersAtBegin != null) {
            noteRollback(othersAtBegin);
            othersAtBegin = null;
            changed.clear();
            Sql.run(row, "ROLLBACK TO " + SAVEPOINT + "; RELEASE " + SAVEPOINT);
        }
    }

    /** Does not throw, because libraries would let that exception replace the cause of the rollback. */
    private void noteRollback(long othersThen) {
        if (statementsOfOthers() != othersThen) {
            all.onLostWork();
        }
    }

    /** Rolls back what is not committed, as pools do. */
    private void close() throws SQLException {
        try (guarded) {
            all.onClosed(this);
            rollback();
        }
    }

    private void requireTransaction(String verb) throws SQLException {
        if (autoCommit) {
            throw new SQLException(
                    "cannot " + verb + " while autocommit is on; call setAutoCommit(false) first", "25P01");
        }
    }

    private static void requireReadCommitted(int level) throws SQLException {
        if (level > Connection.TRANSACTION_READ_COMMITTED) {
            throw new SQLFeatureNotSupportedException(
                    "an isolation level above READ COMMITTED is refused: this transaction joins"
                            + " the row's, which has begun at READ COMMITTED; lock the rows that you read, or make the handler external");
        }
    }
}
