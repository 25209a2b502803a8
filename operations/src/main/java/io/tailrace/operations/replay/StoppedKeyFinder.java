package io.tailrace.operations.replay;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.lanes.LaneIndex;
import io.tailrace.operations.replay.DeadLetterRows.KeyStates;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the ordering keys that are stopped at a dead letter ({@code halt-key}). The dead letter itself cannot record
 * this, because a skip leaves it unchanged.
 *
 * <p>The router keeps a stopping row in its lane, so this class reads the relevant partitions of the router's
 * changelog. For commands and subscriptions, the row's {@code halts} column also marks a key as stopped. If both do,
 * the lane's count of blocked rows is used.
 */
public final class StoppedKeyFinder {

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(15);

    private final TailraceConfig config;
    private final String changelog;

    public StoppedKeyFinder(TailraceConfig config) {
        this.config = config;
        this.changelog = StoredRowPrefix.changelog(config.namespace());
    }

    /** Checks dead letters of one channel. The result is incomplete after a timeout, or if a database is unreachable. */
    public StoppedKeys find(List<DeadLetter> letters) {
        StoppedKeys lanes = findInLanes(letters);
        try {
            return mergeTableState(lanes, letters).stoppedKeys();
        } catch (OperationFailedException _) {
            return new StoppedKeys(lanes.byRow(), false);
        }
    }

    /**
     * Like {@link #find}, for callers that act on the result.
     *
     * @throws OperationFailedException if a database is unreachable
     */
    KeyStates findOrThrow(List<DeadLetter> letters) {
        return mergeTableState(findInLanes(letters), letters);
    }

    private KeyStates mergeTableState(StoppedKeys lanes, List<DeadLetter> letters) {
        String channel = letters.isEmpty() ? Topics.EVENTS : letters.getFirst().channel();
        if (channel.equals(Topics.EVENTS)) {
            return new KeyStates(lanes, Set.of());
        }
        KeyStates rows = new DeadLetterRows(config, channel).findStopped(letters);
        Map<String, StoppedKey> stoppedKeys = new HashMap<>(rows.stoppedKeys().byRow());
        stoppedKeys.putAll(lanes.byRow());
        return new KeyStates(
                new StoppedKeys(stoppedKeys, rows.stoppedKeys().isComplete() || lanes.isComplete()), rows.foreign());
    }

    /** Reads only the router's changelog, not the database. */
    private StoppedKeys findInLanes(List<DeadLetter> letters) {
        List<DeadLetter> keyed = letters.stream()
                .filter(letter ->
                        letter.orderingKey().isPresent() && letter.place().isPresent())
                .toList();
        if (keyed.isEmpty()) {
            return StoppedKeys.NONE;
        }

        try (TopicScanner scanner = TopicScanner.strict(config.kafka())) {
            int existing = scanner.partitionsIfAny(changelog).size();
            if (existing == 0) {
                // The changelog was deleted or is in another cluster. Keys may still be stopped.
                return new StoppedKeys(Map.of(), false);
            }
            int partitions = KeyPartitions.originalCount(config, existing);
            Map<LaneKey, List<DeadLetter>> byLane =
                    keyed.stream().collect(Collectors.groupingBy(NewerEventCounter::keyOf));
            LaneIndex rows = LaneIndex.of(byLane.keySet());
            // Not a total, because a key that stopped after a long lane is at the changelog's end.
            ScanLimit limit = ScanLimit.idle(READ_TIMEOUT);
            boolean isComplete = true;
            Set<Integer> partitionsToRead = new HashSet<>();
            keyed.forEach(letter -> partitionsToRead.add(NewerEventCounter.partitionOf(letter, partitions)));
            for (int partition : partitionsToRead) {
                isComplete &= rows.read(scanner, new TopicPartition(changelog, partition), limit);
            }
            Map<String, StoppedKey> stoppedKeys = new HashMap<>();
            byLane.forEach((key, keyLetters) -> {
                Map<Place, StoppedKey> stops = stopsOf(rows, key);
                keyLetters.forEach(letter ->
                        letter.place().map(stops::get).ifPresent(stop -> stoppedKeys.put(letter.key(), stop)));
            });
            return new StoppedKeys(stoppedKeys, isComplete);
        }
    }

    /** Finds the rows that stop a lane, in one pass. */
    private static Map<Place, StoppedKey> stopsOf(LaneIndex rows, LaneKey lane) {
        Map<Place, Long> waitingBefore = new LinkedHashMap<>();
        long[] waiting = {0};
        rows.forEachIn(LaneIndex.hash(lane), row -> {
            if (row.stopsKey()) {
                waitingBefore.put(Place.unpacked(row.slot().place()), waiting[0]);
            } else {
                waiting[0]++;
            }
        });
        Map<Place, StoppedKey> stops = new HashMap<>();
        waitingBefore.forEach((place, before) ->
                stops.put(place, new StoppedKey(waiting[0] - before, before == 0 && stops.isEmpty())));
        return stops;
    }
}
