package io.tailrace.kafka.offsets;

import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An executor's progress by name and tenant, for a range with more unfinished keys than {@link OffsetMetadata} can list.
 *
 * <p>A backlog may last for hours while the rows of other names and tenants finish, and the partition's next owner should
 * not check all of those again. So each row belongs to two buckets, one by its name and one by its name and tenant. It
 * is finished if it precedes the first unfinished row of either. Rows that share a bucket by chance are only checked
 * again. A finished row stays finished, so an old instance stays true.
 *
 * @param from the first offset of the range
 * @param end the offset after the range. The executor may have finished any row before it
 * @param firstUnfinished by bucket; a bucket without unfinished rows has no entry
 */
public record FlowProgress(long from, long end, Map<Integer, Long> firstUnfinished) {

    public static final FlowProgress NONE = new FlowProgress(0, 0, Map.of());

    /** Stored format, as are the hash functions. The numbers of both kinds of bucket fit into a byte. */
    private static final int BUCKETS = 127;

    public FlowProgress {
        firstUnfinished = Map.copyOf(firstUnfinished);
    }

    public static int nameBucket(String name) {
        return Math.floorMod(name.hashCode(), BUCKETS);
    }

    public static int flowBucket(String name, @Nullable String tenant) {
        return BUCKETS + Math.floorMod(31 * name.hashCode() + Objects.hashCode(tenant), BUCKETS);
    }

    /** False if that is unknown. */
    public boolean isFinished(long offset, String name, @Nullable String tenant) {
        return offset >= from
                && offset < end
                && (offset < firstUnfinished.getOrDefault(nameBucket(name), end)
                        || offset < firstUnfinished.getOrDefault(flowBucket(name, tenant), end));
    }

    /** Keeps only the end. */
    FlowProgress withEmptyRange() {
        return new FlowProgress(end, end, Map.of());
    }

    Bytes encode() {
        ByteWriter out = new ByteWriter(BUCKETS).writeVarlong(end).writeVarlong(end - from);
        new TreeMap<>(firstUnfinished)
                .forEach((bucket, first) -> out.writeByte(bucket).writeVarlong(end - first));
        return out.toBytes();
    }

    static FlowProgress read(ByteReader in) {
        long end = in.readVarlong();
        long from = end - in.readVarlong();
        Map<Integer, Long> firstUnfinished = new HashMap<>();
        while (!in.isAtEnd()) {
            firstUnfinished.put(in.readByte(), end - in.readVarlong());
        }
        return new FlowProgress(from, end, firstUnfinished);
    }
}
