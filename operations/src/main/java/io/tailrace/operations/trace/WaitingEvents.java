package io.tailrace.operations.trace;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.read.RecordFetcher;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.operations.lanes.LaneIndex;
import io.tailrace.operations.lanes.LaneIndex.Row;
import io.tailrace.operations.lanes.LaneIndex.Slot;
import io.tailrace.operations.trace.WaitingKey.Head;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The events that waited in the router at one time. It has all of them in an index, and fetches from the changelog those
 * that an answer needs and {@link EventLanes} has not kept. Not thread-safe.
 */
final class WaitingEvents {

    /** A list of keys fetches that many stopped heads, and as many rows of a tenant. Each takes a request. */
    private static final int MAX_FETCHED = 1_000;

    private static final int MAX_OTHER_HEADS = 100;

    private static final String LEFT_OUT =
            "Too many keys wait in the router to read them all, or some have just moved on. Give a key to look it up.";

    /** A waiting row without its payload. */
    record Event(LaneKey lane, Head row) {}

    /** @param rows in order: the head, and in a long lane only some of the others */
    record Queue(LaneKey lane, WaitingKey summary, List<Head> rows) {}

    /** An event, and the queue in which it waits. */
    record Waiting(Head row, WaitingKey queue) {}

    /** Where the events are fetched, and how they are decoded. */
    record Changelog(KafkaConfig kafka, String topic, Function<ConsumerRecord<byte[], byte[]>, Event> decoder) {}

    private final LaneIndex index;
    private final Map<Slot, Event> known;
    private final Changelog changelog;
    private final Function<String, Set<Long>> lanesOfKey;

    /** @param lanesOfKey returns the hashes of the lanes that a key can have */
    WaitingEvents(
            LaneIndex index, Map<Slot, Event> known, Changelog changelog, Function<String, Set<Long>> lanesOfKey) {
        this.index = index;
        this.known = known;
        this.changelog = changelog;
        this.lanesOfKey = lanesOfKey;
    }

    /** What one pass over the index learns of a lane. */
    private final class Lane {
        final Row head;
        final List<Row> knownRows = new ArrayList<>(0);
        long behind;

        @Nullable
        Row lastOfTenant;

        Lane(Row head) {
            this.head = head;
        }

        void add(Row row, Optional<String> tenant) {
            behind++;
            if (known.containsKey(row.slot())) {
                knownRows.add(row);
            }
            if (tenant.isPresent() && row.mayHaveTenant(tenant.get())) {
                lastOfTenant = row;
            }
        }
    }

    /**
     * Returns the lanes of all keys and destinations, or only those of one key.
     *
     * @param tenant each queue includes the last row of this tenant
     */
    List<Queue> queues(Optional<String> key, Optional<String> tenant, List<String> gaps) {
        Set<Long> lanesOfTheKey = key.map(lanesOfKey).orElse(Set.of());
        List<Lane> lanes = new ArrayList<>();
        // Apart, so that the many keys of an outage cannot crowd out one that is stopped.
        List<Row> stoppedHeads = new ArrayList<>();
        List<Row> otherHeads = new ArrayList<>();
        List<Row> tenantRows = new ArrayList<>();
        Set<String> leftOut = new HashSet<>();
        forEachLane(tenant, lane -> {
            Event head = known.get(lane.head.slot());
            boolean isWanted = key.isEmpty()
                    || (head == null
                            ? lanesOfTheKey.contains(lane.head.slot().lane())
                            : keyOf(head.lane()).equals(key));
            if (lane.head.isAlone() || !isWanted) {
                return;
            }
            boolean isReadable = lane.head.stopsKey()
                    ? reserve(lane.head, stoppedHeads, MAX_FETCHED)
                    : reserve(lane.head, otherHeads, MAX_OTHER_HEADS);
            if (!isReadable) {
                leftOut.add(LEFT_OUT);
                return;
            }
            lanes.add(lane);
            if (lane.lastOfTenant != null && !reserve(lane.lastOfTenant, tenantRows, MAX_FETCHED)) {
                leftOut.add(LEFT_OUT);
            }
        });
        gaps.addAll(leftOut);
        fetch(Stream.of(stoppedHeads, otherHeads, tenantRows).flatMap(List::stream), gaps);
        return lanes.stream().flatMap(lane -> queueOf(lane).stream()).toList();
    }

