package io.tailrace.executor.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.consumer.EventDecoder;
import io.tailrace.executor.consumer.SubscriptionOffsets;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.SubscriptionInput;
import io.tailrace.kafka.subscription.WithheldEvents;
import io.tailrace.kafka.topic.PartitionHistory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * The events of the raw topic that the router had let pass before it addressed any to a new subscription. Immutable.
 *
 * <p>An event that the router still withheld then arrives in the stream, and so do the later events of its key. They are
 * left out whether they have arrived by now or not. Every executor thus finds the same events, and none runs a later one
 * whose predecessor another executor has left out.
 */
public final class RawPast {

    private record Location(int rawPartition, Place place) {}

    private final WithheldEvents withheld;
    private final Set<Location> addressed;

    private RawPast(WithheldEvents withheld, Set<Location> addressed) {
        this.withheld = withheld;
        this.addressed = addressed;
    }

    /** Commits the first offsets, and returns the ranges up to the router's offsets. */
    static List<CatchUp.Range> plan(SubscriptionOffsets offsets, OffsetSpec first) {
        TailraceConfig config = offsets.config();
        Map<TopicPartition, Long> ends = GroupProgress.read(
                        offsets.admin(), config.namespace().routerApplicationId())
                .only(partition -> partition.topic().equals(config.topicNames().rawEvents()))
                .finishedUpTo();
        Map<TopicPartition, OffsetAndMetadata> starts = new HashMap<>();
        AdminCalls.listOffsets(offsets.admin(), ends.keySet(), first).forEach((partition, start) -> {
            // Negative if no record is as new as the requested time.
            if (start >= 0 && start < ends.getOrDefault(partition, 0L)) {
                starts.put(partition, new OffsetAndMetadata(start));
            }
        });
        if (!starts.isEmpty()) {
            offsets.committer().accept(starts);
        }
        ends.keySet().retainAll(starts.keySet());
        List<CatchUp.Range> ranges = new ArrayList<>();
        for (Map<TopicPartition, Long> ofGrowth : PartitionHistory.read(config).inOrderOfGrowth(ends)) {
            int stage = ranges.size();
            ofGrowth.forEach((partition, end) -> ranges.add(new CatchUp.Range(partition, end, stage)));
        }
        return ranges;
    }

    /** Reads the stream last, because that is where a withheld event goes. */
    static RawPast read(
            Admin admin, TailraceConfig config, SubscriptionInput input, Map<TopicPartition, Long> streamStart) {
        WithheldEvents withheld = WithheldEvents.read(config)
                .orElseThrow(
                        () -> new KafkaException("Kafka lacks the router's offsets or its changelog; start a router"));
        PartitionHistory partitions = PartitionHistory.read(config);
        Set<Location> addressed = new HashSet<>();
        try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, streamStart.keySet(), OffsetSpec.latest());
            scanner.read(
                    streamStart,
                    ends,
                    TopicScanner.READ_TIMEOUT,
                    record -> Optional.of(record)
                            .filter(input::takes)
                            .flatMap(taken ->
                                    KafkaHeaders.fromKafka(taken.headers()).place(HeaderName.SEQ))
                            .map(place -> new Location(
                                    partitions.rawPartition(config.ceSource(), record.key(), place), place))
                            .filter(location -> isInRange(location, config, input))
                            .ifPresent(addressed::add));
        }
        return new RawPast(withheld, addressed);
    }

    private static boolean isInRange(Location location, TailraceConfig config, SubscriptionInput input) {
        return location.place().offset()
                < input.endOf(new TopicPartition(config.topicNames().rawEvents(), location.rawPartition()));
    }

    boolean contains(ConsumerRecord<byte[], byte[]> raw) {
        Headers headers = EventDecoder.placed(raw);
        return headers.kind().equals(Optional.of(RecordKind.EVENT))
                && headers.place(HeaderName.SEQ)
                        .filter(place -> !addressed.contains(new Location(raw.partition(), place)))
                        .isPresent()
                && !withheld.contains(raw.partition(), headers);
    }
}
