package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.MethodHandler;
import io.tailrace.executor.handler.RunInfo;
import io.tailrace.executor.handler.RunInterceptor;
import jakarta.persistence.EntityManagerFactory;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.support.ResourceTransactionManager;

/** Spring configurations that give a handler's thread the tenant and the user of its row. */
final class RunContextConfigurations {
    private static final System.Logger LOG = System.getLogger(RunContextConfigurations.class.getName());

    private RunContextConfigurations() {}

    @Configuration(proxyBeanMethods = false)
    static class Tenant {
        /** A condition would miss the holder of a later auto-configuration. */
        @Bean
        @Nullable
        RunInterceptor tailraceTenantRestorer(ObjectProvider<TenantHolder> holders) {
            TenantHolder holder = holders.getIfAvailable();
            return holder == null ? null : new TenantRestorer(holder);
        }

        @Bean
        SmartInitializingSingleton tailraceTenantRestorerCheck(
                ObjectProvider<TenantHolder> holders, ObjectProvider<Handlers> handlers) {
            return () -> holders.ifAvailable(_ -> handlers.ifUnique(Tenant::requireRestorer));
        }

        private static void requireRestorer(Handlers handlers) {
            if (handlers.runInterceptors().stream().noneMatch(TenantRestorer.class::isInstance)) {
                throw new StartRefused(
                        "The application's Handlers bean ignores the TenantHolder, so handlers would run without"
                                + " their tenant. Pass each RunInterceptor bean to its builder's aroundRuns");
            }
        }
    }

    private record TenantRestorer(TenantHolder holder) implements RunInterceptor {
        @Override
        public void around(RunInfo run, Next next) {
            // In a test and on the fast path, the thread is the application's.
            String earlier = holder.get();
            try {
                holder.set(run.origin().tenantId());
                next.proceed();
            } finally {
                holder.set(earlier);
            }
        }

        @Override
        public int order() {
            return -200;
        }

        @Override
        public boolean allowsSharedTransaction() {
            return true;
        }

        @Override
        public boolean allowsSharedSession() {
            return true;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(EntityManagerFactory.class)
    static class MissingTenant {
        @Bean
        SmartInitializingSingleton tailraceTenantCheck(
                ObjectProvider<TenantHolder> holders,
                ObjectProvider<EntityManagerFactory> factories,
                ObjectProvider<Handlers> registries,
                ObjectProvider<TailraceProperties> properties) {
            return () -> {
                if (holders.getIfAvailable() == null
                        && properties.stream().anyMatch(each -> each.parts().contains(TailraceProperties.Part.EXECUTOR))
                        && factories.stream().anyMatch(MissingTenant::resolvesTenants)) {
                    registries.ifUnique(MissingTenant::check);
                }
            };
        }

        /** An interceptor of the application may set the tenant in time. */
        private static void check(Handlers handlers) {
            if (!handlers.hasHandlerInTransaction()
                    || !handlers.runInterceptors().stream().allMatch(MissingTenant::isBuiltIn)) {
                return;
            }
            String remedy = "Declare a bean of the type " + TenantHolder.class.getName();
            if (handlers.transactions().orElse(null) instanceof SpringTransactions transactions
                    && transactions.manager() instanceof ResourceTransactionManager manager
                    && manager.getResourceFactory() instanceof EntityManagerFactory factory
                    && resolvesTenants(factory)) {
                throw new StartRefused(
                        "Hibernate resolves tenants, but handlers would not run for the tenant of their row: Hibernate asks"
                                + " before a handler or its CommandInterceptor is called. " + remedy);
            }
            // The session opens inside the handler, which may have set the tenant by then, or may not use Hibernate.
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Hibernate resolves tenants, so a handler that uses it must set the tenant of its row itself. "
                            + remedy + " to have the tenant set.");
        }

        /** Hibernate also finds a resolver that is only a bean, so its own options are asked. It is not a dependency. */
        private static boolean resolvesTenants(EntityManagerFactory factory) {
            try {
                Class<?> type = Class.forName("org.hibernate.engine.spi.SessionFactoryImplementor");
                return type.getMethod("getCurrentTenantIdentifierResolver").invoke(factory.unwrap(type)) != null;
            } catch (ReflectiveOperationException | RuntimeException otherProvider) {
                return false;
            }
        }

        private static boolean isBuiltIn(RunInterceptor interceptor) {
            return interceptor.getClass().getName().startsWith("io.tailrace.");
        }
    }

    /** The values of {@code tailrace.restore-user}. */
    enum RestoreUser {
        METHODS,
        ALL,
        NONE;

        static RestoreUser of(Environment environment) {
            return Binder.get(environment)
                    .bind("tailrace.restore-user", RestoreUser.class)
                    .orElseGet(() -> METHODS);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SecurityContextHolder.class)
    static class User {
        @Bean
        RunInterceptor tailraceUserRestorer(Environment environment) {
            return new UserRestorer(RestoreUser.of(environment), Collections.synchronizedMap(new IdentityHashMap<>()));
        }

        @Bean
        @Order(4)
        OriginConfigurations.OriginDecorator tailraceHandlerUserOrigin() {
            return inner -> () -> HandlerUser.applyTo(inner.current());
        }
    }

    /** @param needsUser remembers for each handler whether it has a permission check */
    private record UserRestorer(RestoreUser scope, Map<Object, Boolean> needsUser) implements RunInterceptor {
        @Override
        public void around(RunInfo run, Next next) {
            if (scope == RestoreUser.NONE) {
                next.proceed();
                return;
            }
            SecurityContext earlier = SecurityContextHolder.getContext();
            // Every run gets its own context, so that a user which it sets does not stay for the thread's next row.
            SecurityContext context = SecurityContextHolder.createEmptyContext();
            context.setAuthentication(
                    restores(run.handler()) ? StoredUser.read(run.origin()) : earlier.getAuthentication());
            try {
                SecurityContextHolder.setContext(context);
                next.proceed();
            } finally {
                SecurityContextHolder.setContext(earlier);
            }
        }

        private boolean restores(Object handler) {
            return scope == RestoreUser.ALL
                    || handler instanceof MethodHandler
                    || needsUser.computeIfAbsent(handler, PermissionChecks::needsUser);
        }

        @Override
        public int order() {
            return -100;
        }

        @Override
        public boolean allowsSharedTransaction() {
            return true;
        }

        @Override
        public boolean allowsSharedSession() {
            return true;
        }
    }
}