    /** Returns whether the row is known or will be fetched. */
    private boolean reserve(Row row, List<Row> toFetch, int max) {
        return known.containsKey(row.slot()) || (toFetch.size() < max && toFetch.add(row));
    }

    private void forEachLane(Optional<String> tenant, Consumer<Lane> visitor) {
        List<Lane> current = new ArrayList<>(1);
        index.forEach(row -> {
            if (!current.isEmpty()
                    && current.getFirst().head.slot().lane() == row.slot().lane()) {
                current.getFirst().add(row, tenant);
            } else {
                current.forEach(visitor);
                current.clear();
                current.add(new Lane(row));
            }
        });
        current.forEach(visitor);
    }

    /** Returns the events that have these ids, those of one lane in order. */
    List<Waiting> find(Set<String> ids, List<String> gaps) {
        Set<Integer> hashes = ids.stream().map(String::hashCode).collect(Collectors.toSet());
        List<Row> candidates = new ArrayList<>();
        index.forEach(row -> {
            if (hashes.contains(row.idHash())) {
                candidates.add(row);
            }
        });
        Map<Long, Lane> lanes = new HashMap<>();
        candidates.forEach(row -> lanes.computeIfAbsent(row.slot().lane(), this::lane));
        fetch(Stream.concat(candidates.stream(), lanes.values().stream().map(lane -> lane.head)), gaps);
        List<Waiting> found = new ArrayList<>();
        for (Row row : candidates) {
            Event event = known.get(row.slot());
            if (event != null && ids.contains(event.row().id())) {
                summaryOf(Objects.requireNonNull(lanes.get(row.slot().lane())))
                        .ifPresent(queue -> found.add(new Waiting(event.row(), queue)));
            }
        }
        return found;
    }

    private Lane lane(long hash) {
        Lane lane = new Lane(index.head(hash).orElseThrow());
        lane.behind = -1;
        index.forEachIn(hash, _ -> lane.behind++);
        return lane;
    }

    private Optional<Queue> queueOf(Lane lane) {
        List<Event> events = Stream.of(
                        Stream.of(lane.head), lane.knownRows.stream(), Stream.ofNullable(lane.lastOfTenant))
                .flatMap(Function.identity())
                .distinct()
                .sorted(Comparator.comparing(Row::slot))
                .flatMap(row -> Stream.ofNullable(known.get(row.slot())))
                .toList();
        return summaryOf(lane)
                .map(summary -> new Queue(
                        events.getFirst().lane(),
                        summary,
                        events.stream().map(Event::row).toList()));
    }

    private Optional<WaitingKey> summaryOf(Lane lane) {
        return Optional.ofNullable(known.get(lane.head.slot()))
                .map(head -> new WaitingKey(
                        head.lane().channel(),
                        head.lane().source(),
                        keyOf(head.lane()),
                        head.row(),
                        lane.behind,
                        !index.isComplete()));
    }

    private static Optional<String> keyOf(LaneKey lane) {
        return lane.type() == LaneKey.LaneType.KEYED ? Optional.of(lane.key()) : Optional.empty();
    }

    /** Makes the rows known. Compaction may have removed the record of a row that has changed meanwhile. */
    private void fetch(Stream<Row> rows, List<String> gaps) {
        Map<Integer, TreeMap<Long, Slot>> byPartition = new HashMap<>();
        rows.filter(row -> !known.containsKey(row.slot()))
                .forEach(row -> byPartition
                        .computeIfAbsent(row.slot().partition(), _ -> new TreeMap<>())
                        .put(row.offset(), row.slot()));
        try (RecordFetcher fetcher = new RecordFetcher(changelog.kafka(), changelog.topic())) {
            byPartition.forEach((partition, slots) -> {
                // One at a time, because a record has the row's payload.
                slots.forEach((offset, slot) -> fetcher.fetch(partition, new TreeSet<>(Set.of(offset)))
                        .forEach(record -> known.put(slot, changelog.decoder().apply(record))));
                if (!known.keySet().containsAll(slots.values())) {
                    gaps.add(LEFT_OUT);
                }
            });
        }
    }
}
