package io.tailrace.executor.consumer;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.EncodedHeaders;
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
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.PartitionHistory;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Selects and decodes a subscription's events from its stream, its redelivery topic, and the topics of its catch-up. An
 * event's place is its {@code seq} header, on any topic.
 */
public final class EventDecoder implements DueRecordDecoder {

    private final SubscriptionConfig subscription;
    private final String redeliveryTopic;
    private final String ownSource;
    private final String rawTopic;
    private final PartitionHistory rawPartitions;
    private final Predicate<ConsumerRecord<byte[], byte[]>> isNewEvent;

    /**
     * @param ownSource the {@code ce_source} whose events this executor handles
     * @param isNewEvent whether the subscription takes a record of any topic but the redelivery topic
     */
    public EventDecoder(
            SubscriptionConfig subscription,
            Topics topics,
            String ownSource,
            PartitionHistory rawPartitions,
            Predicate<ConsumerRecord<byte[], byte[]>> isNewEvent) {
        this.isNewEvent = isNewEvent;
        this.subscription = subscription;
        this.redeliveryTopic = topics.redelivery(subscription.name());
        this.ownSource = ownSource;
        this.rawPartitions = rawPartitions;
        this.rawTopic = topics.rawEvents();
    }

    @Override
    public boolean accepts(ConsumerRecord<byte[], byte[]> record) {
        if (record.topic().equals(redeliveryTopic)) {
            return ownSource.equals(KafkaHeaders.text(record, HeaderName.CE_SOURCE));
        }
        return isNewEvent.test(record)
                && !(subscription.from() == SubscriptionConfig.From.LATEST
                        && record.headers().lastHeader(Received.HEADER) != null
                        && subscription.skipsAsHistory(KafkaHeaders.fromKafka(record.headers())));
    }

    /** Returns the headers of a raw record with its whole {@code seq}, of which the record has only the epoch. */
    public static Headers placed(ConsumerRecord<byte[], byte[]> raw) {
        Headers headers = KafkaHeaders.fromKafka(raw.headers());
        return headers.with(HeaderName.SEQ, headers.text(HeaderName.SEQ).orElse("") + ":" + raw.offset());
    }

    @Override
    public DueRecord decode(ConsumerRecord<byte[], byte[]> record) throws MalformedRecordException {
        Headers found = record.topic().equals(rawTopic)
                ? placed(record).forDestination()
                : KafkaHeaders.fromKafka(record.headers()).without(HeaderName.ADDRESSES);
        // Only a destination has encoded records. A worker loads the inserted payload from the raw topic.
        boolean isEncoded = found.has(HeaderName.ENCODED);
        byte[] value = isEncoded ? null : record.value();
        Headers headers = isEncoded
                ? EncodedHeaders.original(found).with(PayloadForm.OMITTED)
                : withPayloadHeader(found, value != null);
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
                content(headers, value, raw));
        return new DueRecord(
                new TopicPartition(record.topic(), record.partition()),
                record.offset(),
                recordKey,
                value == null ? null : Bytes.of(value),
                withRawLocation(headers, raw),
                fromLane,
                row);
    }

    /** Adds the payload header, which routed records lack because their payload is always complete. */
    private static Headers withPayloadHeader(Headers headers, boolean hasValue) {
        return headers.text(HeaderName.PAYLOAD).isPresent() ? headers : headers.with(PayloadForm.whole(hasValue));
    }

    /** Adds the location in the raw topic for a later dead letter, which may lack the payload. */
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
}
