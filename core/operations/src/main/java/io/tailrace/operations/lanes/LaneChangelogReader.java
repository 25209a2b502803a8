package io.tailrace.operations.lanes;

import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.broker.store.RowState;
import io.tailrace.broker.store.StoredRowPrefix;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.StoredValues;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the changelog of the router's state store to find the waiting rows of each key in one channel. Changelog
 * partitions correspond to raw topic partitions.
 */
public final class LaneChangelogReader {

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    /** An ordering key within its source. */
    public record SourceKey(String source, String key) {}

    private final String channel;

    /** For each lane, the places of its rows and whether each row stops the key. */
    private final Map<LaneKey, NavigableMap<Place, Boolean>> waiting = new HashMap<>();

    public LaneChangelogReader(String channel) {
        this.channel = channel;
    }

    /** Creates a consumer for reading one partition after another. Each change of partition waits for the pending fetch. */
    public static KafkaConsumer<byte[], byte[]> createConsumer(KafkaConfig kafka) {
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        return KafkaClients.consumer(settings);
    }

    /** Returns false if the deadline expired before the end was reached. A missing changelog counts as empty. */
    public boolean read(KafkaConsumer<byte[], byte[]> consumer, TopicPartition changelog, Deadline deadline) {
        if (consumer.partitionsFor(changelog.topic()).isEmpty()) {
            return true;
        }
        consumer.assign(List.of(changelog));
        consumer.seekToBeginning(List.of(changelog));
        long end = consumer.endOffsets(List.of(changelog)).getOrDefault(changelog, 0L);
        while (consumer.position(changelog) < end) {
            if (deadline.isExpired()) {
                return false;
            }
            consumer.poll(POLL_TIMEOUT).forEach(this::apply);
        }
        return true;
    }

    public boolean contains(SourceKey key, Place place) {
        return lane(key).containsKey(place);
    }

    /** Returns the places of the key's waiting rows, each mapped to whether the row stops the key. */
    public NavigableMap<Place, Boolean> lane(SourceKey key) {
        LaneKey stored = LaneKey.of(channel, key.source(), key.key(), "");
        return waiting.getOrDefault(stored, Collections.emptyNavigableMap());
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null) {
            return;
        }
        LaneKey key = StoredValues.changelogKey(record, LaneKey::read);
        if (key.type() == LaneKey.LaneType.KEYED && key.channel().equals(channel)) {
            NavigableMap<Place, Boolean> lane = waiting.computeIfAbsent(key, any -> new TreeMap<>());
            Place place = StoredValues.changelogKey(record, LaneKey::placeOf);
            if (record.value() == null) {
                lane.remove(place);
            } else {
                lane.put(place, stopsKey(record));
            }
        }
    }

    /** A row in the layout of a newer router counts as waiting. */
    private static boolean stopsKey(ConsumerRecord<byte[], byte[]> record) {
        try {
            return StoredValues.changelogValue(record, StoredRowPrefix::read).state() == RowState.STOPPED;
        } catch (OperationFailedException e) {
            return false;
        }
    }

    public static final class Deadline {

        private final long deadlineNanos;

        public Deadline(Duration timeout) {
            this.deadlineNanos = System.nanoTime() + timeout.toNanos();
        }

        public boolean isExpired() {
            return System.nanoTime() - deadlineNanos > 0;
        }
    }
}
