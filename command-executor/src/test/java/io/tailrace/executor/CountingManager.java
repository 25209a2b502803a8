package io.tailrace.executor;

import io.tailrace.executor.handler.Transactions;
import io.tailrace.postgres.Sql;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/** A transaction manager that allows sharing, and counts its transactions and their round trips. */
final class CountingManager implements Transactions {

    /** The tenant and user that a run interceptor has set. */
    static final ThreadLocal<String> CONTEXT = new ThreadLocal<>();

    /** Their values when the thread's transaction began, which an ORM would keep. */
    static final ThreadLocal<String> SESSION = new ThreadLocal<>();

    /** Set by a handler that has registered a callback. */
    static final ThreadLocal<Boolean> HAS_CALLBACK = ThreadLocal.withInitial(() -> false);

    final AtomicInteger transactions = new AtomicInteger();
    final AtomicInteger roundTrips = new AtomicInteger();

    /** The transactions that ended outside the interceptors of their tenant and user. */
    final AtomicInteger strayEnds = new AtomicInteger();

    /** SQL that commits after each transaction's end, as another session's could, before the executor goes on. */
    volatile String afterClose = "";

    @Override
    public boolean allowsSharing() {
        return true;
    }

    @Override
    public Transaction begin(DataSource pool) throws SQLException {
        Connection connection = pool.getConnection();
        Connection counted = counting(Connection.class, connection);
        transactions.incrementAndGet();
        SESSION.set(String.valueOf(CONTEXT.get()));
        return new Transaction() {
            @Override
            public Connection connection() {
                return counted;
            }

            @Override
            public void flush() {}

            @Override
            public Optional<String> releaseRow() {
                return HAS_CALLBACK.get() ? Optional.of("it has a callback") : Optional.empty();
            }

            @Override
            public void commit() throws SQLException {
                if (connection.unwrap(BaseConnection.class).getTransactionState() != TransactionState.IDLE) {
                    roundTrips.incrementAndGet();
                }
                connection.commit();
            }

            @Override
            public void close() throws SQLException {
                if (!SESSION.get().equals(String.valueOf(CONTEXT.get()))) {
                    strayEnds.incrementAndGet();
                }
                HAS_CALLBACK.remove();
                if (!afterClose.isEmpty()) {
                    connection.rollback();
                    Sql.run(connection, afterClose);
                    connection.commit();
                }
                connection.close();
            }
        };
    }

    private <T> T counting(Class<T> type, Object target) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> {
                    if (method.getName().startsWith("execute")) {
                        roundTrips.incrementAndGet();
                    }
                    try {
                        Object result = method.invoke(target, arguments);
                        return result instanceof PreparedStatement
                                ? counting(PreparedStatement.class, result)
                                : result instanceof Statement ? counting(Statement.class, result) : result;
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                }));
    }
}
