package io.tailrace.operations.replay;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.kafka.topic.Horizon;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.lanes.LaneIndex;
import io.tailrace.operations.replay.Replay.NewerCount;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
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
            PartitionHistory history = PartitionHistory.read(config).withCount(partitions);
            Map<List<Integer>, List<DeadLetter>> byPartitions =
                    keyed.stream().collect(Collectors.groupingBy(letter -> history.partitionsOf(recordKey(letter))));
            Map<TopicPartition, Long> routerOffsets = routerOffsets();
            ScanLimit limit = ScanLimit.total(SCAN_TIMEOUT);
            Map<String, NewerCount> newer = new HashMap<>();
            for (List<DeadLetter> group : byPartitions.values()) {
                newer.putAll(count(scanner, history, group, routerOffsets, deadLetterIds, limit));
            }
            markMoved(keyed, newer);
            return newer;
        }
    }

    /** The events that followed a dead letter before a move are in the earlier raw topic. */
    private void markMoved(List<DeadLetter> letters, Map<String, NewerCount> newer) {
        for (TailraceConfig source : config.eachSource()) {
            Horizon.read(source)
                    .ifPresent(horizon -> letters.stream()
                            .filter(letter -> letter.source().equals(source.ceSource()))
                            .filter(letter -> CommitTime.of(letter.headers()).orElse(Long.MAX_VALUE)
                                    < horizon.time().toEpochMilli())
                            .forEach(letter -> newer.computeIfPresent(
                                    letter.key(), (_, count) -> new NewerCount(count.rows(), false))));
        }
    }

    /** @param letters whose keys have had the same partitions */
    private Map<String, NewerCount> count(
            TopicScanner scanner,
            PartitionHistory history,
            List<DeadLetter> letters,
            Map<TopicPartition, Long> routerOffsets,
            Set<String> deadLetterIds,
            ScanLimit limit) {
        int present = partitionOf(letters.getFirst(), history.count());
        LaneIndex waiting =
                LaneIndex.of(letters.stream().map(NewerEventCounter::keyOf).collect(Collectors.toSet()));
        boolean isComplete = waiting.read(
                scanner, new TopicPartition(StoredRowPrefix.changelog(config.namespace()), present), limit);
        Tally tally = new Tally(letters, deadLetterIds, waiting, present);
        Set<String> trimmed = new HashSet<>();
        for (int partition : history.partitionsOf(recordKey(letters.getFirst()))) {
            Map<String, Long> firsts = firstNewerOffsets(history, letters, partition);
            // A waiting event that the index lacks would count as delivered.
            if (firsts.isEmpty() || !waiting.isComplete()) {
                continue;
            }
            TopicPartition from = new TopicPartition(rawTopic, partition);
            long logStart = scanner.beginningOffsets(List.of(from)).getOrDefault(from, 0L);
            long end = routerOffsets.getOrDefault(from, 0L);
            long first = Collections.min(firsts.values());
            // In a recreated topic every record is newer, so read from the start.
            boolean isRecreated = end < first;
            long start = isRecreated ? logStart : Math.max(logStart, first);
            isComplete &= scanner.scan(Map.of(from, start), Map.of(from, end), limit, tally::add)
                    .isComplete();
            firsts.forEach((letter, offset) -> {
                if (!isRecreated && offset < logStart) {
                    trimmed.add(letter);
                }
            });
        }
        tally.accumulate();
        Map<String, NewerCount> newer = new HashMap<>();
        for (DeadLetter letter : letters) {
            newer.put(
                    letter.key(),
                    new NewerCount(tally.newerThan(letter), isComplete && !trimmed.contains(letter.key())));
        }
        return newer;
    }

    /** By {@link DeadLetter#key()}. Omits a dead letter whose key had left the partition before its event. */
    private static Map<String, Long> firstNewerOffsets(
            PartitionHistory history, List<DeadLetter> letters, int partition) {
        Map<String, Long> firsts = new HashMap<>();
        for (DeadLetter letter : letters) {
            Place place = letter.place().orElseThrow();
            int own = history.rawPartition(letter.source(), recordKey(letter), place);
            if (own <= partition) {
                firsts.put(letter.key(), own == partition ? place.offset() + 1 : 0);
            }
        }
        return firsts;
    }

    private Map<TopicPartition, Long> routerOffsets() {
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            return GroupProgress.read(admin, group).finishedUpTo();
        }
    }

    /** Returns the partition of the ordering key, as all Tailrace producers compute it. */
    static int partitionOf(DeadLetter letter, int partitions) {
        return KeyPartitions.partitionFor(recordKey(letter), partitions);
    }

    private static byte[] recordKey(DeadLetter letter) {
        return Bytes.utf8(letter.orderingKey().orElse("")).array();
    }

    static LaneKey keyOf(DeadLetter letter) {
        return LaneKey.of(
                letter.channel(), letter.source(), letter.orderingKey().orElse(""), "");
    }

    /** Accumulates the number of newer delivered events for each dead letter. */
    private static final class Tally {

        /** By key and place of a dead letter: the number of rows between it and the key's next dead letter. */
        private final Map<LaneKey, NavigableMap<Place, Long>> counts = new HashMap<>();

        private final Set<String> deadLetterIds;
        private final LaneIndex waiting;
        private final int lanePartition;

        Tally(List<DeadLetter> letters, Set<String> deadLetterIds, LaneIndex waiting, int lanePartition) {
            this.lanePartition = lanePartition;
            this.deadLetterIds = deadLetterIds;
            this.waiting = waiting;
            for (DeadLetter letter : letters) {
                letter.place()
                        .ifPresent(place -> counts.computeIfAbsent(keyOf(letter), _ -> new TreeMap<>())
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
                    || waiting.contains(key, place.get(), lanePartition)) {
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
