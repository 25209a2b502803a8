package io.tailrace.router.routing;

import io.tailrace.router.output.OutgoingRecord;
import java.util.Optional;

/** Looks up the cached state of destination topics. Calls never block; the cache is refreshed in the background. */
@FunctionalInterface
public interface DestinationLookup {

    DestinationStatus of(String topic);

    /** The delay before a topic that is {@link DestinationStatus.State#UNKNOWN} should be looked up again. */
    default long recheckDelayMillis(String topic) {
        return RoutingDecider.RECHECK_DELAY_MILLIS;
    }

    /** Returns the broker's rejection, if it has rejected this record before. */
    default Optional<BrokerRejection> rejectionOf(OutgoingRecord record) {
        return Optional.empty();
    }
}
