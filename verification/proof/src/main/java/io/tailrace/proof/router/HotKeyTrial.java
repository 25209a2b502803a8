package io.tailrace.proof.router;

import io.tailrace.proof.Testbed;
import io.tailrace.proof.delivery.DeliveryChecker;
import io.tailrace.proof.router.TopicObserver.ObservedState;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Checks that other keys overtake a key whose large backlog is blocked by a failing row, and measures their latency. */
final class HotKeyTrial {

    private static final int BLOCKED_ROWS = 1_000;
    private static final int OTHER_KEYS = 100;

    private static final Duration MEASUREMENT_TIME = Duration.ofSeconds(2);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);
    private static final String KEY = DeliveryChecker.STOPPING_KEYS + "hot";

    private final EventInserter events;
    private final TopicObserver observer;
    private final Testbed testbed;
    private int next;

    HotKeyTrial(EventInserter events, TopicObserver observer, Testbed testbed) {
        this.events = events;
        this.observer = observer;
        this.testbed = testbed;
    }

    /** Returns after the failing row has stopped the hot key, whose backlog waits for the last replay. */
    OtherKeysLatency measure() throws SQLException {
        // Warm-up.
        writeOtherKeys(MEASUREMENT_TIME.dividedBy(3));
        double beforeMs = p99(writeOtherKeys(MEASUREMENT_TIME));
        List<String> hot = new ArrayList<>();
        for (int i = 0; i <= BLOCKED_ROWS; i++) {
            hot.add(events.insert(i == 0 ? RouterProofNames.UNROUTED : RouterProofNames.SHOP, KEY));
        }
        // Some of these keys share the hot key's partition, where their rows lie behind its backlog.
        List<String> behind = new ArrayList<>();
        for (int i = 0; i < OTHER_KEYS; i++) {
            behind.add(insertForNextKey());
        }
        events.commit();
        double duringMs = p99(writeOtherKeys(MEASUREMENT_TIME));
        // A timeout is ignored here: that row is later counted as missing.
        observer.await(ObservedState.FINISHED, hot.subList(0, 1));
        boolean overtook = observer.await(ObservedState.DELIVERED, behind)
                && observer.latest(ObservedState.DELIVERED, hot).isEmpty();
        return new OtherKeysLatency(beforeMs, duringMs, overtook);
    }

    private String insertForNextKey() throws SQLException {
        return events.insert(RouterProofNames.SHOP, "other/" + next++ % OTHER_KEYS);
    }

    /** Commits single rows with rotating keys. Returns the {@link System#nanoTime} of each commit by row id. */
    private Map<String, Long> writeOtherKeys(Duration length) throws SQLException {
        Map<String, Long> committed = new HashMap<>();
        long end = System.nanoTime() + length.toNanos();
        while (System.nanoTime() - end < 0) {
            String id = insertForNextKey();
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
