package io.tailrace.proof.child;

import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.RunInfo;
import io.tailrace.executor.handler.RunInterceptor;
import io.tailrace.executor.handler.Transactions;
import java.sql.SQLException;
import java.util.ServiceLoader;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a run's tenant as a multi-tenant application does: on the thread, and in the session that a transaction manager
 * opens. Thread-safe.
 */
public final class SwarmTenants implements RunInterceptor {

    /**
     * Supplies a transaction manager through {@link ServiceLoader}. The tests supply Spring's, which the command line does
     * not bundle.
     */
    public interface Manager {
        Transactions connect(String jdbcUrl);
    }

    private record Tenant(@Nullable String id) {}

    private static final ThreadLocal<@Nullable Tenant> OF_THREAD = new ThreadLocal<>();
    private static final ThreadLocal<@Nullable Tenant> OF_SESSION = new ThreadLocal<>();

    private SwarmTenants() {}

    static void addTo(Handlers.Builder handlers, String jdbcUrl) {
        handlers.aroundRuns(new SwarmTenants());
        ServiceLoader.load(Manager.class)
                .findFirst()
                .ifPresent(manager -> handlers.transactions(new Sessions(manager.connect(jdbcUrl))));
    }

    /** The tenants that a handler sees. All must be that of its row. */
    static @Nullable String[] seenBeside(@Nullable String ofContext) {
        Tenant thread = OF_THREAD.get();
        Tenant session = OF_SESSION.get();
        return new @Nullable String[] {
            ofContext, thread == null ? ofContext : thread.id(), session == null ? ofContext : session.id()
        };
    }

    static boolean isManaged() {
        return OF_SESSION.get() != null;
    }

    @Override
    public void around(RunInfo run, Next next) {
        OF_THREAD.set(new Tenant(run.origin().tenantId()));
        try {
            var _ = next.proceed();
        } finally {
            OF_THREAD.set(new Tenant("outside of a run"));
        }
    }

    @Override
    public boolean allowsSharedTransaction() {
        return true;
    }

    @Override
    public boolean allowsSharedSession() {
        return true;
    }

    private record Sessions(Transactions manager) implements Transactions {

        @Override
        public Transaction begin(DataSource executorPool) throws SQLException {
            OF_SESSION.set(OF_THREAD.get());
            return manager.begin(executorPool);
        }

        @Override
        public boolean allowsSharing() {
            return manager.allowsSharing();
        }
    }
}
