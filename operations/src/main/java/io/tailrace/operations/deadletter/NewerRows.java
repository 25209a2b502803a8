package io.tailrace.operations.deadletter;

import io.tailrace.broker.Ask;
import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.broker.LetterIds;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.deadletter.Replay.Newer;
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
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Counts the newer events of a key that were delivered while an older event was a dead letter.
 *
 * <p>Scans the raw topic from the oldest dead letter to the router's committed offset. An event counts as delivered
 * unless it is a dead letter or waits in the router's lane, so discarded events count too. Read-only. Not thread-safe.
 */
final class NewerRows {

    private static final Duration POLL = Duration.ofMillis(200);

    /** For all partitions together. After a timeout the counts are lower bounds. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** An ordering key within its source. */
    record Key(String source, String key) {}

    private final TailraceConfig config;
    private final String group;
    private final String raw;

    NewerRows(TailraceConfig config) {
        this.config = config;
        this.group = config.namespace().routerApplicationId();
        this.raw = config.topicNames().rawEvents();
    }

    /**
     * Returns the counts by {@link DeadLetter#key()}. Rows without an ordering key are omitted.
     *
     * @param dead the letter ids of all dead letters in the topic
     */
    Map<String, Newer> look(List<DeadLetter> letters, Set<String> dead) {
        List<DeadLetter> keyed = letters.stream()
                .filter(letter -> letter.x().equals(Topics.EVENTS)
                        && letter.orderingKey().isPresent()
                        && letter.place().isPresent())
                .toList();
        if (keyed.isEmpty()) {
            return Map.of();
        }

        try (KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(ClientSettings.consumer(config.kafka()))) {
            int partitions =
                    KeyPartitions.original(config, consumer.partitionsFor(raw).size());
            Map<Integer, List<DeadLetter>> byPartition = new TreeMap<>();
            keyed.forEach(letter -> byPartition
                    .computeIfAbsent(partitionOf(letter, partitions), any -> new ArrayList<>())
                    .add(letter));
            Map<TopicPartition, Long> passed = passed();
            Deadline deadline = new Deadline(PATIENCE);
            Map<String, Newer> newer = new HashMap<>();
            byPartition.forEach((partition, here) -> {
                long end = passed.getOrDefault(new TopicPartition(raw, partition), 0L);
                newer.putAll(look(consumer, partition, here, end, dead, deadline));
            });
            return newer;
        }
    }

    private Map<String, Newer> look(
            KafkaConsumer<byte[], byte[]> consumer,
            int partition,
            List<DeadLetter> letters,
            long end,
            Set<String> dead,
            Deadline deadline) {
        WaitingRows waiting = new WaitingRows(Topics.EVENTS);
        boolean isComplete =
                waiting.read(consumer, new TopicPartition(group + "-parked-changelog", partition), deadline);
        Tally tally = new Tally(letters, dead, waiting);
        TopicPartition from = new TopicPartition(raw, partition);
        long begin = consumer.beginningOffsets(List.of(from)).getOrDefault(from, 0L);
        long first =
                letters.stream().mapToLong(letter -> offset(letter) + 1).min().orElse(0);
        // In a recreated topic every record is newer, so read from the start.
        boolean isMadeAnew = end < first;
        long start = isMadeAnew ? begin : Math.max(begin, first);
        isComplete &= scan(consumer, from, start, end, tally, deadline);
        boolean sawAll = isComplete;
        Map<String, Newer> newer = new HashMap<>();
        for (DeadLetter letter : letters) {
            boolean isTrimmed = !isMadeAnew && offset(letter) + 1 < begin;
            newer.put(letter.key(), new Newer(tally.newerThan(letter), sawAll && !isTrimmed));
        }
        return newer;
    }

    private static boolean scan(
            KafkaConsumer<byte[], byte[]> consumer,
            TopicPartition partition,
            long start,
            long end,
            Tally tally,
            Deadline deadline) {
        if (start >= end) {
            return true;
        }
        consumer.assign(List.of(partition));
        consumer.seek(partition, start);
        while (consumer.position(partition) < end) {
            if (deadline.isOver()) {
                return false;
            }
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                if (record.offset() < end) {
                    tally.add(record);
                }
            }
        }
        return true;
    }

    private Map<TopicPartition, Long> passed() {
        Map<TopicPartition, Long> passed = new HashMap<>();
        try (Admin admin = Clients.admin(config.kafka())) {
            Ask.committed(admin, group).forEach((partition, offset) -> passed.put(partition, offset.offset()));
        }
        return passed;
    }

    /** Returns the partition of the ordering key, as all Tailrace producers compute it. */
    static int partitionOf(DeadLetter letter, int partitions) {
        byte[] key = Bytes.utf8(letter.orderingKey().orElse("")).array();
        return KeyPartitions.of(key, partitions);
    }

    static Key keyOf(DeadLetter letter) {
        return new Key(letter.source(), letter.orderingKey().orElse(""));
    }

    private static long offset(DeadLetter letter) {
        return letter.place().map(Place::offset).orElse(0L);
    }

    static final class Deadline {

        private final long at;

        Deadline(Duration patience) {
            this.at = System.nanoTime() + patience.toNanos();
        }

        boolean isOver() {
            return System.nanoTime() - at > 0;
        }
    }

    /** Accumulates the number of newer delivered events for each dead letter. */
    private static final class Tally {

        /** By key and place of a dead letter: the number of rows between it and the key's next dead letter. */
        private final Map<Key, NavigableMap<Place, Long>> counts = new HashMap<>();

        private final Set<String> dead;
        private final WaitingRows waiting;

        Tally(List<DeadLetter> letters, Set<String> dead, WaitingRows waiting) {
            this.dead = dead;
            this.waiting = waiting;
            for (DeadLetter letter : letters) {
                letter.place()
                        .ifPresent(place -> counts.computeIfAbsent(keyOf(letter), any -> new TreeMap<>())
                                .put(place, 0L));
            }
        }

        void add(ConsumerRecord<byte[], byte[]> record) {
            Headers headers = KafkaHeaders.from(record.headers());
            Optional<String> orderingKey = headers.text(HeaderName.CE_PARTITIONKEY);
            Optional<Place> place = Place.parse(headers.text(HeaderName.SEQ).orElse("") + ":" + record.offset());
            boolean isEvent = headers.kind().filter(Kind.EVENT::equals).isPresent();
            if (!isEvent || orderingKey.isEmpty() || place.isEmpty()) {
                return;
            }
            Key key = new Key(headers.text(HeaderName.CE_SOURCE).orElse(""), orderingKey.get());
            NavigableMap<Place, Long> letters = counts.get(key);
            if (letters == null
                    || dead.contains(LetterIds.of(
                            Topics.EVENTS,
                            headers.text(HeaderName.CE_ID).orElse(""),
                            headers.with(HeaderName.SEQ, place.get().text())))
                    || waiting.has(key, place.get())) {
                return;
            }
            Place older = letters.lowerKey(place.get());
            if (older != null) {
                letters.merge(older, 1L, Long::sum);
            }
        }

        long newerThan(DeadLetter letter) {
            NavigableMap<Place, Long> letters = counts.get(keyOf(letter));
            Optional<Place> place = letter.place();
            return letters == null || place.isEmpty()
                    ? 0
                    : letters.tailMap(place.get(), true).values().stream()
                            .mapToLong(Long::longValue)
                            .sum();
        }
    }
}
