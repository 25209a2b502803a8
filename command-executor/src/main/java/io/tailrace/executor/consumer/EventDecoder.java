package io.tailrace.executor.consumer;

import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.broker.topic.PartitionHistory;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.claim.EventContent.RawMetadata;
import io.tailrace.executor.queue.DueRecord;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Selects and decodes a subscription's events from the routed topics and from its redelivery topic. An event's place is
 * its {@code seq} header, on any topic.
 */
public final class EventDecoder implements DueRecordDecoder {

    private final SubscriptionConfig subscription;
    private final String redeliveryTopic;
    private final String ownSource;
    private final String rawTopic;
    private final PartitionHistory rawPartitions;

    /** @param ownSource the {@code ce_source} whose events this executor handles */
    public EventDecoder(
            SubscriptionConfig subscription, Topics topics, String ownSource, PartitionHistory rawPartitions) {
        this.subscription = subscription;
        this.redeliveryTopic = topics.redelivery(subscription.name());
        this.ownSource = ownSource;
        this.rawPartitions = rawPartitions;
        this.rawTopic = topics.rawEvents();
    }

    @Override
    public boolean accepts(ConsumerRecord<byte[], byte[]> record) {
        if (!ownSource.equals(KafkaHeaders.text(record, HeaderName.CE_SOURCE))) {
            return false;
        }
        if (record.topic().equals(redeliveryTopic)) {
            return true;
        }
        if (subscription.from() == SubscriptionConfig.From.LATEST
                && record.headers().lastHeader(Received.HEADER) != null
                && subscription.skipsAsHistory(KafkaHeaders.fromKafka(record.headers()))) {
            return false;
        }
        String name = KafkaHeaders.text(record, HeaderName.CE_TYPE);
        return name != null
                && RowName.event(name)
                        .name()
                        .filter(event -> subscription.takes(event, version(event, versionHeader(record))))
                        .isPresent();
    }

    @Override
    public DueRecord decode(ConsumerRecord<byte[], byte[]> record) throws MalformedRecordException {
        Headers headers = withPayloadHeader(KafkaHeaders.fromKafka(record.headers()), record.value() != null);
        boolean fromLane = record.topic().equals(redeliveryTopic);
        UUID id = DueRecordDecoder.id(headers);
        Place seq = DueRecordDecoder.place(headers, HeaderName.SEQ);
        String key = DueRecordDecoder.orderingKey(headers);
        Bytes recordKey = Bytes.utf8(key == null ? id.toString() : key);
        RawMetadata raw = new RawMetadata(
                rawPartitions.rawPartition(ownSource, recordKey.array(), seq),
                seq.offset(),
                CommitTime.of(headers).orElse(record.timestamp()));
        ClaimRequest row = new ClaimRequest(
                id,
                ownSource,
                key,
                fromLane ? DueRecordDecoder.place(headers, HeaderName.PLACE) : seq,
                fromLane ? DueRecordDecoder.revision(headers) : 0,
                OptionalLong.empty(),
                headers.kind().filter(RecordKind.BURY::equals).isPresent(),
                content(headers, record.value(), raw));
        return new DueRecord(
                new TopicPartition(record.topic(), record.partition()),
                record.offset(),
                recordKey,
                record.value() == null ? null : Bytes.of(record.value()),
                withRawLocation(headers, raw),
                fromLane,
                row);
    }

    /** Adds the payload header, which routed records lack because their payload is always complete. */
    private static Headers withPayloadHeader(Headers headers, boolean hasValue) {
        return headers.text(HeaderName.PAYLOAD).isPresent() ? headers : headers.with(PayloadForm.whole(hasValue));
    }

    /** Adds the location in the raw topic for a later dead letter, because a destination may have a shorter retention. */
    private Headers withRawLocation(Headers headers, RawMetadata raw) {
        return headers.text(HeaderName.ORIGIN_TOPIC).isPresent()
                ? headers
                : headers.toBuilder()
                        .put(HeaderName.ORIGIN_TOPIC, rawTopic)
                        .put(HeaderName.ORIGIN_PARTITION, raw.partition())
                        .put(HeaderName.ORIGIN_OFFSET, raw.offset())
                        .build();
    }

    private static EventContent content(Headers headers, byte @Nullable [] value, RawMetadata raw) {
        String name = headers.text(HeaderName.CE_TYPE).orElse("");
        int version = RowName.event(name)
                .name()
                .map(event -> version(event, headers.intValue(HeaderName.CE_EVENTVERSION)))
                .orElse(1);
        return new EventContent(
                name,
                version,
                value == null ? null : Bytes.of(value),
                isIncomplete(headers),
                headers.text(HeaderName.CONTENT_TYPE).orElse("application/json"),
                CustomHeaders.toJson(headers),
                headers.origin(),
                raw,
                isReplay(headers),
                headers.text(HeaderName.REPLAY_ID).orElse(null));
    }

    private static boolean isReplay(Headers headers) {
        return headers.kind().filter(RecordKind.REPLAY::equals).isPresent();
    }

    /** A replay lacks the secrets that were redacted in its dead letter, also when it returns as a redelivery. */
    private static boolean isIncomplete(Headers headers) {
        return headers.has(PayloadForm.OMITTED)
                || (headers.text(HeaderName.REPLAY_ID).isPresent()
                        && headers.entries().stream().anyMatch(entry -> entry.value() == null));
    }

    private static int version(RowName event, OptionalInt declared) {
        return event.version(declared).orElse(1);
    }

    private static OptionalInt versionHeader(ConsumerRecord<byte[], byte[]> record) {
        String declared = KafkaHeaders.text(record, HeaderName.CE_EVENTVERSION);
        try {
            return declared == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(declared));
        } catch (NumberFormatException e) {
            return OptionalInt.empty();
        }
    }
}
