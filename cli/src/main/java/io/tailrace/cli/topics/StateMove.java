package io.tailrace.cli.topics;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.UnusableStateException;
import io.tailrace.operations.topics.RecordMover;
import io.tailrace.router.state.StateSplit;
import io.tailrace.router.state.StateSplit.Store;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Applies a {@link StateSplit} to the router's changelogs. A router that reuses its local stores reads the tombstones
 * there, as it reads those of any other router. Stateless.
 *
 * @param config has the old partition count
 * @param to the new count
 */
record StateMove(Admin admin, TailraceConfig config, int to) {

    /** About 40 MB of heap. A partition with more is read in slices, by the hash of the keys. */
    private static final int MAX_KEYS = 200_000;

    /** Omits those that no router has created yet. */
    Map<String, TopicDescription> changelogs() {
        return AdminCalls.describeExisting(
                admin,
                Stream.of(Store.values())
                        .map(store -> store.changelog(config.namespace()))
                        .toList());
    }

    /** Returns why the state cannot be split, so that this does not show only after the parts are locked out. */
    Optional<String> obstacle() {
        try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            for (int parent = 0; parent < config.topics().partitions(); parent++) {
                StateSplit split = new StateSplit(parent, config.topics().partitions(), to);
                ranges(parent)
                        .forEach((store, range) -> RecordMover.read(scanner, range, record -> {
                            if (record.value() != null) {
                                split.split(store, Bytes.of(record.key()), Bytes.of(record.value()));
                            }
                        }));
            }
            return Optional.empty();
        } catch (UnusableStateException e) {
            return Optional.of("The router's state cannot be split: " + e.getMessage());
        }
    }

    void run(RecordMover mover) {
        for (int parent = 0; parent < config.topics().partitions(); parent++) {
            int partition = parent;
            mover.once("state/" + parent, () -> split(partition, mover));
        }
    }

    private void split(int parent, RecordMover mover) {
        StateSplit split = new StateSplit(parent, config.topics().partitions(), to);
        Map<Store, RecordMover.Range> ranges = ranges(parent);
        mover.read(Objects.requireNonNull(ranges.get(Store.PARKED)), record -> {
            if (record.value() != null) {
                split.learn(Bytes.of(record.key()), Bytes.of(record.value()));
            }
        });
        ranges.forEach((store, range) -> moveSlice(
                mover,
                range,
                1,
                0,
                record -> split.split(store, Bytes.of(record.key()), Bytes.of(record.value())).stream()
                        .map(this::toRecord)
                        .toList()));
    }

    /** The first pass finds each key's current entry, and the second hands those to the copier. */
    private static void moveSlice(
            RecordMover mover, RecordMover.Range range, int slices, int slice, RecordMover.Copier copier) {
        Map<Bytes, Long> current = new HashMap<>();
        mover.read(range, record -> {
            Bytes key = Bytes.of(record.key());
            if (current.size() <= MAX_KEYS && Math.floorMod(key.hashCode(), slices) == slice) {
                current.compute(key, (_, _) -> record.value() == null ? null : record.offset());
            }
        });
        if (current.size() > MAX_KEYS) {
            current.clear();
            moveSlice(mover, range, 2 * slices, slice, copier);
            moveSlice(mover, range, 2 * slices, slice + slices, copier);
        } else if (!current.isEmpty()) {
            mover.copyWithoutCursor(
                    range,
                    record -> current.remove(Bytes.of(record.key()), record.offset())
                            ? copier.copiesOf(record)
                            : List.of());
        }
    }

    private ProducerRecord<byte[], byte[]> toRecord(StateSplit.Write write) {
        Bytes value = write.value();
        return new ProducerRecord<>(
                write.store().changelog(config.namespace()),
                write.partition(),
                write.key().array(),
                value == null ? null : value.array());
    }

    /** Returns the whole log of each store of a task, in the order of the split. */
    private Map<Store, RecordMover.Range> ranges(int parent) {
        List<TopicPartition> partitions = changelogs().keySet().stream()
                .map(topic -> new TopicPartition(topic, parent))
                .toList();
        Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest());
        Map<Store, RecordMover.Range> ranges = new EnumMap<>(Store.class);
        for (Store store : Store.values()) {
            TopicPartition partition = new TopicPartition(store.changelog(config.namespace()), parent);
            ranges.put(store, new RecordMover.Range(partition, 0, ends.getOrDefault(partition, 0L)));
        }
        return ranges;
    }
}
