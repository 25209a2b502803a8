package io.tailrace.operations.deadletter;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.deadletter.LetterRows.Seen;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the ordering keys that are stopped at a dead letter ({@code halt-key}). The dead letter itself cannot record
 * this, because a skip leaves it unchanged.
 *
 * <p>The router keeps a stopping row in its lane, so this class reads the relevant partitions of the router's
 * changelog. For commands and subscriptions, the row's {@code halts} column also marks a key as stopped. If both do,
 * the lane's count of blocked rows is used.
 */
public final class HaltedKeys {

    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private final TailraceConfig config;
    private final String changelog;

    public HaltedKeys(TailraceConfig config) {
        this.config = config;
        this.changelog = config.namespace().routerApplicationId() + "-parked-changelog";
    }

    /** Checks dead letters of one channel. The result is incomplete after a timeout, or if a database is unreachable. */
    public Halts look(List<DeadLetter> letters) {
        Halts lanes = ofLanes(letters);
        try {
            return withRows(lanes, letters).halts();
        } catch (OperationFailed outOfReach) {
            return new Halts(lanes.byRow(), false);
        }
    }

    /**
     * Like {@link #look}, for callers that act on the result.
     *
     * @throws OperationFailed if a database is unreachable
     */
    Seen judge(List<DeadLetter> letters) {
        return withRows(ofLanes(letters), letters);
    }

    private Seen withRows(Halts lanes, List<DeadLetter> letters) {
        String x = letters.isEmpty() ? Topics.EVENTS : letters.get(0).x();
        if (x.equals(Topics.EVENTS)) {
            return new Seen(lanes, Set.of());
        }
        Seen rows = new LetterRows(config, x).look(letters);
        Map<String, Halt> halts = new HashMap<>(rows.halts().byRow());
        halts.putAll(lanes.byRow());
        return new Seen(new Halts(halts, rows.halts().isComplete() || lanes.isComplete()), rows.foreign());
    }

    /** Reads only the router's changelog, not the database. */
    public Halts ofLanes(List<DeadLetter> letters) {
        List<DeadLetter> keyed = letters.stream()
                .filter(letter ->
                        letter.orderingKey().isPresent() && letter.place().isPresent())
                .toList();
        if (keyed.isEmpty()) {
            return Halts.NONE;
        }

        try (KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(ClientSettings.consumer(config.kafka()))) {
            if (consumer.partitionsFor(changelog).isEmpty()) {
                // The changelog was deleted or is in another cluster. Keys may still be stopped.
                return new Halts(Map.of(), false);
            }
            int partitions = KeyPartitions.original(
                    config, consumer.partitionsFor(changelog).size());
            WaitingRows rows = new WaitingRows(keyed.get(0).x());
            NewerRows.Deadline deadline = new NewerRows.Deadline(PATIENCE);
            boolean isComplete = true;
            Set<Integer> wanted = new HashSet<>();
            keyed.forEach(letter -> wanted.add(NewerRows.partitionOf(letter, partitions)));
            for (int partition : wanted) {
                isComplete &= rows.read(consumer, new TopicPartition(changelog, partition), deadline);
            }
            Map<String, Halt> halts = new HashMap<>();
            keyed.forEach(letter -> halt(letter, rows).ifPresent(halt -> halts.put(letter.key(), halt)));
            return new Halts(halts, isComplete);
        }
    }

    private static Optional<Halt> halt(DeadLetter letter, WaitingRows rows) {
        NavigableMap<Place, Boolean> lane = new TreeMap<>(rows.lane(NewerRows.keyOf(letter)));
        return letter.place()
                .filter(place -> lane.getOrDefault(place, false))
                .map(place -> new Halt(
                        lane.tailMap(place, false).values().stream()
                                .filter(isHalted -> !isHalted)
                                .count(),
                        lane.firstKey().equals(place)));
    }
}
