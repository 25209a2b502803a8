package io.tailrace.operations.deadletter;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.broker.store.RowPrefix;
import io.tailrace.broker.store.RowState;
import io.tailrace.broker.store.UnusableState;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.deadletter.NewerRows.Key;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Rows of one {@code x} that wait on the lanes of their keys, as the changelog of the router's store tells: one partition holds those of a
 * partition of the raw topic.
 */
final class WaitingRows {

    private static final Duration POLL = Duration.ofMillis(200);

    private final String x;

    /** By key: the rows on its lane, and whether the key stops there. */
    private final Map<LaneKey, NavigableMap<Place, Boolean>> waiting = new HashMap<>();

    /** @param x {@code events}, {@code commands} or a subscription */
    WaitingRows(String x) {
        this.x = x;
    }

    /** @return whether it was read to its end; a changelog that was never made is empty */
    boolean read(KafkaConsumer<byte[], byte[]> consumer, TopicPartition changelog, NewerRows.Deadline deadline) {
        if (consumer.partitionsFor(changelog.topic()).isEmpty()) {
            return true;
        }
        consumer.assign(List.of(changelog));
        consumer.seekToBeginning(List.of(changelog));
        long end = consumer.endOffsets(List.of(changelog)).getOrDefault(changelog, 0L);
        while (consumer.position(changelog) < end) {
            if (deadline.isOver()) {
                return false;
            }
            consumer.poll(POLL).forEach(this::apply);
        }
        return true;
    }

    boolean has(Key key, Place place) {
        return lane(key).containsKey(place);
    }

    /** Rows of the key that are on its lane, in order: whether the key stops at them. */
    NavigableMap<Place, Boolean> lane(Key key) {
        LaneKey stored = LaneKey.of(x, key.source(), key.key(), "");
        return waiting.getOrDefault(stored, Collections.emptyNavigableMap());
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null) {
            return;
        }
        Bytes rowKey = Bytes.of(record.key());
        LaneKey key = LaneKey.read(new ByteReader(rowKey));
        if (key.sort() == LaneKey.Sort.KEYED && key.x().equals(x)) {
            NavigableMap<Place, Boolean> lane = waiting.computeIfAbsent(key, any -> new TreeMap<>());
            if (record.value() == null) {
                lane.remove(LaneKey.placeOf(rowKey));
            } else {
                lane.put(LaneKey.placeOf(rowKey), isHalted(record.value()));
            }
        }
    }

    /** A row in the layout of a newer router counts as waiting. */
    private static boolean isHalted(byte[] row) {
        try {
            return RowPrefix.read(new ByteReader(Bytes.of(row))).state() == RowState.HALTED;
        } catch (UnusableState unknownLayout) {
            return false;
        }
    }
}
