package io.tailrace.router.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Gauges for the number and age of a channel's current dead letters, which a {@link DeadLetterCounter} feeds. They are
 * NaN until the topic has been read to its end once. Written by one thread, read by any.
 */
public final class DeadLetterMetrics {

    private static final int EAGER_SCAN_LIMIT = 1_000;

    private static final Reason[] REASONS = Reason.values();

    private final String channel;
    private DeadLetterHashTable table = new DeadLetterHashTable();
    private final Map<Reason, AtomicInteger> counts = new EnumMap<>(Reason.class);
    /** In seconds since the epoch. */
    private volatile long oldest = DeadLetterHashTable.NO_SECOND;

    private boolean isOldestRemoved;
    private volatile boolean known;

    /** Registers its meters: a gauge for each reason, and the age of the oldest letter. */
    public DeadLetterMetrics(MeterRegistry registry, InstantSource clock, String channel) {
        this.channel = channel;
        for (Reason reason : Reason.values()) {
            AtomicInteger count = new AtomicInteger();
            counts.put(reason, count);
            Gauge.builder("tailrace.dead.letters", count, each -> known ? each.get() : Double.NaN)
                    .description("Current number of dead letters")
                    .tag("x", channel)
                    .tag("reason", reason.text())
                    .strongReference(true)
                    .register(registry);
        }
        Gauge.builder("tailrace.oldest.dead.letter.age", this, all -> all.age(clock.millis()))
                .description("Age of the oldest dead letter")
                .tag("x", channel)
                .baseUnit("seconds")
                .strongReference(true)
                .register(registry);
    }

    String channel() {
        return channel;
    }

    /** Records a dead letter, replacing an earlier one with the same id. */
    @SuppressWarnings("EnumOrdinal") // The table is kept in memory only.
    void onDeadLetter(Bytes id, @Nullable Reason reason, long writtenAtMs) {
        onTombstone(id);
        // An unknown reason from a newer release is counted as malformed.
        Reason counted = reason == null ? Reason.MALFORMED : reason;
        long second = Math.max(0, writtenAtMs / 1_000);
        table.put(DeadLetterHashTable.hash(id), counted.ordinal(), second);
        oldest = Math.min(oldest, second);
        count(counted, 1);
    }

    void onTombstone(Bytes id) {
        long entry = table.remove(DeadLetterHashTable.hash(id));
        if (entry != DeadLetterHashTable.NONE) {
            isOldestRemoved |= entry >> 7 == oldest;
            if (table.size() < EAGER_SCAN_LIMIT) {
                refreshOldest();
            }
            count(REASONS[(int) (entry & 127)], -1);
        }
    }

    /** Forgets all dead letters, because their topic was deleted or truncated. */
    public void clear() {
        known = false;
        table = new DeadLetterHashTable();
        counts.values().forEach(count -> count.set(0));
        oldest = DeadLetterHashTable.NO_SECOND;
        isOldestRemoved = false;
    }

    /** Call when the topic has been read to its end. */
    public void markCaughtUp() {
        refreshOldest();
        known = true;
    }

    /** Scans the whole table, so it is not called for every removal from a large table. */
    private void refreshOldest() {
        if (isOldestRemoved) {
            oldest = table.oldest();
            isOldestRemoved = false;
        }
    }

    private void count(Reason reason, int delta) {
        AtomicInteger count = counts.get(reason);
        if (count != null) {
            count.addAndGet(delta);
        }
    }

    private double age(long now) {
        long second = oldest;
        long written = second == DeadLetterHashTable.NO_SECOND ? Long.MAX_VALUE : second * 1_000;
        return known ? RouterMetrics.age(written, now) : Double.NaN;
    }
}
