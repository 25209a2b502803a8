package io.tailrace.router.metrics;

import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the blocked keys, waiting rows and scheduled commands of one stream task. Written by its stream thread, read
 * by any.
 */
public final class TaskLaneMetrics {

    /** Further instants are rounded down, so that millions of blocked keys take little memory. */
    private static final int MAX_EXACT_INSTANTS = 10_000;

    private static final long ROUNDING_MILLIS = 10_000;

    private final Timer blocked;
    private final AtomicLong keys = new AtomicLong();
    private final AtomicLong stoppedKeys = new AtomicLong();
    private final AtomicLong rows = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong commands = new AtomicLong();
    /** The number of blocked keys by the instant at which they were blocked. */
    private final ConcurrentSkipListMap<Long, Integer> keysByBlockedAt = new ConcurrentSkipListMap<>();

    private volatile Map<String, Long> awaitedSources = Map.of();

    TaskLaneMetrics(Timer blocked) {
        this.blocked = blocked;
    }

    public void commands(long count) {
        commands.set(count);
    }

    /**
     * Counts each wait from the time when this task met it, because a command that the task finds overdue has not waited
     * for an engine until then.
     *
     * @param dueTimes for each source whose engine overdue commands wait for, the earliest due time; is changed and kept
     */
    public void setAwaitedSources(Map<String, Long> dueTimes, long now) {
        dueTimes.replaceAll((source, due) -> Math.max(due, awaitedSources.getOrDefault(source, now)));
        awaitedSources = dueTimes;
    }

    Map<String, Long> awaitedSources() {
        return awaitedSources;
    }

    public void onKeyBlocked(long blockedAt) {
        keys.incrementAndGet();
        add(blockedAt);
    }

    public void onKeyUnblocked(long blockedAt, long now) {
        keys.decrementAndGet();
        remove(blockedAt);
        blocked.record(Duration.ofMillis(Math.max(0, now - blockedAt)));
    }

    public void moveBlockedAt(long from, long to) {
        if (from != to) {
            remove(from);
            add(to);
        }
    }

    private void add(long blockedAt) {
        boolean isExact = keysByBlockedAt.size() < MAX_EXACT_INSTANTS;
        keysByBlockedAt.merge(
                isExact ? blockedAt : blockedAt - Math.floorMod(blockedAt, ROUNDING_MILLIS), 1, Integer::sum);
    }

    private void remove(long blockedAt) {
        // The instant may have been rounded down. Taking the nearest leaves every other key one at or before its own.
        Long counted = keysByBlockedAt.floorKey(blockedAt);
        if (counted != null) {
            keysByBlockedAt.computeIfPresent(counted, (_, count) -> count == 1 ? null : count - 1);
        }
    }

    public void addStoppedKeys(int delta) {
        if (delta != 0) {
            stoppedKeys.addAndGet(delta);
        }
    }

    public void rows(int delta, long bytesDelta) {
        rows.addAndGet(delta);
        bytes.addAndGet(bytesDelta);
    }

    long keys() {
        return keys.get();
    }

    long stoppedKeys() {
        return stoppedKeys.get();
    }

    long rows() {
        return Math.max(0, rows.get());
    }

    long commands() {
        return commands.get();
    }

    long oldest() {
        Map.Entry<Long, Integer> first = keysByBlockedAt.firstEntry();
        return first == null ? Long.MAX_VALUE : first.getKey();
    }

    long bytes() {
        return Math.max(0, bytes.get());
    }
}
