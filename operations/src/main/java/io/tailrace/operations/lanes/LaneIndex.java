package io.tailrace.operations.lanes;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RowState;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.StoredValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * An index of the rows that wait in the router's lanes, for readers of whole lanes, which can have millions of rows. It
 * keeps a few numbers of each row, among them the offset of the changelog's record that has the rest. {@link LaneView}
 * keeps objects instead, at ten times the size.
 *
 * <p>An index takes at most about a quarter of the heap, which in 512 MiB is over three million rows. It leaves out
 * further rows, except those that stop a key. Not thread-safe.
 */
public final class LaneIndex {

    private static final long STOPS_KEY = 1;
    private static final long IS_ALONE = 2;
    private static final long TENANT_BITS = 0xFFFF_FFFCL;

    /**
     * Identifies a waiting row. The rows of a lane are adjacent, and in their order.
     *
     * @param lane a hash of its {@link LaneKey}
     * @param place packed
     * @param partition of the changelog; the lane of a destination has the same places in several
     */
    public record Slot(long lane, long place, int partition) implements Comparable<Slot> {

        @Override
        public int compareTo(Slot other) {
            if (lane != other.lane) {
                return Long.compare(lane, other.lane);
            }
            return place != other.place
                    ? Long.compare(place, other.place)
                    : Integer.compare(partition, other.partition);
        }
    }

    /**
     * @param offset of the row's latest record in the changelog
     * @param traits what the methods of this record decode
     */
    public record Row(Slot slot, long offset, long traits) {

        public boolean stopsKey() {
            return (traits & STOPS_KEY) != 0;
        }

        /** Whether the row has no key, and so a lane of its own. */
        public boolean isAlone() {
            return (traits & IS_ALONE) != 0;
        }

        /** The hash code of its id, if the index is {@link #searchable}. */
        public int idHash() {
            return (int) (traits >> Integer.SIZE);
        }

        /** Compares hash codes, if the index is {@link #searchable}. */
        public boolean mayHaveTenant(String tenant) {
            return (traits & TENANT_BITS) == tenantBits(tenant);
        }
    }

    private final Predicate<LaneKey> filter;
    private final boolean isSearchable;
    private final long maxRows;
    private PackedRows rows = new PackedRows();
    private boolean isComplete = true;

    LaneIndex(Predicate<LaneKey> filter, boolean isSearchable, long maxRows) {
        this.filter = filter;
        this.isSearchable = isSearchable;
        this.maxRows = maxRows;
    }

    public static LaneIndex of(Set<LaneKey> lanes) {
        return new LaneIndex(lanes::contains, false, rowsThatFit());
    }

    /** Creates an index of these channels that can be searched by id and tenant, for which it decodes each row. */
    public static LaneIndex searchable(Set<String> channels) {
        return new LaneIndex(lane -> channels.contains(lane.channel()), true, rowsThatFit());
    }

    private static long rowsThatFit() {
        return Runtime.getRuntime().maxMemory() / 4 / PackedRows.BYTES_PER_ROW;
    }

    /** Returns a copy, which shares most of this index's memory. */
    public LaneIndex copy() {
        LaneIndex copy = new LaneIndex(filter, isSearchable, maxRows);
        copy.rows = new PackedRows(rows);
        copy.isComplete = isComplete;
        return copy;
    }

    /**
     * Applies a partition up to its last stable offset. A missing changelog counts as empty.
     *
     * @return false if the limit expired before the end was reached, or if rows were left out
     */
    public boolean read(TopicScanner scanner, TopicPartition changelog, ScanLimit limit) {
        if (scanner.partitionsIfAny(changelog.topic()).isEmpty()) {
            return true;
        }
        List<TopicPartition> one = List.of(changelog);
        return scanner.scan(scanner.beginningOffsets(one), scanner.endOffsets(one), limit, this::apply)
                        .isComplete()
                && isComplete;
    }

