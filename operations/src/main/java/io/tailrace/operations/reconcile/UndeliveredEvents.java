package io.tailrace.operations.reconcile;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterAdmin;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.StoppedKeys;
import io.tailrace.operations.subscription.InboxRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * The events that the router has not published to any subscription: its dead letters, and the events queued behind a
 * dead letter that stops its key.
 *
 * @param stoppedAt by ordering key, the place of the first event that stops it
 */
record UndeliveredEvents(Set<String> deadIds, Map<String, Place> stoppedAt) {

    static final UndeliveredEvents NONE = new UndeliveredEvents(Set.of(), Map.of());

    static UndeliveredEvents read(TailraceConfig config) {
        DeadLetterAdmin admin = new DeadLetterAdmin(config);
        List<DeadLetter> letters = admin.listWithoutPayloads(Topics.EVENTS, DeadLetterFilter.ALL).stream()
                .filter(letter -> letter.source().equals(config.ceSource()))
                .toList();
        StoppedKeys stopped = admin.findStoppedKeys(letters);
        if (!stopped.isComplete()) {
            throw new OperationFailedException("Cannot read which keys the router has stopped; see: tailrace keys");
        }
        Map<String, Place> stoppedAt = new HashMap<>();
        for (DeadLetter letter : letters) {
            if (stopped.get(letter).isPresent()
                    && letter.orderingKey().isPresent()
                    && letter.place().isPresent()) {
                stoppedAt.merge(
                        letter.orderingKey().get(), letter.place().get(), BinaryOperator.minBy(Place::compareTo));
            }
        }
        return new UndeliveredEvents(letters.stream().map(DeadLetter::rowId).collect(Collectors.toSet()), stoppedAt);
    }

    boolean contains(InboxRow event) {
        Place stop = event.orderingKey() == null ? null : stoppedAt.get(event.orderingKey());
        return deadIds.contains(event.id().toString())
                || (stop != null && event.place().compareTo(stop) > 0);
    }
}
