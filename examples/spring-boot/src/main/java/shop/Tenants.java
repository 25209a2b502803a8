package shop;

import java.util.List;
import java.util.Objects;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;

/** Tells Hibernate the thread's tenant. A session sees only that tenant's orders. */
public class Tenants implements CurrentTenantIdentifierResolver<String> {
    static final List<String> ALL = List.of("north", "south");
    static final ThreadLocal<String> CURRENT = new ThreadLocal<>();

    @Override
    public String resolveCurrentTenantIdentifier() {
        return Objects.requireNonNullElse(CURRENT.get(), "none");
    }

    @Override
    public boolean validateExistingCurrentSessions() {
        return false;
    }
}
