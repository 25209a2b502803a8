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

    private final Timer blocked;
    private final AtomicLong keys = new AtomicLong();
    private final AtomicLong stoppedKeys = new AtomicLong();
    private final AtomicLong rows = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong commands = new AtomicLong();
    /** The number of blocked keys by the instant at which they were blocked. */
    private final ConcurrentSkipListMap<Long, Integer> keysByBlockedAt = new ConcurrentSkipListMap<>();

    TaskLaneMetrics(Timer blocked) {
        this.blocked = blocked;
    }

    /** Raises the counts to the stores' estimates, for a task with too many lanes to count at startup. */
    public void useEstimates(long estimatedKeys, long estimatedRows) {
        keys.set(Math.max(keys.get(), estimatedKeys));
        rows.set(Math.max(rows.get(), estimatedRows));
    }

    public void commands(long count) {
        commands.set(count);
    }

    public void onKeyBlocked(long blockedAt) {
        keys.incrementAndGet();
        keysByBlockedAt.merge(blockedAt, 1, Integer::sum);
    }

    public void onKeyUnblocked(long blockedAt, long now) {
        keys.decrementAndGet();
        keysByBlockedAt.computeIfPresent(blockedAt, (at, count) -> count == 1 ? null : count - 1);
        blocked.record(Duration.ofMillis(Math.max(0, now - blockedAt)));
    }

    /** Never counts below zero, so that a key that was not counted at startup cannot hide a later one. */
    public void addStoppedKeys(int delta) {
        if (delta != 0) {
            stoppedKeys.set(Math.max(0, stoppedKeys.get() + delta));
        }
    }

    public void rows(int delta, long bytesDelta) {
        rows.addAndGet(delta);
        bytes.addAndGet(bytesDelta);
    }

    long keys() {
        return Math.max(0, keys.get());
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
