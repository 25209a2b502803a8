package io.tailrace.client;

import io.tailrace.contract.UserRoles;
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

    Origin current() {
        return provider.current();
    }

    /**
     * Returns the origin for the columns of a batch, whose headers take the roles that do not fit there.
     *
     * @throws IllegalArgumentException if another field is too long
     */
    Origin fit(Origin origin, RowBatch batch) {
        return new Origin(
                TextValidator.checkOptional("tenant_id", origin.tenantId(), Origin.MAX_ID),
                TextValidator.checkOptional("user_id", origin.userId(), Origin.MAX_ID),
                TextValidator.checkOptional("user_roles", fitRoles(origin, batch), Origin.MAX_ROLES),
                TextValidator.checkOptional("correlation_id", origin.correlationId(), Origin.MAX_ID),
                TextValidator.checkOptional("causation_id", origin.causationId(), Origin.MAX_ID),
                TextValidator.checkOptional("traceparent", origin.traceparent(), Origin.MAX_TRACEPARENT));
    }

    /** A user's many roles must not fail the application's transaction, whose rows may have no handler that asks for one. */
    private @Nullable String fitRoles(Origin origin, RowBatch batch) {
        UserRoles.Split split = UserRoles.of(origin).split().orElse(null);
        if (split == null) {
            return origin.userRoles();
        }
        if (!batch.offerHeader(UserRoles.HEADER, split.header()) && truncationLogged.compareAndSet(false, true)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "The roles of a user fit neither user_roles nor the 16 KiB of the row's headers, so handlers see only the first"
                            + " ones. Let an OriginProvider return only the roles that handlers check. This warning is logged once.");
        }
        return split.column();
    }
}
