package io.tailrace.router.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.kafka.store.UnusableStateException;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.router.lane.KeyFilter;
import io.tailrace.router.lane.MemoryStore;
import io.tailrace.router.state.StateSplit.Store;
import io.tailrace.router.topology.RouterTopology;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the stores of a split task with those of tasks that have always had only their own keys. */
class StateSplitTest {

    private static final String SOURCE = "shop/orders";
    private static final int PARENT = 1;
    private static final int FROM = 2;
    private static final int TO = 6;

    /** Short keys, keys that are stored as digests, and keys that only look like digests. */
    private static final List<String> KEYS = Stream.of("key-", "x".repeat(LaneKey.MAX_LENGTH), "sha-256:")
            .flatMap(start -> IntStream.range(0, 30).mapToObj(n -> start + n))
            .filter(key -> partition(key, FROM) == PARENT)
            .toList();

    @Test
    void givesEachChildWhatItWouldHaveWrittenItself() {
        Map<Integer, Task> tasks = new TreeMap<>(Map.of(PARENT, Task.of(PARENT, FROM)));

        split(tasks, Integer.MAX_VALUE);

        assertSplit(tasks);
    }

    @Test
    void canStartOverAfterAnyNumberOfMoves() {
        for (int moves = 1; moves < 400; moves += 7) {
            Map<Integer, Task> tasks = new TreeMap<>(Map.of(PARENT, Task.of(PARENT, FROM)));

            split(tasks, moves);
            split(tasks, Integer.MAX_VALUE);

            assertSplit(tasks);
        }
    }

    @Test
    void leavesARowThatBelongsToNoChild() {
        String rowId = IntStream.range(0, 30)
                .mapToObj(n -> "row-" + n)
                .filter(id -> partition(id, FROM) != PARENT)
                .findFirst()
                .orElseThrow();
        Bytes lane = LaneKey.of(Topics.EVENTS, SOURCE, null, rowId).bytes();

        assertThat(new StateSplit(PARENT, FROM, TO).split(Store.LANE, lane, lane))
                .isEmpty();
    }

    @Test
    void refusesTheHistoryOfANewerRelease() {
        Bytes key = new ByteWriter(1)
                .writeByte(HistorySection.Section.values().length + 1)
                .toBytes();

        assertThatThrownBy(() -> new StateSplit(PARENT, FROM, TO).split(Store.PAST, key, key))
                .isInstanceOf(UnusableStateException.class)
                .hasMessageContaining("newer release");
    }

    @Test
    void knowsEveryStoreOfTheRouter() {
        TailraceConfig config = ConfigReader.readOrThrow(Map.of(
                "namespace", "shop",
                "source", Map.of("host", "nowhere", "database", "orders", "user", "shop"),
                "kafka", Map.of("bootstrap-servers", "nowhere:9092")));

        assertThat(Stream.of(Store.values()).map(store -> store.changelog(config.namespace())))
                .containsExactlyInAnyOrderElementsOf(RouterTopology.changelogs(config).stream()
                        .map(TopicSpec::name)
                        .toList());
    }

    private static void assertSplit(Map<Integer, Task> tasks) {
        assertThat(tasks).containsOnlyKeys(1, 3, 5);
        tasks.forEach((number, task) -> {
            for (Store store : Store.values()) {
                assertThat(task.entries(store))
                        .as("%s of task %d", store, number)
                        .isEqualTo(Task.of(number, TO).entries(store));
            }
        });
    }

    private static void split(Map<Integer, Task> tasks, int maxMoves) {
        StateSplit split = new StateSplit(PARENT, FROM, TO);
        Task parent = Objects.requireNonNull(tasks.get(PARENT));
        parent.entries(Store.PARKED).forEach(split::learn);
        int moves = 0;
        for (Store store : Store.values()) {
            for (Map.Entry<Bytes, Bytes> entry : parent.entries(store).entrySet()) {
                if (moves++ == maxMoves) {
                    return;
                }
                split.split(store, entry.getKey(), entry.getValue())
                        .forEach(write -> tasks.computeIfAbsent(write.partition(), _ -> new Task())
                                .apply(write));
            }
        }
    }

    private static int partition(String key, int count) {
        return KeyPartitions.partitionFor(Bytes.utf8(key).array(), count);
    }

    private static final class Task {

        private final Map<Store, MemoryStore> stores = new EnumMap<>(Store.class);

        /** Writes a waiting row, a keyless one, a scheduled command and a dead letter for each key of a partition. */
        static Task of(int partition, int count) {
            Task task = new Task();
            MemoryStore past = task.store(Store.PAST);
            DueIndex due = new DueIndex(task.store(Store.DUE), past, new KeyFilter(), _ -> {});
            new SourceEpochs(past).recordDispatch(SOURCE, new Place(2, 0));
            new FinishedRevisions(past).add(Topics.COMMANDS, SOURCE, "finished", 3);
            if (partition == PARENT) {
                task.addRow(due, LaneKey.ofDestination(Topics.EVENTS, SOURCE, "topic"), KEYS.get(0));
            }
            for (String key : KEYS) {
                LaneKey lane = LaneKey.of(Topics.EVENTS, SOURCE, key, "id");
                boolean isOwn = partition(key, count) == partition;
                if (isOwn || lane.mayBeDigest()) {
                    new LateReplayTracker(past).recordDeadLetter(lane, new Place(1, 5), false);
                }
                if (isOwn) {
                    task.addRow(due, lane, key);
                    task.addRow(due, LaneKey.of(Topics.COMMANDS, SOURCE, null, key), key);
                    due.add(new DueEntry.Command(9_000, new Place(1, 7), 0, "command of " + key, record(key)));
                }
            }
            return task;
        }

        private void addRow(DueIndex due, LaneKey lane, String key) {
            Place place = new Place(1, 6);
            StoredRow row =
                    new StoredRow(new StoredRowPrefix(place, RowState.WAITING), 1, 0, 1, 0, null, record(key), 0);
            store(Store.PARKED).put(lane.rowKey(place), row.toBytes());
            store(Store.LANE).put(lane.bytes(), Bytes.utf8("lane of " + key));
            due.add(lane, 8_000);
        }

        private static RawRecord record(String key) {
            Headers headers =
                    Headers.builder().put(HeaderName.CE_SOURCE, SOURCE).build();
            return new RawRecord("raw", PARENT, 6, Bytes.utf8(key), null, headers);
        }

        MemoryStore store(Store store) {
            return stores.computeIfAbsent(store, _ -> new MemoryStore());
        }

        Map<Bytes, Bytes> entries(Store store) {
            Map<Bytes, Bytes> entries = new LinkedHashMap<>();
            store(store).entries.forEach((key, value) -> entries.put(Bytes.of(key), value));
            return entries;
        }

        void apply(StateSplit.Write write) {
            Bytes value = write.value();
            if (value == null) {
                store(write.store()).delete(write.key());
            } else {
                store(write.store()).put(write.key(), value);
            }
        }
    }
}
