package io.tailrace.client;

import io.tailrace.contract.record.Origin;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Gets the current origin from an {@link OriginProvider} and enforces its length limits. Thread-safe. */
final class OriginResolver {

    private static final System.Logger LOG = System.getLogger(OriginResolver.class.getName());

    private final OriginProvider provider;
    private final AtomicBoolean truncationLogged = new AtomicBoolean();

    OriginResolver(OriginProvider provider) {
        this.provider = provider;
    }

    /** @throws IllegalArgumentException if a field is too long and cannot be truncated */
    Origin current() {
        Origin origin = provider.current();
        return new Origin(
                TextValidator.checkOptional("tenant_id", origin.tenantId(), Origin.MAX_ID),
                TextValidator.checkOptional("user_id", origin.userId(), Origin.MAX_ID),
                truncateRoles(origin.userRoles()),
                TextValidator.checkOptional("correlation_id", origin.correlationId(), Origin.MAX_ID),
                TextValidator.checkOptional("causation_id", origin.causationId(), Origin.MAX_ID),
                TextValidator.checkOptional("traceparent", origin.traceparent(), Origin.MAX_TRACEPARENT));
    }

    /**
     * Dropping roles only removes privileges, so it is safe. Cuts at a comma, because a partial name could be another
     * role.
     */
    private @Nullable String truncateRoles(@Nullable String roles) {
        if (roles == null || TextValidator.length(roles) <= Origin.MAX_ROLES) {
            return TextValidator.checkOptional("user_roles", roles, Origin.MAX_ROLES);
        }
        int limit = roles.offsetByCodePoints(0, Origin.MAX_ROLES);
        int comma = roles.lastIndexOf(',', limit);
        if (comma <= 0) {
            return TextValidator.checkOptional("user_roles", roles, Origin.MAX_ROLES);
        }
        if (truncationLogged.compareAndSet(false, true)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "user_roles has {0} characters, at most {1} are stored. The list is truncated at a comma, so handlers see"
                            + " only the first roles. This warning is logged once.",
                    Integer.toString(TextValidator.length(roles)),
                    Integer.toString(Origin.MAX_ROLES));
        }
        return TextValidator.checkOptional("user_roles", roles.substring(0, comma), Origin.MAX_ROLES);
    }
}
