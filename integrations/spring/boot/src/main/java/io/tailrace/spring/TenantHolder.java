package io.tailrace.spring;

import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The place where the application keeps its thread's tenant. With a bean of this type, each new row gets that tenant, and
 * each handler runs with its row's tenant, from before its transaction begins. Implementations must be thread-safe.
 */
public interface TenantHolder {
    /** Returns the calling thread's tenant, or null if it has none. */
    @Nullable
    String get();

    /** Sets the calling thread's tenant; null removes it. */
    void set(@Nullable String tenant);

    /** Adapts a thread-local variable. */
    static TenantHolder of(ThreadLocal<String> variable) {
        return of(variable::get, variable::set, variable::remove);
    }

    /** Adapts the static methods of a class, as in {@code of(Tenants::get, Tenants::set, Tenants::clear)}. */
    static TenantHolder of(Supplier<@Nullable String> getter, Consumer<String> setter, Runnable remover) {
        return new TenantHolder() {
            @Override
            public @Nullable String get() {
                return getter.get();
            }

            @Override
            public void set(@Nullable String tenant) {
                if (tenant == null) {
                    remover.run();
                } else {
                    setter.accept(tenant);
                }
            }
        };
    }
}
