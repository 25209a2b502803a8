package io.tailrace.operations.replay;

import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.broker.deadletter.DeadLetterIds;
import io.tailrace.broker.offsets.GroupProgress;
import io.tailrace.broker.read.ScanLimit;
import io.tailrace.broker.read.TopicScanner;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.broker.store.StoredRowPrefix;
import io.tailrace.broker.topic.KeyPartitions;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.lanes.LaneView;
import io.tailrace.operations.lanes.LaneView.Location;
import io.tailrace.operations.replay.Replay.NewerCount;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Counts the newer events of a key that were delivered while an older event was a dead letter.
 *
 * <p>Scans the raw topic from the oldest dead letter to the router's committed offset. An event counts as delivered
 * unless it is a dead letter or waits in the router's lane, so discarded events count too. Read-only. Not thread-safe.
 */
final class NewerEventCounter {

    /** For all partitions together. After a timeout the counts are lower bounds. */
    private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(30);

    private final TailraceConfig config;
    private final String group;
    private final String rawTopic;

    NewerEventCounter(TailraceConfig config) {
        this.config = config;
        this.group = config.namespace().routerApplicationId();
        this.rawTopic = config.topicNames().rawEvents();
    }

    /**
     * Returns the counts by {@link DeadLetter#key()}. Rows without an ordering key are omitted.
     *
     * @param deadLetterIds the letter ids of all dead letters in the topic
     */
    Map<String, NewerCount> count(List<DeadLetter> letters, Set<String> deadLetterIds) {
        List<DeadLetter> keyed = letters.stream()
                .filter(letter -> letter.channel().equals(Topics.EVENTS)
                        && letter.orderingKey().isPresent()
                        && letter.place().isPresent())
                .toList();
        if (keyed.isEmpty()) {
            return Map.of();
        }

        // Skipping records that retention deletes meanwhile would make a count too low, and yet complete.
        try (TopicScanner scanner = TopicScanner.strict(config.kafka())) {
            int partitions = KeyPartitions.originalCount(
                    config, scanner.partitionsIfAny(rawTopic).size());
            Map<Integer, List<DeadLetter>> byPartition = new TreeMap<>();
            keyed.forEach(letter -> byPartition
                    .computeIfAbsent(partitionOf(letter, partitions), any -> new ArrayList<>())
                    .add(letter));
            Map<TopicPartition, Long> routerOffsets = routerOffsets();
            ScanLimit limit = ScanLimit.total(SCAN_TIMEOUT);
            Map<String, NewerCount> newer = new HashMap<>();
            byPartition.forEach((partition, partitionLetters) -> {
                long end = routerOffsets.getOrDefault(new TopicPartition(rawTopic, partition), 0L);
                newer.putAll(count(scanner, partition, partitionLetters, end, deadLetterIds, limit));
            });
            return newer;
        }
    }

    private Map<String, NewerCount> count(
            TopicScanner scanner,
            int partition,
            List<DeadLetter> letters,
            long end,
            Set<String> deadLetterIds,
            ScanLimit limit) {
        LaneView<Boolean> waiting = LaneView.ofKeys(Topics.EVENTS);
        boolean isComplete = waiting.read(
                scanner, new TopicPartition(StoredRowPrefix.changelog(config.namespace()), partition), limit);
        Tally tally = new Tally(letters, deadLetterIds, waiting);
        TopicPartition from = new TopicPartition(rawTopic, partition);
        long logStart = scanner.beginningOffsets(List.of(from)).getOrDefault(from, 0L);
        long first =
                letters.stream().mapToLong(letter -> offset(letter) + 1).min().orElse(0);
        // In a recreated topic every record is newer, so read from the start.
        boolean isRecreated = end < first;
        long start = isRecreated ? logStart : Math.max(logStart, first);
        isComplete &= scanner.scan(Map.of(from, start), Map.of(from, end), limit, tally::add)
                .isComplete();
        tally.accumulate();
        Map<String, NewerCount> newer = new HashMap<>();
        for (DeadLetter letter : letters) {
            boolean isTrimmed = !isRecreated && offset(letter) + 1 < logStart;
            newer.put(letter.key(), new NewerCount(tally.newerThan(letter), isComplete && !isTrimmed));
        }
        return newer;
    }

    private Map<TopicPartition, Long> routerOffsets() {
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            return GroupProgress.read(admin, group).finishedUpTo();
        }
    }

    /** Returns the partition of the ordering key, as all Tailrace producers compute it. */
    static int partitionOf(DeadLetter letter, int partitions) {
        byte[] key = Bytes.utf8(letter.orderingKey().orElse("")).array();
        return KeyPartitions.partitionFor(key, partitions);
    }

    static LaneKey keyOf(DeadLetter letter) {
        return LaneKey.of(
                letter.channel(), letter.source(), letter.orderingKey().orElse(""), "");
    }

    private static long offset(DeadLetter letter) {
        return letter.place().map(Place::offset).orElse(0L);
    }

    /** Accumulates the number of newer delivered events for each dead letter. */
    private static final class Tally {

        /** By key and place of a dead letter: the number of rows between it and the key's next dead letter. */
        private final Map<LaneKey, NavigableMap<Place, Long>> counts = new HashMap<>();

        private final Set<String> deadLetterIds;
        private final LaneView<Boolean> waiting;

        Tally(List<DeadLetter> letters, Set<String> deadLetterIds, LaneView<Boolean> waiting) {
            this.deadLetterIds = deadLetterIds;
            this.waiting = waiting;
            for (DeadLetter letter : letters) {
                letter.place()
                        .ifPresent(place -> counts.computeIfAbsent(keyOf(letter), any -> new TreeMap<>())
                                .put(place, 0L));
            }
        }

        void add(ConsumerRecord<byte[], byte[]> record) {
            Headers headers = KafkaHeaders.fromKafka(record.headers());
            Optional<String> orderingKey = headers.text(HeaderName.CE_PARTITIONKEY);
            Optional<Place> place = Place.parse(headers.text(HeaderName.SEQ).orElse("") + ":" + record.offset());
            boolean isEvent = headers.kind().filter(RecordKind.EVENT::equals).isPresent();
            if (!isEvent || orderingKey.isEmpty() || place.isEmpty()) {
                return;
            }
            LaneKey key =
                    LaneKey.of(Topics.EVENTS, headers.text(HeaderName.CE_SOURCE).orElse(""), orderingKey.get(), "");
            NavigableMap<Place, Long> letters = counts.get(key);
            if (letters == null
                    || deadLetterIds.contains(DeadLetterIds.of(
                            Topics.EVENTS,
                            headers.text(HeaderName.CE_ID).orElse(""),
                            headers.with(HeaderName.SEQ, place.get().text())))
                    || waiting.lane(key).containsKey(new Location(place.get(), record.partition()))) {
                return;
            }
            Place older = letters.lowerKey(place.get());
            if (older != null) {
                letters.merge(older, 1L, Long::sum);
            }
        }

        /** Ends the scan: adds to each count those of the key's later dead letters. */
        void accumulate() {
            for (NavigableMap<Place, Long> letters : counts.values()) {
                long sum = 0;
                for (Map.Entry<Place, Long> count : letters.descendingMap().entrySet()) {
                    sum += count.getValue();
                    count.setValue(sum);
                }
            }
        }

        long newerThan(DeadLetter letter) {
            NavigableMap<Place, Long> letters = counts.get(keyOf(letter));
            Optional<Place> place = letter.place();
            return letters == null || place.isEmpty() ? 0 : letters.getOrDefault(place.get(), 0L);
        }
    }
}
