package io.tailrace.kafka.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.PartitionHistory;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The raw events of one source that the router has not let pass: those that it has not read, those that wait in its lanes,
 * the {@link RefusedEvents}, and those whose replay it has not read. If it accepts one of them later, the event reaches
 * the subscriptions through their stream. Immutable once it is read.
 */
public final class WithheldEvents {

    private final TailraceConfig config;
    private final int partitions;

    /** The router's committed offsets, by partition of the raw topic. */
    private final Map<Integer, Long> readUpTo = new HashMap<>();

    /** The packed places of the waiting events, sorted, by partition of the changelog. There can be millions. */
    private final Map<Integer, long[]> waiting = new HashMap<>();

    /** The ids that their dead letters had. */
    private final Set<String> replayed = new HashSet<>();

    private @Nullable RefusedEvents refused;

    private WithheldEvents(TailraceConfig config) {
        this.config = config;
        this.partitions = PartitionHistory.read(config).count();
    }

    /**
     * Reads offsets, lanes, dead letters and replays. An event passes them in that order, so one that moves on meanwhile
     * is still met.
     *
     * @return empty if Kafka lacks the router's offsets or its changelog
     */
    public static Optional<WithheldEvents> read(TailraceConfig config) {
        WithheldEvents events = new WithheldEvents(config);
        String changelog = StoredRowPrefix.changelog(config.namespace());
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            GroupProgress router = GroupProgress.read(admin, config.namespace().routerApplicationId());
            router.only(partition ->
                            partition.topic().equals(config.topicNames().rawEvents()))
                    .finishedUpTo()
                    .forEach((partition, offset) -> events.readUpTo.put(partition.partition(), offset));
            if (events.readUpTo.isEmpty()
                    || AdminCalls.describeExisting(admin, List.of(changelog)).isEmpty()) {
                return Optional.empty();
            }
            events.readLanes(changelog);
            events.refused = RefusedEvents.read(config);
            events.readReplays(admin, router);
        }
        return Optional.of(events);
    }

    /** A row can move between lanes, so each lane has its own entries until the changelog is read. */
    private void readLanes(String changelog) {
        LaneView<Boolean> view = new LaneView<>(
                WithheldEvents::readKey,
                (lane, _) ->
                        lane.channel().equals(Topics.EVENTS) && lane.source().equals(config.ceSource()),
                _ -> true,
                Integer.MAX_VALUE);
        new CompactedTopicReader(config.kafka(), changelog).scan(_ -> true, TopicScanner.READ_TIMEOUT, view::apply);
        Map<Integer, LongStream.Builder> places = new HashMap<>();
        // Unlike keySet, forEach leaves no view behind in each lane.
        view.lanes()
                .forEach((_, rows) ->
                        rows.forEach((row, _) -> places.computeIfAbsent(row.partition(), _ -> LongStream.builder())
                                .add(row.packedPlace())));
        places.forEach((partition, found) ->
                waiting.put(partition, found.build().sorted().toArray()));
    }

    private boolean waits(Place place, int partition) {
        long[] places = waiting.get(partition);
        return places != null && Arrays.binarySearch(places, place.packed()) >= 0;
    }

    private static <K> K readKey(ConsumerRecord<byte[], byte[]> record, Function<ByteReader, K> decoder) {
        return decoder.apply(new ByteReader(
                Bytes.of(record.key()),
                () -> "the record at %s@%d is corrupt, or no router wrote it"
                        .formatted(TopicScanner.partitionOf(record), record.offset())));
    }

    /** Reads up to the high watermarks, because a replay's tombstone can become visible before the replay. */
    private void readReplays(Admin admin, GroupProgress router) {
        try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            List<TopicPartition> inputs =
                    scanner.partitionsIfAny(config.topicNames().retry(Topics.EVENTS));
            if (inputs.isEmpty()) {
                return;
            }
            Map<TopicPartition, Long> from =
                    router.only(inputs::contains).including(inputs).finishedUpTo();
            scanner.read(
                    from,
                    AdminCalls.listOffsets(admin, inputs, OffsetSpec.latest()),
                    TopicScanner.READ_TIMEOUT,
                    record -> {
                        Headers headers = KafkaHeaders.fromKafka(record.headers());
                        if (headers.kind().equals(Optional.of(RecordKind.REPLAY))) {
                            replayed.add(letterId(headers));
                        }
                    });
        }
    }

    private static String letterId(Headers headers) {
        return DeadLetterIds.of(Topics.EVENTS, headers.text(HeaderName.CE_ID).orElse(""), headers);
    }

    public RefusedEvents refused() {
        return Objects.requireNonNull(refused);
    }

    /** @param placed the headers of the raw record, with its whole {@code tailrace-seq} */
    public boolean contains(int rawPartition, Headers placed) {
        Place place = placed.place(HeaderName.SEQ).orElseThrow();
        // Growth moves a waiting row to its key's new partition, unless it waits in the lane of a destination.
        String key = placed.text(HeaderName.CE_PARTITIONKEY)
                .orElseGet(() -> placed.text(HeaderName.CE_ID).orElse(""));
        int partition = KeyPartitions.partitionFor(Bytes.utf8(key).array(), partitions);
        return place.offset() >= readUpTo.getOrDefault(rawPartition, 0L)
                || waits(place, rawPartition)
                || waits(place, partition)
                || refused().contains(placed)
                || (!replayed.isEmpty() && replayed.contains(letterId(placed)));
    }
}
