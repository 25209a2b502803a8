package io.tailrace.executor.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.EncodedHeaders;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.PartitionHistory.EarlierCount;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class EventDecoderTest {

    private static final Topics TOPICS = new Topics(new Namespace("shop"));

    private static final String ROUTED = TOPICS.subscriptionStream();

    private static final String REDELIVERY = TOPICS.redelivery("billing");

    private final EventDecoder decoder = new EventDecoder(
            new SubscriptionConfig("billing", List.of("sales.order.*", "sales.refund.v2")),
            TOPICS,
            "shop/db",
            new PartitionHistory(12, Optional.empty(), List.of(new EarlierCount("shop/db", 2, 1))),
            _ -> false);

    @Test
    void findsTheRawPartitionByTheCountOfTheEventsEpoch() {
        Headers event =
                headers(UUID.randomUUID(), "sales.order.placed").build().with(HeaderName.CE_PARTITIONKEY, "order-1");
        int present = KeyPartitions.partitionFor(Bytes.utf8("order-1").array(), 12);

        assertThat(Stream.of("2:17", "3:17"))
                .map(seq ->
                        decode(ROUTED, event.with(HeaderName.SEQ, seq), "{}").orElseThrow())
                .map(due -> due.headers().intValue(HeaderName.ORIGIN_PARTITION).orElseThrow())
                .doesNotHaveDuplicates()
                .containsExactly(0, present);
    }

    @Test
    void decodesPlaceAndContentFromHeaders() {
        UUID id = UUID.randomUUID();
        DueRecord direct =
                decode(ROUTED, headers(id, "sales.order.placed").build(), "{}").orElseThrow();
        assertThat(direct.row().place()).isEqualTo(new Place(3, 17));
        assertThat(direct.row().revision()).isZero();
        assertThat(direct.isFromLane()).isFalse();
        assertThat(direct.headers().text(HeaderName.PAYLOAD)).contains("inline");
        assertThat(direct.headers().text(HeaderName.ORIGIN_OFFSET)).contains("17");
        EventContent event = Objects.requireNonNull(direct.row().event());
        assertThat(event.payload()).isEqualTo(Bytes.utf8("{}"));
        assertThat(event.origin().tenantId()).isEqualTo("acme");
        assertThat(event.headersJson()).isEqualTo("{\"channel\":\"web\"}");
        assertThat(event.raw().committedMillis()).isEqualTo(1_767_225_600_000L);
        assertThat(event.payloadOmitted()).isFalse();

        Headers redelivered = headers(id, "sales.order.placed")
                .put(HeaderName.KIND, RecordKind.REPLAY.text())
                .put(HeaderName.TURN, 4)
                .put(HeaderName.PLACE, "3:17")
                .put(HeaderName.PAYLOAD, "omitted")
                .build();
        DueRecord replayed = decode(REDELIVERY, redelivered, null).orElseThrow();
        assertThat(replayed.isFromLane()).isTrue();
        assertThat(replayed.row().revision()).isEqualTo(4);
        EventContent again = Objects.requireNonNull(replayed.row().event());
        assertThat(again.replay()).isTrue();
        assertThat(again.payloadOmitted()).isTrue();
        assertThat(decode(REDELIVERY, redelivered.without(HeaderName.TURN), null))
                .isEmpty();
        assertThat(decode(ROUTED, redelivered.without(HeaderName.SEQ), null)).isEmpty();
        assertThat(decode(ROUTED, redelivered.with(HeaderName.CE_PARTITIONKEY, "k\0"), null))
                .as("key with a NUL character")
                .isEmpty();
    }

    @Test
    void acceptsRedeliveriesOfItsOwnSource() {
        Headers own = headers(UUID.randomUUID(), "sales.refund").build();

        assertThat(accepts(REDELIVERY, own)).isTrue();
        assertThat(accepts(REDELIVERY, own.with(HeaderName.CE_SOURCE, "shop/other")))
                .isFalse();
    }

    @Test
    void aRawRecordAndAnAddressedOneGiveTheSameHeaders() {
        Headers event = headers(UUID.randomUUID(), "sales.order.placed").build();
        Headers raw = event.toBuilder()
                .put(HeaderName.SEQ, 3)
                .put(HeaderName.KIND, RecordKind.EVENT.text())
                .put(HeaderName.XID, 77)
                .build();
        Headers addressed = event.with(HeaderName.SEQ, "3:42").with(HeaderName.ADDRESSES, "billing,crm");

        assertThat(decode(TOPICS.rawEvents(), raw, "{}").orElseThrow().headers().entries())
                .containsExactlyInAnyOrderElementsOf(
                        decode(ROUTED, addressed, "{}").orElseThrow().headers().entries());
    }

    @Test
    void anEncodedRecordOfADestinationLeavesItsPayloadToTheWorker() {
        Headers plain = headers(UUID.randomUUID(), "sales.order.placed")
                .put(HeaderName.CONTENT_TYPE, "application/json")
                .build();
        Headers encoded = EncodedHeaders.of(plain, "application/avro", "label");

        EventContent event = Objects.requireNonNull(decode("shop.events.sales", encoded, "binary")
                .orElseThrow()
                .row()
                .event());

        assertThat(event.payload()).isNull();
        assertThat(event.payloadOmitted()).isTrue();
        assertThat(event.contentType()).isEqualTo("application/json");
    }

    @Property
    void decodingNeverThrows(@ForAll Map<HeaderName, String> headers, @ForAll boolean redelivered) {
        Headers.Builder builder = Headers.builder();
        headers.forEach(builder::put);
        String topic = redelivered ? REDELIVERY : ROUTED;
        accepts(topic, builder.build());
        decode(topic, builder.build(), null);
    }

    private static Headers.Builder headers(UUID id, String name) {
        return Headers.builder()
                .put(HeaderName.CE_ID, id.toString())
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_SOURCE, "shop/db")
                .put(HeaderName.CE_TIME, "2026-01-01T00:00:00Z")
                .put(HeaderName.CE_TENANTID, "acme")
                .put(HeaderName.CE_PARTITIONKEY, "k")
                .put(HeaderName.SEQ, "3:17")
                .add("channel", Bytes.utf8("web"));
    }

    private boolean accepts(String topic, Headers headers) {
        return decoder.accepts(record(topic, headers, null));
    }

    private Optional<DueRecord> decode(String topic, Headers headers, @Nullable String value) {
        try {
            return Optional.of(decoder.decode(record(topic, headers, value)));
        } catch (DueRecordDecoder.MalformedRecordException _) {
            return Optional.empty();
        }
    }

    private static ConsumerRecord<byte[], byte[]> record(String topic, Headers headers, @Nullable String value) {
        return new ConsumerRecord<>(
                topic,
                1,
                42,
                0,
                TimestampType.CREATE_TIME,
                0,
                0,
                null,
                value == null ? null : Bytes.utf8(value).array(),
                KafkaHeaders.toKafka(headers),
                Optional.empty());
    }
}
