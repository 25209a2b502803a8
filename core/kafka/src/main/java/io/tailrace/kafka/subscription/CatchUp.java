package io.tailrace.kafka.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.topic.TopicProvisioner;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/**
 * What a subscription reads before the stream: the events that the router had let pass before it addressed any to the
 * subscription. Immutable.
 *
 * @param patterns those that reach back
 * @param streamId the id of the stream's topic, to which {@code streamStart} belongs
 * @param streamStart the stream's offsets by partition, before which no record has the subscription's address
 * @param ranges empty until the routers have confirmed the enrollment
 */
public record CatchUp(
        Origin origin, List<String> patterns, String streamId, List<Long> streamStart, Optional<List<Range>> ranges) {

    /** Where the earlier events are. A constant's name is stored. */
    public enum Origin {
        /** The subscription begins with the next event. */
        NONE,
        /** The subscription is new, and begins in the raw topic: with its oldest event, or at a start that enrolled late. */
        RAW,
        /** Kafka has lost the subscription, so it reads the raw topic again as far back as its inbox reaches. */
        RAW_AGAIN,
        /** The subscription has read the destinations, and continues at its offsets there. */
        DESTINATIONS
    }

    /**
     * A partition that is read from the group's offset up to an end.
     *
     * @param stage the range is read once all ranges of lower stages are finished, because keys have moved from those
     */
    public record Range(TopicPartition partition, long end, int stage) {}

    public CatchUp {
        patterns = List.copyOf(patterns);
        streamStart = List.copyOf(streamStart);
        ranges = ranges.map(List::copyOf);
    }

    /** Returns a catch-up without ranges, after which the subscription reads the stream from its present ends. */
    public static CatchUp beforeStream(Admin admin, TailraceConfig config, Origin origin, List<String> patterns) {
        String stream = config.topicNames().subscriptionStream();
        String id = new TopicProvisioner(admin, config.kafka().bootstrapServers(), false)
                .awaitTopicIds(List.of(stream))
                .getOrDefault(stream, "");
        Map<TopicPartition, Long> ends = AdminCalls.listOffsets(
                admin,
                AdminCalls.listPartitions(admin, List.of(stream)),
                OffsetSpec.latest(),
                IsolationLevel.READ_COMMITTED);
        List<Long> start = IntStream.range(0, ends.size())
                .mapToObj(partition -> ends.getOrDefault(new TopicPartition(stream, partition), 0L))
                .toList();
        return new CatchUp(origin, patterns, id, start, Optional.empty());
    }

    public CatchUp with(List<Range> planned) {
        return new CatchUp(origin, patterns, streamId, streamStart, Optional.of(planned));
    }

    /**
     * Returns the ranges that a group has yet to finish. What a deleted or recreated topic has lost cannot be read, and
     * does not count.
     */
    public List<Range> unfinished(Admin admin, Map<TopicPartition, Long> committed) {
        List<Range> open = ranges.orElse(List.of()).stream()
                .filter(range -> committed.getOrDefault(range.partition(), 0L) < range.end())
                .toList();
        if (open.isEmpty()) {
            return open;
        }
        List<TopicPartition> existing = AdminCalls.describeExisting(
                        admin,
                        open.stream().map(range -> range.partition().topic()).collect(Collectors.toSet()))
                .values()
                .stream()
                .flatMap(topic ->
                        topic.partitions().stream().map(each -> new TopicPartition(topic.name(), each.partition())))
                .toList();
        Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, existing, OffsetSpec.latest());
        return open.stream()
                .filter(range -> committed.getOrDefault(range.partition(), 0L)
                        != (long) ends.getOrDefault(range.partition(), -1L))
                .filter(range -> ends.containsKey(range.partition()))
                .toList();
    }
}
