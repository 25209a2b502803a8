package io.tailrace.kafka.topic;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Place;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * The number of partitions to which a namespace maps keys, and the numbers that it had before it grew. A raw record stays
 * where it was written, so whoever finds an event by its key needs the count of the event's epoch. Immutable.
 *
 * <p>The operations topic holds the present count under {@code partition-count}, and each earlier one under
 * {@code partition-count/<source>/<last epoch>}. Each source counts its own epochs.
 *
 * @param count the stored count or, if there is none, {@code topics.partitions}
 * @param stored empty until the first router has started
 */
public record PartitionHistory(int count, Optional<StoredCount> stored, List<EarlierCount> earlier) {

    private static final String KEY = OperationsKey.PARTITION_COUNT.prefix();

    /** Whether parts may use the namespace. A state's name is stored. */
    public enum State {
        READY,
        /** {@code tailrace topics grow} is moving keys. */
        GROWING,
        /** {@code tailrace topics move} is copying from or to this cluster. */
        MOVING,
        /** The namespace has left this cluster for good. */
        MOVED
    }

    /**
     * The value of {@code partition-count}: {@code 12}, or a state with both counts, such as {@code growing 3 12}.
     * The parts refuse to start on anything but a number.
     *
     * @param target the count once the namespace is ready
     */
    public record StoredCount(State state, int count, int target) {

        public static StoredCount ready(int count) {
            return new StoredCount(State.READY, count, count);
        }

        public static StoredCount growing(int from, int to) {
            return new StoredCount(State.GROWING, from, to);
        }

        /** Says why no part may run, and what ends that. */
        public Optional<String> refusal() {
            return switch (state) {
                case READY -> Optional.empty();
                case GROWING ->
                    Optional.of(
                            ("the namespace is growing from %1$d to %2$d partitions. Wait until that has ended. If it"
                                            + " was interrupted, repeat: tailrace topics grow --to %2$d")
                                    .formatted(count, target));
                case MOVING ->
                    Optional.of("the namespace is moving between Kafka clusters. Wait until that has ended. If it was"
                            + " interrupted, repeat: tailrace topics move --from <file with the old cluster>");
                case MOVED ->
                    Optional.of(
                            "the namespace has moved to another Kafka cluster. Give kafka.bootstrap-servers the new"
                                    + " one. If that refuses too, repeat: tailrace topics move --from <file with the old cluster>");
            };
        }

        private String text() {
            return state == State.READY
                    ? Integer.toString(count)
                    : state.name().toLowerCase(Locale.ROOT) + " " + count + " " + target;
        }

        private static StoredCount parse(String text) {
            String[] words = text.split(" ", -1);
            try {
                return words.length == 3
                        ? new StoredCount(
                                State.valueOf(words[0].toUpperCase(Locale.ROOT)),
                                Integer.parseInt(words[1]),
                                Integer.parseInt(words[2]))
                        : ready(Integer.parseInt(text));
            } catch (IllegalArgumentException e) {
                StartRefused refused =
                        new StartRefused(("the operations topic holds the partition count '%s', which this"
                                        + " release does not know. Use the release that wrote it")
                                .formatted(text));
                refused.initCause(e);
                throw refused;
            }
        }
    }

    /**
     * The count with which a source's rows were captured, up to and including an epoch.
     *
     * @param source the rows' {@code ce_source}
     */
    public record EarlierCount(String source, int lastEpoch, int count) {}

    public PartitionHistory {
        earlier = earlier.stream()
                .sorted(Comparator.comparingInt(EarlierCount::lastEpoch))
                .toList();
    }

    /** The history of a namespace that has never grown. */
    public static PartitionHistory of(int count) {
        return new PartitionHistory(count, Optional.empty(), List.of());
    }

    /** Reads the history in any state. While the namespace grows, {@link #count()} is still the old count. */
    public static PartitionHistory read(TailraceConfig config) {
        Map<String, String> entries;
        try {
            entries = new OperationsTopic(config).read(KEY);
        } catch (UnknownTopicOrPartitionException _) {
            entries = Map.of();
        }
        Optional<StoredCount> stored = Optional.ofNullable(entries.get("")).map(StoredCount::parse);
        return new PartitionHistory(
                stored.map(StoredCount::count).orElse(config.topics().partitions()),
                stored,
                entries.entrySet().stream()
                        .filter(entry -> entry.getKey().startsWith("/"))
                        .map(entry -> parseEarlier(entry.getKey(), entry.getValue()))
                        .toList());
    }

    /** Like {@link #read}, for a reader that also works without the right to read the operations topic. */
    public static PartitionHistory readIfAllowed(TailraceConfig config) {
        try {
            return read(config);
        } catch (TopicAuthorizationException _) {
            return of(config.topics().partitions());
        }
    }

    /** A source's name may contain slashes. */
    private static EarlierCount parseEarlier(String sourceAndEpoch, String count) {
        int slash = sourceAndEpoch.lastIndexOf('/');
        return new EarlierCount(
                sourceAndEpoch.substring(1, slash),
                Integer.parseInt(sourceAndEpoch.substring(slash + 1)),
                Integer.parseInt(count));
    }

    /** Replaces the stored count, outside any transaction. */
    public static void store(TailraceConfig config, StoredCount count) {
        new OperationsTopic(config).write("", Map.of(KEY, count.text()));
    }

    /** Adds an earlier count, outside any transaction. Store it before the count that replaces it. */
    public static void store(TailraceConfig config, EarlierCount count) {
        new OperationsTopic(config)
                .write(KEY, Map.of("/" + count.source() + "/" + count.lastEpoch(), Integer.toString(count.count())));
    }

    /**
     * Returns this history.
     *
     * @throws StartRefused unless parts may run, and records may be written to the namespace's topics
     */
    public PartitionHistory requireReady() {
        stored.flatMap(StoredCount::refusal).ifPresent(reason -> {
            throw new StartRefused(reason);
        });
        return this;
    }

    public PartitionHistory withCount(int present) {
        return new PartitionHistory(present, stored, earlier);
    }

    /** Returns the partition of the raw topic to which the engine wrote a row. */
    public int rawPartition(String source, byte[] recordKey, Place seq) {
        int then = earlier.stream()
                .filter(each -> each.source().equals(source) && seq.epoch() <= each.lastEpoch())
                .mapToInt(EarlierCount::count)
                .findFirst()
                .orElse(count);
        return KeyPartitions.partitionFor(recordKey, then);
    }

    /** Returns each partition that a key has had. A key only moves to higher ones, so the oldest comes first. */
    public List<Integer> partitionsOf(byte[] recordKey) {
        return Stream.concat(earlier.stream().map(EarlierCount::count), Stream.of(count))
                .map(each -> KeyPartitions.partitionFor(recordKey, each))
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * Groups the partitions of a raw topic by the growth that added them. Reading one group after the other meets each
     * key's records in order. A namespace that has never grown has one group.
     */
    public Collection<Map<TopicPartition, Long>> inOrderOfGrowth(Map<TopicPartition, Long> offsets) {
        Map<Long, Map<TopicPartition, Long>> groups = new TreeMap<>();
        offsets.forEach((partition, offset) -> {
            long outgrown = earlier.stream()
                    .filter(each -> each.count() <= partition.partition())
                    .count();
            groups.computeIfAbsent(outgrown, _ -> new HashMap<>()).put(partition, offset);
        });
        return groups.values();
    }
}
