package io.tailrace.executor.claim;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Array;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.sql.Wrapper;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGStatement;
import org.postgresql.core.BaseConnection;

/**
 * Wraps a handler's JDBC connection so that the handler cannot end the transaction or change the session. Both JDBC
 * methods and SQL statements are checked; savepoints are allowed. PostgreSQL itself prevents functions and DO blocks
 * from ending the transaction.
 *
 * <p>A handler can bypass the checks by unwrapping to a driver class. Completion then finds the claim lost, but writes
 * already committed are repeated by the next attempt. Not thread-safe; call {@link #invalidate} on the handler's thread.
 */
public final class GuardedConnection {

    private static final Set<String> FORBIDDEN_METHODS = Set.of(
            "commit",
            "close",
            "abort",
            "setAutoCommit",
            "setTransactionIsolation",
            "setReadOnly",
            "setNetworkTimeout",
            "setHoldability",
            "setSchema",
            "setCatalog",
            "setClientInfo",
            "beginRequest",
            "endRequest");

    /** The interfaces from which a caller can reach the connection. */
    private static final List<Class<?>> GUARDED_TYPES = List.of(
            Connection.class,
            BaseConnection.class,
            Statement.class,
            PreparedStatement.class,
            CallableStatement.class,
            PGStatement.class,
            ResultSet.class,
            Array.class,
            DatabaseMetaData.class);

    private final Connection handlerConnection;
    private volatile boolean invalidated;

    /** Guards a connection that is in a transaction. */
    public GuardedConnection(Connection delegate) {
        this.handlerConnection = (Connection) guard(delegate);
    }

    public Connection handlerConnection() {
        return handlerConnection;
    }

    /** Invalidates the proxy and its statements, so that a retained reference cannot affect the next row's transaction. */
    public void invalidate() {
        invalidated = true;
    }

    private Object guard(Object target) {
        Class<?>[] types =
                GUARDED_TYPES.stream().filter(type -> type.isInstance(target)).toArray(Class<?>[]::new);
        return types.length == 0
                ? target
                : Proxy.newProxyInstance(GuardedConnection.class.getClassLoader(), types, new Guard(target));
    }

    /** The driver needs its own objects as arguments, for example to send an array in binary form. */
    private static Object unguarded(Object argument) {
        return argument instanceof Proxy && Proxy.getInvocationHandler(argument) instanceof Guard guard
                ? guard.delegate
                : argument;
    }

    private final class Guard implements InvocationHandler {

        private final Object delegate;

        private Guard(Object delegate) {
            this.delegate = delegate;
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
            String name = method.getName();
            if (invalidated && method.getDeclaringClass() != Object.class) {
                throw new SQLException("this connection cannot be used after its handler has returned", "08003");
            }
            if (delegate instanceof Connection) {
                checkMethod(name, arguments);
            }
            if (name.equals("getConnection")) {
                return handlerConnection;
            }
            if (arguments != null && arguments.length > 0 && arguments[0] instanceof String sql && takesSql(name)) {
                checkSql(sql);
            }
            Object[] plain = arguments == null ? new Object[0] : arguments;
            Arrays.setAll(plain, index -> unguarded(plain[index]));
            Object result;
            try {
                result = method.invoke(delegate, plain);
            } catch (InvocationTargetException e) {
                throw e.getCause() == null ? e : e.getCause();
            }
            return result instanceof Wrapper || result instanceof Array ? guardResult(result, plain) : result;
        }

        /** {@code unwrap} and {@code getObject} may ask for a class of the driver, which no proxy can extend. */
        private Object guardResult(Object result, Object[] arguments) {
            Object guarded = guard(result);
            boolean needsClass =
                    Stream.of(arguments).anyMatch(each -> each instanceof Class<?> type && !type.isInstance(guarded));
            return needsClass ? result : guarded;
        }

        private static void checkMethod(String method, Object @Nullable [] arguments) throws SQLException {
            if (FORBIDDEN_METHODS.contains(method)) {
                throw transactionControlError(method + "()");
            }
            if (method.equals("rollback")
                    && !(arguments != null && arguments.length == 1 && arguments[0] instanceof Savepoint)) {
                throw transactionControlError("rollback()");
            }
        }

        private static boolean takesSql(String method) {
            return method.startsWith("execute") || method.startsWith("prepare") || method.equals("addBatch");
        }

        private static void checkSql(String sql) throws SQLException {
            String verb = ForbiddenSqlScanner.findFirst(sql);
            switch (verb) {
                case "" -> {}
                case "SET" -> throw sessionStateError(verb, "use SET LOCAL");
                case "SET_CONFIG" ->
                    throw sessionStateError("set_config(…)", "pass the literal true as its third argument");
                case "LISTEN" -> throw sessionStateError(verb, "listen on a connection of your own");
                default ->
                    throw verb.contains("ADVISORY")
                            ? sessionStateError(
                                    verb.toLowerCase(Locale.ROOT) + "(…)",
                                    "use the function with xact in its name, such as pg_advisory_xact_lock")
                            : transactionControlError(verb);
            }
        }

        private static SQLException sessionStateError(String operation, String advice) {
            return new SQLFeatureNotSupportedException(
                    operation + " is refused: it would affect later commands on this pooled connection; " + advice);
        }

        private static SQLException transactionControlError(String operation) {
            return new SQLFeatureNotSupportedException(operation
                    + " is refused: the transaction belongs to Tailrace, which commits it when the handler succeeds and rolls "
                    + "it back otherwise; use a savepoint for a partial rollback");
        }
    }
}
