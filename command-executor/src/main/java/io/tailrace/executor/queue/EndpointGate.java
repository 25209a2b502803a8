package io.tailrace.executor.queue;

import io.tailrace.executor.endpoint.Endpoint;
import io.tailrace.executor.endpoint.Endpoint.Offer;
import io.tailrace.executor.endpoint.Endpoint.Sender;
import io.tailrace.executor.queue.ReadyKeys.Turn;
import io.tailrace.executor.queue.WorkerCounts.Room;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Gives a webhook's row a turn only if its {@link Endpoint} has a place for it, and keeps that place until the turn ends.
 * A row that waits is therefore not claimed, and has no thread. Not thread-safe.
 */
final class EndpointGate {

    private final Sender sender;
    private final Function<String, Optional<Endpoint>> endpointOf;
    private final Map<Turn, Runnable> places = new HashMap<>();
    private Offer lastOffer = Offer.NONE;

    /** @param endpointOf returns empty for a name without a webhook */
    EndpointGate(Sender sender, Function<String, Optional<Endpoint>> endpointOf) {
        this.sender = sender;
        this.endpointOf = endpointOf;
    }

    static EndpointGate withoutEndpoints() {
        return new EndpointGate(new Sender("", () -> {}), _ -> Optional.empty());
    }

    Room room(String name) {
        lastOffer = endpointOf
                .apply(name)
                .map(endpoint -> endpoint.offer(sender, name))
                .orElse(Offer.ANY_ROW);
        return switch (lastOffer) {
            case ANY_ROW -> Room.ANY;
            case IDLE_FLOW -> Room.IDLE_LINE;
            case NONE -> Room.NONE;
        };
    }

    /** The turn must be that of the name for which {@link #room} was last called. */
    void onStarted(Turn turn) {
        String name = turn.line().id.flow().name();
        endpointOf.apply(name).ifPresent(endpoint -> places.put(turn, endpoint.take(sender, name, lastOffer)));
    }

    void onFinished(Turn turn) {
        Optional.ofNullable(places.remove(turn)).ifPresent(Runnable::run);
    }
}
