package io.tailrace.router.lane;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import java.util.ArrayList;
import java.util.List;

/** Tests that a lane may exceed its limits during a destination outage. */
class LaneOutageTest {

    private static final LaneKey LANE = LaneKey.of("events", "shop/shop", "k", "a");
    private static final Place PLACE = new Place(1, 10);
    private static final long NOW = 1_000_000;
    private static final long LATER = NOW + 60_000;
    private static final RawRecord RECORD = new RawRecord("t", 0, 1, null, null, Headers.empty());

    private final InMemoryLaneStores stores = new InMemoryLaneStores();
    private final List<LaneRow> dispatched = new ArrayList<>();

    private static WorkBudget largeBudget() {
        return new WorkBudget(1_000, 1_000, () -> 0);
    }
}
