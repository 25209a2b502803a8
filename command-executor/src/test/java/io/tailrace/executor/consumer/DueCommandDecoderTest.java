package io.tailrace.executor.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.kafka.client.KafkaHeaders;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;

class DueCommandDecoderTest {

    private static final Topics TOPICS = new Topics(new Namespace("shop"));

    private final DueCommandDecoder decoder = new DueCommandDecoder(TOPICS, "shop/db", 0);

    @Test
    void placeComesFromOffsetOrFromRedeliveryHeader() {
        UUID id = UUID.randomUUID();
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, id.toString())
                .put(HeaderName.CE_SOURCE, "shop/db")
                .put(HeaderName.CE_PARTITIONKEY, "")
                .put(HeaderName.SEQ, "3:17")
                .put(HeaderName.PLACE, "2:5")
                .put(HeaderName.TURN, 4)
                .put(HeaderName.XID, 4294967295L)
                .build();
        DueRecord direct = decode(TOPICS.commands(), headers).orElseThrow();
        assertThat(direct.row().place()).isEqualTo(new Place(3, 42));
        assertThat(direct.row().orderingKey()).isEmpty(); // an empty key is a key
        assertThat(direct.row().revision()).isEqualTo(4);
        assertThat(direct.row().xid()).hasValue(4294967295L);
        assertThat(direct.isFromLane()).isFalse();
        DueRecord redelivered =
                decode(TOPICS.redelivery(Topics.COMMANDS), headers).orElseThrow();
        assertThat(redelivered.row().place()).isEqualTo(new Place(2, 5));
        assertThat(redelivered.isFromLane()).isTrue();
        assertThat(decode(TOPICS.redelivery(Topics.COMMANDS), headers.without(HeaderName.TURN)))
                .isEmpty();
        assertThat(decode(TOPICS.commands(), headers.without(HeaderName.TURN))
                        .orElseThrow()
                        .row()
                        .revision())
                .isZero();
    }

    @Test
    void rejectsKeyWithNulCharacter() {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, UUID.randomUUID().toString())
                .put(HeaderName.CE_SOURCE, "shop/db")
                .put(HeaderName.CE_PARTITIONKEY, "k\0")
                .put(HeaderName.SEQ, "3:17")
                .build();
        assertThat(decode(TOPICS.commands(), headers)).isEmpty();
        assertThat(decode(TOPICS.commands(), headers.with(HeaderName.CE_PARTITIONKEY, "k")))
                .isPresent();
    }

    @Property
    void decodingNeverThrows(@ForAll Map<HeaderName, String> headers, @ForAll boolean redelivered) {
        Headers.Builder builder = Headers.builder();
        headers.forEach(builder::put);
        decode(redelivered ? TOPICS.redelivery(Topics.COMMANDS) : TOPICS.commands(), builder.build());
    }

    private Optional<DueRecord> decode(String topic, Headers headers) {
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(
                topic,
                1,
                42,
                0,
                TimestampType.CREATE_TIME,
                0,
                0,
                null,
                null,
                KafkaHeaders.toKafka(headers),
                Optional.empty());
        try {
            return Optional.of(decoder.decode(record));
        } catch (DueRecordDecoder.MalformedRecordException _) {
            return Optional.empty();
        }
    }
}
