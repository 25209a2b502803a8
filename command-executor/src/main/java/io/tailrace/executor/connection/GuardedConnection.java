package io.tailrace.executor.connection;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a handler's JDBC connection so that the handler cannot end the transaction or change the session. Both JDBC
 * methods and SQL statements are checked; savepoints are allowed. PostgreSQL itself prevents functions and DO blocks
 * from ending the transaction.
 *
 * <p>A handler can bypass the checks through the driver's classes. Completion then finds the claim lost, but writes
 * already committed are repeated by the next attempt. Not thread-safe; call {@link #close} on the handler's thread.
 */
final class GuardedConnection implements AutoCloseable {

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

    private static final int MAX_ALLOWED_STATEMENTS = 1_000;
    private static final int MAX_ALLOWED_LENGTH = 2_000;

    /** SQL that has passed the check, with its local settings. Handlers send the same few statements again and again. */
    private static final Map<String, List<String>> ALLOWED = new ConcurrentHashMap<>();

    private final Guard guard;
    private final Connection handlerConnection;
    private final StatementListener listener;
    private volatile boolean invalidated;

    /** Is told before a call that may send a statement. */
    @FunctionalInterface
    interface StatementListener {
        /** @param settings the names of those that the statement changes for its transaction */
        void beforeStatement(List<String> settings) throws SQLException;
    }

    /**
     * Guards a connection that is in a transaction.
     *
     * @param front a proxy that passes calls to {@link #invoke}, and which the handler gets instead of the guard's own
     */
    GuardedConnection(Connection delegate, @Nullable Connection front, StatementListener listener) {
        this.guard = new Guard(delegate, List.of());
        this.handlerConnection = front == null ? proxy(Connection.class, guard) : front;
        this.listener = listener;
    }

    Connection handlerConnection() {
        return handlerConnection;
    }

    @Nullable
    Object invoke(Object front, Method method, Object @Nullable [] arguments) throws Throwable {
        return guard.invoke(front, method, arguments);
    }

    boolean isClosed() {
        return invalidated;
    }

    /** Invalidates the proxy and its statements, so that a retained reference cannot affect the next row's transaction. */
    @Override
    public void close() {
        invalidated = true;
    }

    static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(GuardedConnection.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    /** Intercepts calls to the connection and to its statements and metadata. */
    private final class Guard implements InvocationHandler {

        private final Object delegate;

        /** The local settings of a prepared statement, or of a batch. */
        private List<String> settings;

        /** The values of the parameters that name a setting, by the text that stands for them in {@link #settings}. */
        private final Map<String, String> namedByParameter = new HashMap<>(0);

        Guard(Object delegate, List<String> settings) {
            this.delegate = delegate;
            this.settings = settings;
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
            String name = method.getName();
            if (method.getDeclaringClass() == Object.class) {
                return invokeObjectMethod(proxy, name, arguments);
            }
            if (invalidated) {
                return invokeInvalidated(name);
            }
            if (delegate instanceof Connection) {
                checkMethod(name, arguments);
            }
            if (name.equals("getConnection")) {
                return handlerConnection;
            }
            List<String> named =
                    arguments != null && arguments.length > 0 && arguments[0] instanceof String sql && takesSql(name)
                            ? checkSql(sql)
                            : List.of();
            if (!settings.isEmpty()
                    && arguments != null
                    && arguments.length > 1
                    && arguments[1] instanceof String value) {
                namedByParameter.put("?" + arguments[0], value.toLowerCase(Locale.ROOT));
            }
            if (name.equals("addBatch")) {
                settings = Stream.concat(settings.stream(), changedBy(named).stream())
                        .distinct()
                        .toList();
            }
            // The driver's own objects send statements that the guard does not see.
            if (takesSql(name) || name.equals("setSavepoint") || name.equals("rollback") || name.equals("unwrap")) {
                listener.beforeStatement(name.startsWith("execute") ? changedBy(named) : List.of());
            }
            try {
                return wrapResult(method.invoke(delegate, arguments), named);
            } catch (InvocationTargetException e) {
                throw e.getCause() == null ? e : e.getCause();
            }
        }

        private List<String> changedBy(List<String> named) {
            return settings.isEmpty() && named.isEmpty()
                    ? named
                    : Stream.concat(settings.stream(), named.stream())
                            .map(each -> namedByParameter.getOrDefault(each, each))
                            .filter(each -> !each.startsWith("?"))
                            .distinct()
                            .toList();
        }

        private static @Nullable Object invokeInvalidated(String method) throws SQLException {
            return switch (method) {
                case "close" -> null;
                case "isClosed" -> true;
                default ->
                    throw new SQLException(
                            "this connection cannot be used after its handler has returned, or has closed it", "08003");
            };
        }

        private @Nullable Object wrapResult(@Nullable Object result, List<String> named) {
            if (result instanceof CallableStatement) {
                return proxy(CallableStatement.class, new Guard(result, named));
            }
            if (result instanceof PreparedStatement) {
                return proxy(PreparedStatement.class, new Guard(result, named));
            }
            if (result instanceof Statement && delegate instanceof Connection) {
                return proxy(Statement.class, new Guard(result, named));
            }
            if (result instanceof DatabaseMetaData) {
                return proxy(DatabaseMetaData.class, new Guard(result, named));
            }
            return result;
        }

        private static void checkMethod(String method, Object @Nullable [] arguments) throws SQLException {
            boolean toSavepoint = arguments != null && arguments.length == 1 && arguments[0] instanceof Savepoint;
            if (FORBIDDEN_METHODS.contains(method) || (method.equals("rollback") && !toSavepoint)) {
                throw transactionControlError(method + "()");
            }
        }

        private static boolean takesSql(String method) {
            return method.startsWith("execute") || method.startsWith("prepare") || method.equals("addBatch");
        }

        /** Returns the statement's local settings. */
        private static List<String> checkSql(String sql) throws SQLException {
            List<String> known = ALLOWED.get(sql);
            if (known != null) {
                return known;
            }
            String verb = ForbiddenSqlScanner.findFirst(sql);
            return switch (verb) {
                case "" -> remember(sql);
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
            };
        }

        private static List<String> remember(String sql) {
            List<String> named = ForbiddenSqlScanner.findLocalSettings(sql);
            // Statements with literals never repeat, and must not keep the others out.
            if (ALLOWED.size() >= MAX_ALLOWED_STATEMENTS) {
                ALLOWED.clear();
            }
            if (sql.length() <= MAX_ALLOWED_LENGTH) {
                ALLOWED.put(sql, named);
            }
            return named;
        }

        private static SQLException sessionStateError(String operation, String advice) {
            return new SQLFeatureNotSupportedException(
                    operation + " is refused: it would affect later commands on this pooled connection; " + advice);
        }

        @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
        private @Nullable Object invokeObjectMethod(Object proxy, String method, Object @Nullable [] arguments) {
            return switch (method) {
                case "equals" -> arguments != null && proxy == arguments[0];
                case "hashCode" -> System.identityHashCode(proxy);
                default -> "guarded " + delegate;
            };
        }

        private static SQLException transactionControlError(String operation) {
            return new SQLFeatureNotSupportedException(operation
                    + " is refused: the transaction belongs to Tailrace, which commits it when the handler succeeds and rolls "
                    + "it back otherwise; use a savepoint for a partial rollback");
        }
    }
}
