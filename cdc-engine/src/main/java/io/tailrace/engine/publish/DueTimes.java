package io.tailrace.engine.publish;

import io.tailrace.engine.position.WalPosition;
import java.time.Duration;
import java.util.Collection;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The coming times at which the routers need a {@link io.tailrace.contract.header.Mark}, because a scheduled command
 * with an ordering key falls due. It holds only the times up to a horizon, and a scan of the table finds the later ones.
 *
 * <p>Instants are epoch milliseconds by the database's clock. Thread-safe.
 */
public final class DueTimes {

    /** Times are rounded up to this, which bounds the number of marks. */
    static final long STEP_MILLIS = 250;

    static final Duration HORIZON = Duration.ofHours(2);

    private static final Duration ANNOUNCEMENT_INTERVAL = Duration.ofMinutes(1);

    private final NavigableSet<Long> times = new TreeSet<>();
    private long scannedAt;
    private long markedAt;
    private @Nullable WalPosition position;

    /** Begins a run. The times are forgotten if another engine may have published since this one did. */
    public synchronized void continueAt(Optional<WalPosition> stored) {
        if (position == null || !stored.equals(Optional.of(position))) {
            times.clear();
            scannedAt = 0;
            markedAt = 0;
        }
    }

    /**
     * Notes a scheduled command. Unless there has just been a mark, it gets one at once, because a router of
     * release 0.8 follows its own clock until it has read a mark.
     */
    synchronized void add(long dueAt, long now) {
        if (Math.abs(now - markedAt) > ANNOUNCEMENT_INTERVAL.toMillis()) {
            times.add(0L);
        }
        if (dueAt <= now + HORIZON.toMillis()) {
            times.add(dueAt + Math.floorMod(-dueAt, STEP_MILLIS));
        }
    }

    /** Whether the last scan reaches up to this time. */
    synchronized boolean isComplete(long now) {
        return Math.abs(now - scannedAt) < HORIZON.toMillis();
    }

    /** Whether half of the last scan's horizon has passed. */
    synchronized boolean needsScan(long now) {
        return Math.abs(now - scannedAt) > HORIZON.toMillis() / 2;
    }

    /** @param dueTimes those up to the horizon, already rounded */
    synchronized void addScan(Collection<Long> dueTimes, long now) {
        if (!dueTimes.isEmpty()) {
            times.add(0L);
            times.addAll(dueTimes);
        }
        scannedAt = now;
    }

    synchronized OptionalLong first() {
        return times.isEmpty() ? OptionalLong.empty() : OptionalLong.of(times.first());
    }

    /** Whether a transaction that has read the WAL up to this time must carry marks. */
    synchronized boolean needsMark(long readUpTo) {
        return !times.isEmpty() && times.first() <= readUpTo;
    }

    /** Call it once Kafka has committed the marks. */
    synchronized void onMarked(long readUpTo) {
        times.headSet(readUpTo, true).clear();
        markedAt = readUpTo;
    }

    synchronized void onCommit(WalPosition committed) {
        position = committed;
    }
}
