package io.tailrace.operations.lanes;

import io.tailrace.broker.read.ScanLimit;
import io.tailrace.broker.read.TopicScanner;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.broker.store.RowState;
import io.tailrace.broker.store.StoredRowPrefix;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.StoredValues;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the changelog of the router's state store to find the waiting rows of each key in one channel. Changelog
 * partitions correspond to raw topic partitions.
 */
public final class LaneChangelogReader {

    /** An ordering key within its source. */
    public record SourceKey(String source, String key) {}

    private final String channel;

    /** For each lane, the places of its rows and whether each row stops the key. */
    private final Map<LaneKey, NavigableMap<Place, Boolean>> waiting = new HashMap<>();

    public LaneChangelogReader(String channel) {
        this.channel = channel;
    }

    /** Returns false if the limit expired before the end was reached. A missing changelog counts as empty. */
    public boolean read(TopicScanner scanner, TopicPartition changelog, ScanLimit limit) {
        if (scanner.partitionsIfAny(changelog.topic()).isEmpty()) {
            return true;
        }
        List<TopicPartition> one = List.of(changelog);
        return scanner.scan(scanner.beginningOffsets(one), scanner.endOffsets(one), limit, this::apply)
                .isComplete();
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
}
