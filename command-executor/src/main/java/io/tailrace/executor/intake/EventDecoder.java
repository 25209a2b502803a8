package io.tailrace.executor.intake;

import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.claim.EventContent.Raw;
import io.tailrace.executor.claim.EventHeaders;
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
final class EventDecoder implements RecordReader {

    private static final String JSON_TYPE = "application/json";

    private static final String OMITTED = "omitted";

    private final SubscriptionConfig subscription;
    private final String redelivery;
    private final String ownSource;
    private final String rawTopic;
    private final int rawPartitions;

    /** @param ownSource the {@code ce_source} whose events this executor handles */
    EventDecoder(SubscriptionConfig subscription, Topics topics, String ownSource, int rawPartitions) {
        this.subscription = subscription;
        this.redelivery = topics.redelivery(subscription.name());
        this.ownSource = ownSource;
        this.rawPartitions = rawPartitions;
        this.rawTopic = topics.rawEvents();
    }

    @Override
    public boolean wants(ConsumerRecord<byte[], byte[]> record) {
        if (!ownSource.equals(RecordReader.text(record, HeaderName.CE_SOURCE))) {
            return false;
        }
        if (record.topic().equals(redelivery)) {
            return true;
        }
        String name = RecordReader.text(record, HeaderName.CE_TYPE);
        return name != null
                && RowName.event(name)
                        .name()
                        .filter(event -> subscription.takes(event, version(event, statedVersion(record))))
                        .isPresent();
    }

    @Override
    public DueRecord decode(ConsumerRecord<byte[], byte[]> read) throws Unreadable {
        Headers headers = withPayloadSaid(KafkaHeaders.from(read.headers()), read.value() != null);
        boolean released = read.topic().equals(redelivery);
        UUID id = RecordReader.id(headers);
        Place seq = RecordReader.place(headers, HeaderName.SEQ);
        String key = RecordReader.orderingKey(headers);
        Bytes recordKey = Bytes.utf8(key == null ? id.toString() : key);
        Raw raw = new Raw(
                KeyPartitions.of(recordKey.array(), rawPartitions),
                seq.offset(),
                CommitTime.of(headers).orElse(read.timestamp()));
        ClaimRequest row = new ClaimRequest(
                id,
                ownSource,
                key,
                released ? RecordReader.place(headers, HeaderName.PLACE) : seq,
                released ? RecordReader.turn(headers) : 0,
                OptionalLong.empty(),
                headers.kind().filter(Kind.BURY::equals).isPresent(),
                content(headers, read.value(), raw));
        return new DueRecord(
                new TopicPartition(read.topic(), read.partition()),
                read.offset(),
                recordKey,
                read.value() == null ? null : Bytes.of(read.value()),
                withOrigin(headers, raw),
                released ? DueRecord.Arrival.REDELIVERED : DueRecord.Arrival.DIRECT,
                row);
    }

    /** Adds the payload header, which routed records lack because their payload is always complete. */
    private static Headers withPayloadSaid(Headers headers, boolean hasValue) {
        return headers.text(HeaderName.PAYLOAD).isPresent()
                ? headers
                : headers.with(HeaderName.PAYLOAD, hasValue ? "inline" : "null");
    }

    /** Adds the location in the raw topic for a later dead letter, because a destination may have a shorter retention. */
    private Headers withOrigin(Headers headers, Raw raw) {
        return headers.text(HeaderName.ORIGIN_TOPIC).isPresent()
                ? headers
                : headers.toBuilder()
                        .put(HeaderName.ORIGIN_TOPIC, rawTopic)
                        .put(HeaderName.ORIGIN_PARTITION, raw.partition())
                        .put(HeaderName.ORIGIN_OFFSET, raw.offset())
                        .build();
    }

    private static EventContent content(Headers headers, byte @Nullable [] value, Raw raw) {
        String name = headers.text(HeaderName.CE_TYPE).orElse("");
        int version = RowName.event(name)
                .name()
                .map(event -> version(event, headers.smallNumber(HeaderName.CE_EVENTVERSION)))
                .orElse(1);
        return new EventContent(
                name,
                version,
                value == null ? null : Bytes.of(value),
                isCut(headers),
                headers.text(HeaderName.CONTENT_TYPE).orElse(JSON_TYPE),
                EventHeaders.json(headers),
                headers.origin(),
                raw,
                isReplay(headers));
    }

    private static boolean isReplay(Headers headers) {
        return headers.kind().filter(Kind.REPLAY::equals).isPresent();
    }

    /** A replay lacks the secrets that were redacted in its dead letter. */
    private static boolean isCut(Headers headers) {
        return headers.text(HeaderName.PAYLOAD).filter(OMITTED::equals).isPresent()
                || (isReplay(headers) && headers.entries().stream().anyMatch(entry -> entry.value() == null));
    }

    private static int version(RowName event, OptionalInt stated) {
        return event.version(stated).orElse(1);
    }

    private static OptionalInt statedVersion(ConsumerRecord<byte[], byte[]> record) {
        String stated = RecordReader.text(record, HeaderName.CE_EVENTVERSION);
        try {
            return stated == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(stated));
        } catch (NumberFormatException notANumber) {
            return OptionalInt.empty();
        }
    }
}
