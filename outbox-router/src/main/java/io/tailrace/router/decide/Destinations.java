package io.tailrace.router.decide;

import io.tailrace.router.deliver.Outgoing;
import java.util.Optional;

/** Looks up the cached state of destination topics. Calls never block; the cache is refreshed in the background. */
@FunctionalInterface
public interface Destinations {

    Destination of(String topic);

    /** The delay before a topic that is {@link Destination.State#UNKNOWN} should be looked up again. */
    default long lookMillis(String topic) {
        return Decider.LOOK_MILLIS;
    }

    /** Returns the broker's rejection, if it has rejected this record before. */
    default Optional<Refusal> refusalOf(Outgoing record) {
        return Optional.empty();
    }
}
