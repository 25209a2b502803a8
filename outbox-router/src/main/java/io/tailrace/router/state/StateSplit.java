package io.tailrace.router.state;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.router.lane.ByteStore;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides where the entries of one task's stores belong once its partition is split. The new count is a multiple of the
 * old one, so a key stays in this <em>parent</em> or moves to a <em>child</em> that gets no other task's keys. Not
 * thread-safe.
 *
 * <p>A move also deletes the entry in the parent, and a copy can be repeated. An interrupted split can therefore start
 * over with what the parent still holds.
 */
public final class StateSplit {

    /** The stores, in the order in which to split them. The waiting rows come last, because they explain long keys. */
    public enum Store {
        PAST,
        LANE,
        DUE,
        PARKED;

        public String changelog(Namespace namespace) {
            return "%s-%s-changelog".formatted(namespace.routerApplicationId(), name().toLowerCase(Locale.ROOT));
        }
    }

    /** @param value null deletes the entry */
    public record Write(
            Store store, int partition, Bytes key, @Nullable Bytes value) {}

    private final int parent;
    private final int from;
    private final int to;
    private final Map<String, Integer> partitionByDigest = new HashMap<>();

    public StateSplit(int parent, int from, int to) {
        this.parent = parent;
        this.from = from;
        this.to = to;
    }

    /** Notes the key of a waiting row, if its lane has only a digest of it. Pass all rows before the first split. */
    public void learn(Bytes rowKey, Bytes row) {
        LaneKey lane = LaneKey.read(new ByteReader(rowKey));
        if (lane.mayBeDigest()) {
            partitionByDigest.put(
                    lane.key(),
                    partitionOf(StoredRow.read(new ByteReader(row)).record().key()));
        }
    }

    /**
     * Returns the writes for a current entry, which must commit together. There are none if it stays.
     *
     * @throws UnusableStateException if the entry is corrupt or from a newer release
     */
    public List<Write> split(Store store, Bytes key, Bytes value) {
        return switch (store) {
            case PAST -> splitHistory(key, value);
            case LANE, PARKED -> move(store, key, value, partitionOf(LaneKey.read(new ByteReader(key))));
            case DUE -> splitDue(key, value);
        };
    }

    private List<Write> splitDue(Bytes position, Bytes value) {
        return switch (DueCodec.decode(position, value)) {
            case DueEntry.LaneTimer(var _, LaneKey lane) -> move(Store.DUE, position, value, partitionOf(lane));
            case DueEntry.Command command -> moveWithPointer(position, value, command);
        };
    }

    private List<Write> moveWithPointer(Bytes position, Bytes value, DueEntry.Command command) {
        int partition = partitionOf(command.record().key());
        ByteStore.Entry pointer = DueIndex.pointerTo(command);
        return Stream.concat(
                        move(Store.DUE, position, value, partition).stream(),
                        move(Store.PAST, pointer.key(), pointer.value(), partition).stream())
                .toList();
    }

    private List<Write> splitHistory(Bytes key, Bytes value) {
        ByteReader in = new ByteReader(key);
        return switch (in.readEnum(HistorySection.Section.values(), "the router's history has unknown section")) {
            // A pointer does not know its command's key, so it moves with the command.
            case SCHEDULED_COMMANDS -> List.of();
            case KEYS_WITH_DEAD_LETTERS -> {
                LaneKey lane = LaneKey.read(in);
                // Such a key need not have a waiting row.
                yield lane.mayBeDigest() ? copyToChildren(key, value) : move(Store.PAST, key, value, partitionOf(lane));
            }
            case FINISHED_ROWS, LATEST_INSTANT, ABSENT_SUBSCRIPTIONS, EPOCHS, QUEUE_POSITION, LEARNED_SUBSCRIPTIONS ->
                copyToChildren(key, value);
        };
    }

    private List<Write> copyToChildren(Bytes key, Bytes value) {
        return IntStream.iterate(parent + from, child -> child < to, child -> child + from)
                .mapToObj(child -> new Write(Store.PAST, child, key, value))
                .toList();
    }

    private List<Write> move(Store store, Bytes key, Bytes value, int partition) {
        return partition == parent
                ? List.of()
                : List.of(new Write(store, partition, key, value), new Write(store, parent, key, null));
    }

    /** The rows that wait for a destination have no key, so any task can deliver them. */
    private int partitionOf(LaneKey lane) {
        if (lane.type() == LaneKey.LaneType.DESTINATION) {
            return parent;
        }
        return lane.mayBeDigest()
                ? partitionByDigest.getOrDefault(lane.key(), parent)
                : partitionOf(Bytes.utf8(lane.key()));
    }

    /** A keyless row that stayed with its destination's lane in an earlier split may belong to no child. */
    private int partitionOf(@Nullable Bytes recordKey) {
        int partition = recordKey == null ? parent : KeyPartitions.partitionFor(recordKey.array(), to);
        return partition % from == parent ? partition : parent;
    }
}