    /**
     * Applies the next record of a partition.
     *
     * @return the slot that the record has filled or cleared; empty if it has no effect on this index
     * @throws OperationFailedException if the record is corrupt
     */
    public Optional<Slot> apply(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null) {
            return Optional.empty();
        }
        LaneKey lane = laneOf(record);
        if (!filter.test(lane)) {
            return Optional.empty();
        }
        Slot slot = slot(lane, StoredValues.changelogKey(record, LaneKey::placeOf), record.partition());
        if (record.value() == null) {
            rows.remove(slot);
            return Optional.of(slot);
        }
        Row row = new Row(slot, record.offset(), traits(lane, record));
        if (rows.size() >= maxRows + (row.stopsKey() ? maxRows / 10 : 0) && !rows.contains(slot)) {
            isComplete = false;
            return Optional.empty();
        }
        rows.put(row);
        return Optional.of(slot);
    }

    /** @throws OperationFailedException if the record is corrupt */
    public static LaneKey laneOf(ConsumerRecord<byte[], byte[]> record) {
        return StoredValues.changelogKey(record, LaneKey::read);
    }

    private long traits(LaneKey lane, ConsumerRecord<byte[], byte[]> record) {
        long traits = (stopsKey(record) ? STOPS_KEY : 0) | (lane.type() == LaneKey.LaneType.ROW ? IS_ALONE : 0);
        if (!isSearchable) {
            return traits;
        }
        Headers headers =
                StoredValues.changelogValue(record, StoredRow::read).record().headers();
        long idHash = headers.text(HeaderName.CE_ID).orElse("").hashCode();
        return traits
                | (idHash << Integer.SIZE)
                | tenantBits(headers.text(HeaderName.CE_TENANTID).orElse(""));
    }

    private static long tenantBits(String tenant) {
        return ((long) tenant.hashCode() << 2) & TENANT_BITS;
    }

    /** A row in the layout of a newer router counts as waiting. */
    public static boolean stopsKey(ConsumerRecord<byte[], byte[]> record) {
        try {
            return StoredValues.changelogValue(record, StoredRowPrefix::read).state() == RowState.STOPPED;
        } catch (OperationFailedException _) {
            return false;
        }
    }

    public void clear() {
        rows = new PackedRows();
        isComplete = true;
    }

    /** Whether no row was left out since the index was last empty. */
    public boolean isComplete() {
        return isComplete;
    }

    public boolean contains(LaneKey lane, Place place, int partition) {
        return rows.contains(slot(lane, place, partition));
    }

    /** Returns the first row of the lane with this {@link #hash}. */
    public Optional<Row> head(long lane) {
        List<Row> first = new ArrayList<>(1);
        rows.visitFrom(lane, row -> !first.add(row));
        return first.stream().filter(row -> row.slot().lane() == lane).findFirst();
    }

    /** Visits the rows of the lane with this {@link #hash}, in order. */
    public void forEachIn(long lane, Consumer<Row> visitor) {
        rows.visitFrom(lane, row -> {
            boolean isOfLane = row.slot().lane() == lane;
            if (isOfLane) {
                visitor.accept(row);
            }
            return isOfLane;
        });
    }

    /** Visits all rows, lane by lane and in order. */
    public void forEach(Consumer<Row> visitor) {
        rows.visitFrom(Long.MIN_VALUE, row -> {
            visitor.accept(row);
            return true;
        });
    }

    private static Slot slot(LaneKey lane, Place place, int partition) {
        return new Slot(hash(lane), place.packed(), partition);
    }

    /** Returns the 64 bits of FNV-1a, which two of a million lanes share once in 30 million indexes. */
    public static long hash(LaneKey lane) {
        long hash = 0xcbf29ce484222325L;
        for (byte each : lane.bytes().array()) {
            hash = (hash ^ (each & 0xFF)) * 0x100000001b3L;
        }
        return hash;
    }
}
