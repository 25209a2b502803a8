package io.tailrace.kafka.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Addresses;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.client.KafkaHeaders;
import java.util.List;
import java.util.OptionalInt;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Tells which records bring a subscription new events: those of the stream that have its address, and during its {@link
 * CatchUp} those of the ranges. Immutable.
 */
public final class SubscriptionInput {

    private final String stream;
    private final String source;
    private final String address;
    private final @Nullable CatchUp catchUp;

    /** @param config restricted to one source */
    public SubscriptionInput(TailraceConfig config, Enrollment enrollment) {
        this.stream = config.topicNames().subscriptionStream();
        this.source = config.ceSource();
        this.address = enrollment.address();
        this.catchUp = enrollment.catchUp().orElse(null);
    }

    /**
     * Whether a record of the stream or of a range is for the subscription. Of the raw topic's records, an executor also
     * leaves out the {@link WithheldEvents}.
     */
    public boolean takes(ConsumerRecord<byte[], byte[]> record) {
        if (record.topic().equals(stream)) {
            return Addresses.contains(KafkaHeaders.text(record, HeaderName.ADDRESSES), address) && isOfSource(record);
        }
        return catchUp != null && isOfSource(record) && matches(catchUp.patterns(), record);
    }

    /** Returns the offset up to which the subscription reads a partition; 0 if it does not read the partition. */
    public long endOf(TopicPartition partition) {
        if (partition.topic().equals(stream)) {
            return Long.MAX_VALUE;
        }
        return catchUp == null
                ? 0
                : catchUp.ranges().orElse(List.of()).stream()
                        .filter(range -> range.partition().equals(partition))
                        .mapToLong(CatchUp.Range::end)
                        .findAny()
                        .orElse(0);
    }

    private boolean isOfSource(ConsumerRecord<byte[], byte[]> record) {
        return source.equals(KafkaHeaders.text(record, HeaderName.CE_SOURCE));
    }

    private static boolean matches(List<String> patterns, ConsumerRecord<byte[], byte[]> record) {
        String name = KafkaHeaders.text(record, HeaderName.CE_TYPE);
        return name != null
                && RowName.event(name)
                        .name()
                        .filter(event ->
                                RoutePattern.matching(
                                                event,
                                                event.version(declaredVersion(record))
                                                        .orElse(1))
                                        .stream()
                                        .anyMatch(patterns::contains))
                        .isPresent();
    }

    private static OptionalInt declaredVersion(ConsumerRecord<byte[], byte[]> record) {
        String declared = KafkaHeaders.text(record, HeaderName.CE_EVENTVERSION);
        try {
            return declared == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(declared));
        } catch (NumberFormatException _) {
            return OptionalInt.empty();
        }
    }
}
