package io.tailrace.client;

import io.tailrace.contract.record.Origin;

/** Supplies the tenant, user and trace context of the calling thread. Called once per publish or schedule call. */
@FunctionalInterface
public interface OriginProvider {

    /** Returns the current origin, or {@link Origin#NONE} if there is none. */
    Origin current();
}
