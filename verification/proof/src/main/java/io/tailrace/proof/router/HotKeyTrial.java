package io.tailrace.proof.router;

import io.tailrace.proof.Testbed;
import io.tailrace.proof.router.TopicObserver.ObservedState;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Measures the latency of other keys while failing rows block one key with a large backlog. */
final class HotKeyTrial {

    private static final int BLOCKED_ROWS = 1_000;
    private static final int OTHER_KEYS = 100;

    /** Consecutive failing rows at the head of the key. Each is retried once and then becomes a dead letter. */
    private static final int FAILING_ROWS = 2;

    private static final Duration MEASUREMENT_TIME = Duration.ofSeconds(2);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);
    private static final String KEY = "hot";

    private final EventInserter events;
    private final TopicObserver observer;
    private final Testbed testbed;
    private int next;

    HotKeyTrial(EventInserter events, TopicObserver observer, Testbed testbed) {
        this.events = events;
        this.observer = observer;
        this.testbed = testbed;
    }

    /** Returns after all rows are delivered or have become dead letters. */
    OtherKeysLatency measure() throws SQLException {
        // Warm-up.
        writeOtherKeys(MEASUREMENT_TIME.dividedBy(3));
        Map<String, Long> before = writeOtherKeys(MEASUREMENT_TIME);
        List<String> hot = new ArrayList<>();
        for (int i = 0; i < FAILING_ROWS + BLOCKED_ROWS; i++) {
            hot.add(events.insert(i < FAILING_ROWS ? RouterProofNames.UNROUTED : RouterProofNames.SHOP, KEY));
        }
        events.commit();
        Map<String, Long> during = writeOtherKeys(MEASUREMENT_TIME);
        boolean wasBlocked = observer.latest(ObservedState.DELIVERED, hot).isEmpty()
                && !observer.latest(ObservedState.FAILED, hot).isEmpty();
        // A timeout is ignored here: those rows are later counted as missing.
        observer.await(ObservedState.FINISHED, hot);
        return new OtherKeysLatency(p99(before), p99(during), wasBlocked);
    }

    /** Commits single rows with rotating keys. Returns the {@link System#nanoTime} of each commit by row id. */
    private Map<String, Long> writeOtherKeys(Duration length) throws SQLException {
        Map<String, Long> committed = new HashMap<>();
        long end = System.nanoTime() + length.toNanos();
        while (System.nanoTime() - end < 0) {
            String key = "other/" + next++ % OTHER_KEYS;
            String id = events.insert(RouterProofNames.SHOP, key);
            events.commit();
            committed.put(id, System.nanoTime());
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        return committed;
    }

    private double p99(Map<String, Long> committed) {
        testbed.requireInTime(
                observer.await(ObservedState.DELIVERED, committed.keySet()),
                "rows of keys other than the blocked one were not delivered");
        return OtherKeysLatency.p99Ms(observer.latest(ObservedState.DELIVERED, committed.keySet()).stream()
                .map(each -> each.readNanos() - committed.getOrDefault(each.id(), each.readNanos()))
                .toList());
    }
}
