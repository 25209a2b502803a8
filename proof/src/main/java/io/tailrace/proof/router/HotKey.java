package io.tailrace.proof.router;

import io.tailrace.proof.Testbed;
import io.tailrace.proof.router.Sightings.Of;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Measures the latency of other keys while failing rows block one key with a large backlog. */
final class HotKey {

    private static final int ROWS_BEHIND = 1_000;
    private static final int OTHER_KEYS = 100;

    /** Consecutive failing rows at the head of the key. Each is retried once and then becomes a dead letter. */
    private static final int POISONS = 2;

    private static final Duration MEASURED = Duration.ofMillis(2_000);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);
    private static final String KEY = "hot";

    private final Events events;
    private final Sightings sightings;
    private final Testbed bed;
    private int next;

    HotKey(Events events, Sightings sightings, Testbed bed) {
        this.events = events;
        this.sightings = sightings;
        this.bed = bed;
    }

    /** Returns after all rows are delivered or have become dead letters. */
    Latency measure() throws SQLException {
        // Warm-up.
        others(MEASURED.dividedBy(3));
        Map<String, Long> before = others(MEASURED);
        List<String> hot = new ArrayList<>();
        for (int i = 0; i < POISONS + ROWS_BEHIND; i++) {
            hot.add(events.insert(i < POISONS ? Names.VOID : Names.SHOP, KEY));
        }
        events.commit();
        Map<String, Long> during = others(MEASURED);
        boolean wasBlocked = sightings.of(Of.DELIVERED, hot).isEmpty()
                && !sightings.of(Of.FAILED, hot).isEmpty();
        // A timeout is ignored here: those rows are later counted as missing.
        sightings.await(Of.ENDED, hot);
        return new Latency(p99(before), p99(during), wasBlocked);
    }

    /** Commits single rows with rotating keys. Returns the {@link System#nanoTime} of each commit by row id. */
    private Map<String, Long> others(Duration length) throws SQLException {
        Map<String, Long> committed = new HashMap<>();
        long end = System.nanoTime() + length.toNanos();
        while (System.nanoTime() - end < 0) {
            String key = "other/" + next++ % OTHER_KEYS;
            String id = events.insert(Names.SHOP, key);
            events.commit();
            committed.put(id, System.nanoTime());
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        return committed;
    }

    private double p99(Map<String, Long> committed) {
        bed.require(sightings.await(Of.DELIVERED, committed.keySet()), "rows of other keys were not delivered");
        return Latency.p99Ms(sightings.of(Of.DELIVERED, committed.keySet()).stream()
                .map(each -> each.atNanos() - committed.getOrDefault(each.id(), each.atNanos()))
                .toList());
    }
}
