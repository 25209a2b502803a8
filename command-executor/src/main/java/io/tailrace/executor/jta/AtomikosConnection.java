package io.tailrace.executor.jta;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;

/**
 * A handle of our own on the connection that Atomikos has enlisted in a transaction.
 *
 * <p>Its XA pool lends a connection again only when the previous handle is closed. If the executor kept the pool's handle,
 * a handler that asks the pool would get a second PostgreSQL transaction. That could not see the first one's writes, and
 * could commit only in two phases, which PostgreSQL refuses by default.
 *
 * <p>This is safe only because Atomikos never takes a connection from a thread that is still in the transaction: a timeout
 * merely marks it for rollback. Thread-safe.
 */
final class AtomikosConnection implements InvocationHandler {

    private final Connection driver;
    private volatile boolean isClosed;

    private AtomikosConnection(Connection driver) {
        this.driver = driver;
    }

    /** Whether a pool of Atomikos has lent this handle, and has enlisted its connection. */
    static boolean canReplace(Connection handle) throws SQLException {
        return Proxy.isProxyClass(handle.getClass())
                && Proxy.getInvocationHandler(handle).getClass().getName().startsWith("com.atomikos.")
                && !handle.getAutoCommit();
    }

    /** Closes the pool's handle, and returns another one that the caller must close before the transaction ends. */
    static Connection replace(Connection handle) throws SQLException {
        AtomikosConnection own = new AtomikosConnection(handle.unwrap(BaseConnection.class));
        handle.close();
        return (Connection)
                Proxy.newProxyInstance(Connection.class.getClassLoader(), new Class<?>[] {Connection.class}, own);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object[] arguments) throws Throwable {
        if (method.getDeclaringClass() == Object.class) {
            return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(this, arguments);
        }
        if (method.getName().equals("close")) {
            isClosed = true;
            return null;
        }
        if (isClosed) {
            if (method.getName().equals("isClosed")) {
                return true;
            }
            throw new SQLException("The connection is closed", "08003");
        }
        // Under XA, the driver sends BEGIN and leaves its own flag on.
        if (method.getName().equals("getAutoCommit")) {
            return false;
        }
        try {
            return method.invoke(driver, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
