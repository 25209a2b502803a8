package io.tailrace.router.lane;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.contract.record.Place;
import io.tailrace.router.decode.Door;
import io.tailrace.router.observe.RouterMetrics;
import io.tailrace.router.observe.TaskLanes;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** In-memory lane stores and timers that use the real serialization and can roll back to simulate a crash. */
final class InMemory implements Wakes {

    /** Applies an event to its lane and stores the change. */
    static Heard take(Lanes lanes, LaneKey key, LaneEvent event, long now, Releaser releaser, Budget budget) {
        Change change = lanes.hear(key, event, now);
        lanes.settle(change, releaser, budget);
        return change.heard();
    }

    private static final TaskLanes COUNTS = new RouterMetrics(new SimpleMeterRegistry()).opened();

    private final MemoryStore lanes = new MemoryStore();
    private final MemoryStore parked = new MemoryStore();
    private TreeMap<Long, TreeSet<String>> wakes = new TreeMap<>();
    private final Map<String, LaneKey> keys = new HashMap<>();
    private final LaneStore reader = open();

    private LaneStore open() {
        return new LaneStore(lanes, parked, this, new Door(Integer.MAX_VALUE), COUNTS);
    }

    Lanes lanes(LaneLimits limits) {
        return new Lanes(open(), limits);
    }

    @Nullable
    Lane get(LaneKey key) {
        return reader.lane(key);
    }

    @Nullable
    LaneRow get(LaneKey key, Place place) {
        return reader.row(key, place);
    }

    @Override
    public void add(LaneKey key, long at) {
        keys.put(key.toString(), key);
        if (!wakes.computeIfAbsent(at, any -> new TreeSet<>()).add(key.toString())) {
            throw new AssertionError("duplicate timer of " + key + " at " + at);
        }
    }

    @Override
    public void remove(LaneKey key, long at) {
        TreeSet<String> same = wakes.get(at);
        if (same == null || !same.remove(key.toString())) {
            throw new AssertionError("no timer of " + key + " at " + at);
        }
        if (same.isEmpty()) {
            wakes.remove(at);
        }
    }

    /** Removes the first due timer and returns its lane; null if none is due. */
    @Nullable
    LaneKey due(long now) {
        Map.Entry<Long, TreeSet<String>> first = wakes.firstEntry();
        if (first == null || first.getKey() > now) {
            return null;
        }
        LaneKey key = keys.get(first.getValue().first());
        if (key != null) {
            remove(key, first.getKey());
        }
        return key;
    }

    int wakes() {
        return wakes.values().stream().mapToInt(TreeSet::size).sum();
    }

    /** The number of rows that scans have read. */
    int rowsRead() {
        return parked.scanned;
    }

    boolean isEmpty() {
        return lanes.entries.isEmpty() && parked.entries.isEmpty() && wakes.isEmpty();
    }

    /** Returns an action that restores the current contents, as a changelog would. */
    Runnable snapshot() {
        Runnable lanesThen = lanes.snapshot();
        Runnable parkedThen = parked.snapshot();
        TreeMap<Long, TreeSet<String>> wakesThen = new TreeMap<>();
        wakes.forEach((at, same) -> wakesThen.put(at, new TreeSet<>(same)));
        return () -> {
            lanesThen.run();
            parkedThen.run();
            wakes = wakesThen;
        };
    }
}
