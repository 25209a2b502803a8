package io.tailrace.kafka.client;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;

/**
 * Limits the bytes that a writer sends before it commits or flushes, so that Kafka can take them within its timeouts.
 *
 * <p>The limit is a share of what Kafka has acknowledged lately. It grows while Kafka keeps up, and shrinks under a
 * quota or on a slow link. A new producer gets a new budget, so the work after a timeout starts small.
 *
 * <p>That share alone would split a burst after a rest into many small transactions. So a writer that watches for
 * {@link Throttling} may also send twice what Kafka has just taken quickly. A broker lets ten seconds' worth of a quota
 * pass without delay, and the doubling ends at the first delay, so its last step is about that large too. Not
 * thread-safe.
 */
public final class WriteBudget {

    /** The limit of a new or idle writer. */
    public static final long MIN_BYTES = 256 << 10;

    /** Acknowledged bytes lose their weight exponentially, with this time constant. */
    private static final double MEMORY_NANOS = Duration.ofSeconds(5).toNanos();

    /**
     * A steady writer gets more than a second's worth, so its own commit interval ends first. A broker lets ten seconds'
     * worth of a quota pass without delay, and even that raises the limit only to a few seconds' worth.
     */
    private static final double SHARE = 0.25;

    /** A full budget that Kafka takes within this time always grows, because latency may be all that it has cost. */
    private static final long QUICK_NANOS = Duration.ofSeconds(3).toNanos();

    /** Twice as much as Kafka has taken within this time is no risk on a slow link. */
    private static final long DOUBLING_NANOS = Duration.ofSeconds(1).toNanos();

    /** Roughly what Kafka's format adds, so that empty records count too. */
    private static final int RECORD_OVERHEAD_BYTES = 16;

    private final LongSupplier nanoTime;
    private final BooleanSupplier areWritesSlow;
    private long pendingBytes;
    private long limitBytes = MIN_BYTES;
    private double recentBytes;
    private double doubledBytes;
    private long recentAsOfNanos;

    /** Creates a budget that never doubles, because a quick acknowledgement does not show that a quota is used up. */
    public WriteBudget(LongSupplier nanoTime) {
        this(nanoTime, () -> true);
    }

    /** @param areWritesSlow see {@link Throttling#areWritesSlow}; must know of a commit's delay before the next record */
    public WriteBudget(LongSupplier nanoTime, BooleanSupplier areWritesSlow) {
        this.nanoTime = nanoTime;
        this.areWritesSlow = areWritesSlow;
        this.recentAsOfNanos = nanoTime.getAsLong();
    }

    /** Counts a record that is sent. */
    public void add(ProducerRecord<byte[], byte[]> record) {
        if (pendingBytes == 0) {
            update(0);
        }
        pendingBytes += RECORD_OVERHEAD_BYTES
                + (record.key() == null ? 0 : record.key().length)
                + (record.value() == null ? 0 : record.value().length);
        for (Header header : record.headers()) {
            pendingBytes += header.key().length() + (header.value() == null ? 0 : header.value().length);
        }
    }

    /** Reports that Kafka has acknowledged all records so far. */
    public void onAcknowledged() {
        long now = nanoTime.getAsLong();
        long takenNanos = now - recentAsOfNanos;
        if (takenNanos < DOUBLING_NANOS) {
            // One large record can exceed the limit, and use up a quota by itself.
            doubledBytes = Math.max(doubledBytes, 2.0 * Math.min(pendingBytes, limitBytes));
        }
        if (isUsedUp() && takenNanos < QUICK_NANOS) {
            recentAsOfNanos = now;
        }
        update(pendingBytes);
        pendingBytes = 0;
    }

    /** Whether the writer should commit or flush before it sends more. */
    public boolean isUsedUp() {
        return pendingBytes >= limitBytes;
    }

    /** The bytes that may still be sent before the next commit or flush; negative beyond the limit. */
    public long remainingBytes() {
        if (pendingBytes == 0) {
            update(0);
        }
        return limitBytes - pendingBytes;
    }

    private void update(long acknowledgedBytes) {
        long now = nanoTime.getAsLong();
        double weight = Math.exp((recentAsOfNanos - now) / MEMORY_NANOS);
        recentBytes = recentBytes * weight + acknowledgedBytes;
        doubledBytes = areWritesSlow.getAsBoolean() ? 0 : doubledBytes * weight;
        recentAsOfNanos = now;
        limitBytes = Math.max(MIN_BYTES, (long) Math.max(recentBytes * SHARE, doubledBytes));
    }
}
