package io.tailrace.executor.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.SubscriptionInput;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** What a subscription's consumer reads at present, beside its redelivery topic. Immutable. */
public final class Reading {

    private final SubscriptionInput input;
    private final Optional<CatchUp> catchUp;
    private final List<String> topics;
    private final @Nullable RawPast past;

    /** The ends of the ranges whose stage has come. */
    private final Map<TopicPartition, Long> open;

    private Reading(
            SubscriptionInput input,
            Optional<CatchUp> catchUp,
            List<String> topics,
            @Nullable RawPast past,
            Map<TopicPartition, Long> open) {
        this.input = input;
        this.catchUp = catchUp;
        this.topics = topics;
        this.past = past;
        this.open = open;
    }

    /**
     * @param unfinished the ranges of the enrollment's catch-up that the group has yet to finish
     * @param previous spares reading the router's state again
     */
    public static Reading of(
            Beginning beginning, Enrollment enrollment, List<CatchUp.Range> unfinished, @Nullable Reading previous) {
        TailraceConfig config = beginning.offsets().config();
        SubscriptionInput input = new SubscriptionInput(config, enrollment);
        CatchUp catchUp = enrollment.catchUp().orElse(null);
        if (catchUp == null) {
            return new Reading(
                    input, Optional.empty(), List.of(config.topicNames().subscriptionStream()), null, Map.of());
        }
        int stage = unfinished.stream().mapToInt(CatchUp.Range::stage).min().orElse(Integer.MAX_VALUE);
        List<CatchUp.Range> ranges = catchUp.ranges().orElse(List.of());
        List<String> topics = ranges.stream()
                .map(range -> range.partition().topic())
                .distinct()
                .sorted()
                .toList();
        RawPast past = previous != null && previous.catchUp.equals(enrollment.catchUp()) ? previous.past : null;
        if (past == null && topics.contains(config.topicNames().rawEvents())) {
            past = RawPast.read(beginning.offsets().admin(), config, input, beginning.streamStart(catchUp));
        }
        return new Reading(
                input,
                enrollment.catchUp(),
                topics,
                past,
                ranges.stream()
                        .filter(range -> range.stage() <= stage)
                        .collect(Collectors.toMap(CatchUp.Range::partition, CatchUp.Range::end)));
    }

    public List<String> topics() {
        return topics;
    }

    public boolean isCatchingUp() {
        return catchUp.isPresent();
    }

    /** Returns the offset up to which the partition may be read now. */
    public long endOf(TopicPartition partition) {
        return catchUp.isEmpty() ? input.endOf(partition) : open.getOrDefault(partition, 0L);
    }

    /** Whether the partition belongs to a new subscription's catch-up, which begins at whatever the raw topic retains. */
    public boolean owesOnlyRetained(TopicPartition partition) {
        return open.containsKey(partition)
                && catchUp.filter(each -> each.origin() == CatchUp.Origin.RAW).isPresent();
    }

    public boolean takes(ConsumerRecord<byte[], byte[]> record) {
        return input.takes(record) && (past == null || !topics.contains(record.topic()) || past.contains(record));
    }
}
