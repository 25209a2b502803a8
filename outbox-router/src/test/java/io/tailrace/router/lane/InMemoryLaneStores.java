package io.tailrace.router.lane;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.router.decode.InputLimits;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.metrics.TaskLaneMetrics;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** In-memory lane stores and timers that use the real serialization and can roll back to simulate a crash. */
final class InMemoryLaneStores implements LaneTimers {

    /** Applies an event to its lane and stores the change. */
    static LaneEventResult apply(
            LaneScheduler lanes, LaneKey key, LaneEvent event, long now, RowDispatcher dispatcher, WorkBudget budget) {
        LaneChange change = lanes.prepare(key, event, now);
        lanes.commit(change, dispatcher, budget);
        return change.result();
    }

    private static final TaskLaneMetrics METRICS =
            new RouterMetrics(new SimpleMeterRegistry(), InstantSource.system()).registerTask();

    private final MemoryStore lanes = new MemoryStore();
    private final MemoryStore rows = new MemoryStore();
    private TreeMap<Long, TreeSet<String>> timers = new TreeMap<>();
    private final Map<String, LaneKey> keys = new HashMap<>();

    private LaneStore open() {
        return new LaneStore(lanes, rows, this, new InputLimits(Integer.MAX_VALUE), METRICS);
    }

    LaneScheduler lanes(int maxInFlight) {
        return new LaneScheduler(open(), maxInFlight);
    }

    @Nullable
    Lane get(LaneKey key) {
        Bytes value = lanes.get(key.bytes());
        return value == null ? null : LaneCodec.lane(value);
    }

    @Nullable
    LaneRow get(LaneKey key, Place place) {
        Bytes value = rows.get(key.rowKey(place));
        return value == null ? null : LaneCodec.row(value);
    }

    @Override
    public void add(LaneKey key, long at) {
        keys.put(key.toString(), key);
        if (!timers.computeIfAbsent(at, _ -> new TreeSet<>()).add(key.toString())) {
            throw new AssertionError("duplicate timer of " + key + " at " + at);
        }
    }

    @Override
    public void remove(LaneKey key, long at) {
        TreeSet<String> laneKeys = timers.get(at);
        if (laneKeys == null || !laneKeys.remove(key.toString())) {
            throw new AssertionError("no timer of " + key + " at " + at);
        }
        if (laneKeys.isEmpty()) {
            timers.remove(at);
        }
    }

    /** Removes the first due timer and returns its lane; null if none is due. */
    @Nullable
    LaneKey pollDueTimer(long now) {
        Map.Entry<Long, TreeSet<String>> first = timers.firstEntry();
        if (first == null || first.getKey() > now) {
            return null;
        }
        LaneKey key = keys.get(first.getValue().first());
        if (key != null) {
            remove(key, first.getKey());
        }
        return key;
    }

    int timers() {
        return timers.values().stream().mapToInt(TreeSet::size).sum();
    }

    /** The number of rows that scans have read. */
    int rowsRead() {
        return rows.scanned;
    }

    boolean isEmpty() {
        return lanes.entries.isEmpty() && rows.entries.isEmpty() && timers.isEmpty();
    }

    /** Returns an action that restores the current contents, as a changelog would. */
    Runnable snapshot() {
        Runnable restoreLanes = lanes.snapshot();
        Runnable restoreRows = rows.snapshot();
        TreeMap<Long, TreeSet<String>> savedTimers = new TreeMap<>();
        timers.forEach((at, laneKeys) -> savedTimers.put(at, new TreeSet<>(laneKeys)));
        return () -> {
            restoreLanes.run();
            restoreRows.run();
            timers = savedTimers;
        };
    }
}
