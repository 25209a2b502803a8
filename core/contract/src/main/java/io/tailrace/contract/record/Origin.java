package io.tailrace.contract.record;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The tenant, user and tracing context of a row, carried from the inserting transaction to the handler.
 *
 * @param tenantId at most {@value #MAX_ID} characters
 * @param userId at most {@value #MAX_ID} characters
 * @param userRoles comma-separated; the client stores what exceeds {@value #MAX_ROLES} characters in a header
 * @param correlationId at most {@value #MAX_ID} characters
 * @param causationId at most {@value #MAX_ID} characters
 * @param traceparent W3C trace context, carried verbatim, at most {@value #MAX_TRACEPARENT} characters
 */
public record Origin(
        @Nullable String tenantId,
        @Nullable String userId,
        @Nullable String userRoles,
        @Nullable String correlationId,
        @Nullable String causationId,
        @Nullable String traceparent) {

    /** The maximum length of a tenant, user, correlation or causation id. */
    public static final int MAX_ID = 64;

    /** The maximum length of the column with the role list. */
    public static final int MAX_ROLES = 512;

    /** Version 00 has 55 characters; later versions may be longer. */
    public static final int MAX_TRACEPARENT = 128;

    /** An origin with no fields set. */
    public static final Origin NONE = new Origin(null, null, null, null, null, null);

    /** Returns a copy with another user. */
    public Origin withUser(@Nullable String id, @Nullable String roles) {
        return new Origin(tenantId, id, roles, correlationId, causationId, traceparent);
    }

    /** Returns a copy with the given row id as causation id, for a follow-up row. */
    public Origin causedBy(UUID row) {
        return new Origin(tenantId, userId, userRoles, correlationId, row.toString(), traceparent);
    }
}
