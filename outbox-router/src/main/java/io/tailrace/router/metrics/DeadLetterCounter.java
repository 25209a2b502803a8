package io.tailrace.router.metrics;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.deadletter.DeadLetterFold;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.read.CompactedTopicReader.LatestRecord;

/**
 * Feeds the gauges of a channel from its dead letter topic. It follows the same rule as {@code dlq list}, but keeps
 * only hashes, because every router counts all dead letters. Not thread-safe.
 *
 * <p>The gauges know a dead letter by its row id and a 32-bit hash of its dead letter id, which is enough to tell the
 * few dead letters of one row id apart.
 */
public final class DeadLetterCounter extends DeadLetterFold {

    private final DeadLetterMetrics gauges;

    /** By record key, the 32-bit hash of its last dead letter. Lacks outdated copies, whose tombstones remove nothing. */
    private final DeadLetterHashTable lastByKey = new DeadLetterHashTable();

    public DeadLetterCounter(DeadLetterMetrics gauges) {
        super(gauges.channel());
        this.gauges = gauges;
    }

    @Override
    protected void put(String id, String key, LatestRecord record) {
        // A copy of an earlier version is now outdated.
        forgetLast(id);
        lastByKey.put(hash(key), 0, Integer.toUnsignedLong(id.hashCode()));
        Reason reason = record.headers().reason().orElse(null);
        gauges.onDeadLetter(name(id, id.hashCode()), reason, record.timestampMs());
    }

    @Override
    protected void addLateCopy(String id, String key, LatestRecord record) {}

    @Override
    protected void remove(String id) {
        gauges.onTombstone(name(id, id.hashCode()));
    }

    @Override
    protected void removeLast(String key) {
        long last = lastByKey.valueOf(hash(key));
        if (last != DeadLetterHashTable.NONE) {
            gauges.onTombstone(name(key, (int) last));
        }
    }

    @Override
    protected void forgetLast(String key) {
        lastByKey.remove(hash(key));
    }

    @Override
    protected boolean isLast(String rowId, String id) {
        return lastByKey.valueOf(hash(rowId)) == Integer.toUnsignedLong(id.hashCode());
    }

    private static Bytes name(String keyOrId, int idHash) {
        return Bytes.utf8(DeadLetterIds.rowId(keyOrId) + " " + idHash);
    }

    private static long hash(String key) {
        return DeadLetterHashTable.hash(Bytes.utf8(key));
    }
}
