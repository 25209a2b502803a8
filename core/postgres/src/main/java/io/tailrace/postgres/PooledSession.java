package io.tailrace.postgres;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * A JDBC connection proxy that applies the session settings in every transaction, for use behind a pooler such as
 * PgBouncer. Each transaction may run in a different backend, so no state is left there. An autocommit statement gets
 * its own transaction. Doing this centrally means that no caller can forget {@code SET LOCAL}. Not thread-safe.
 */
final class PooledSession implements InvocationHandler {

    private final BaseConnection driver;
    private final String settings;
    private final Sessions sessions;

    /** A second connection whose open transaction holds this session's {@link AdvisoryLocks}. */
    private @Nullable Connection lockHolder;

    private PooledSession(BaseConnection driver, String settings, Sessions sessions) {
        this.driver = driver;
        this.settings = settings;
        this.sessions = sessions;
    }

    static Connection wrap(BaseConnection driver, String settings, Sessions sessions) {
        return proxy(Connection.class, new PooledSession(driver, settings, sessions));
    }

    /** Empty for a direct connection. */
    static Optional<PooledSession> of(Connection connection) {
        return Proxy.isProxyClass(connection.getClass())
                        && Proxy.getInvocationHandler(connection) instanceof PooledSession pooled
                ? Optional.of(pooled)
                : Optional.empty();
    }

    Connection lockHolder() throws SQLException {
        if (lockHolder == null) {
            lockHolder = sessions.open();
            lockHolder.setAutoCommit(false);
        }
        return lockHolder;
    }

    @Override
    public @Nullable Object invoke(Object connection, Method method, Object @Nullable [] arguments) throws Throwable {
        switch (method.getName()) {
            case "close" -> closeLockHolder();
            case "setSavepoint" -> beginIfIdle();
            case "isValid" -> {
                if (lockHolder != null && !lockHolder.isValid(5)) {
                    return false;
                }
            }
            default -> {}
        }
        Object result = delegate(connection, driver, method, arguments);
        if (!(result instanceof Statement statement)) {
            return result;
        }
        return proxy(method.getReturnType(), (self, statementMethod, values) -> {
            if (statementMethod.getName().startsWith("execute")) {
                return execute(statement, statementMethod, values);
            }
            return statementMethod.getName().equals("getConnection")
                    ? connection
                    : delegate(self, statement, statementMethod, values);
        });
    }

    private @Nullable Object execute(Statement statement, Method method, Object @Nullable [] arguments)
            throws Throwable {
        if (!driver.getAutoCommit()) {
            beginIfIdle();
            return call(statement, method, arguments);
        }
        driver.setAutoCommit(false);
        try {
            beginIfIdle();
            Object result = call(statement, method, arguments);
            driver.commit();
            return result;
        } finally {
            if (!driver.isClosed()) {
                driver.rollback();
                driver.setAutoCommit(true);
            }
        }
    }

    private void beginIfIdle() throws SQLException {
        if (driver.getTransactionState() == TransactionState.IDLE) {
            if (lockHolder != null && !lockHolder.isValid(5)) {
                throw new SQLException("the connection that held this session's locks is lost", "08006");
            }
            SessionSettings.run(driver, settings);
        }
    }

    private void closeLockHolder() {
        try (Connection holder = lockHolder) {
            if (holder != null) {
                holder.rollback();
            }
        } catch (SQLException _) {
            // The connection is lost, so its locks are already released.
        }
    }

    @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
    private static @Nullable Object delegate(Object proxy, Object target, Method method, Object @Nullable [] arguments)
            throws Throwable {
        if (method.getName().equals("equals") && arguments != null) {
            return proxy == arguments[0];
        }
        return call(target, method, arguments);
    }

    private static @Nullable Object call(Object target, Method method, Object @Nullable [] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(PooledSession.class.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
