package io.tailrace.router.lane;

import io.tailrace.kafka.store.LaneKey;
import java.util.Optional;

/** Delivers a waiting row that has become due: sends it to an executor that replies later, or attempts it at once. */
@FunctionalInterface
public interface RowDispatcher {

    /**
     * Dispatches the row, or rejects it if its status has a reject reason. An exception aborts the transaction and is
     * not attributed to the row.
     *
     * @return the outcome of a synchronous attempt, otherwise empty. It is not fenced, since no other event can
     *     intervene.
     */
    Optional<LaneEvent> dispatch(LaneKey key, LaneRow row);
}
