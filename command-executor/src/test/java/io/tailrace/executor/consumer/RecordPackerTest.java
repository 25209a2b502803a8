package io.tailrace.executor.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.executor.queue.QueuedRecord;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.PartitionHistory;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecordPackerTest {

    private static final Topics TOPICS = new Topics(new Namespace("shop"));

    @Property(tries = 200)
    void unpacksEventAsItWasDecoded(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        EventDecoder decoder = new EventDecoder(
                new SubscriptionConfig("billing", List.of("sales.*")),
                TOPICS,
                "shop/db",
                PartitionHistory.of(12),
                _ -> true);
        ConsumerRecord<byte[], byte[]> record =
                record("shop.events.sales", random, random.nextBoolean() ? null : text(random));
        DueRecord due = decoder.decode(record);

        QueuedRecord packed = new RecordPacker(decoder, headers(random)).pack(due.partition(), record, due);

        assertThat(packed.unpack()).isEqualTo(due);
        assertThat(packed.flow()).isEqualTo(due.flow());
        assertThat(packed.queueKey()).isEqualTo(due.queueKey());
    }

    @Test
    void commandLosesItsPayloadAndKeepsItsPlace() throws Exception {
        Random random = new Random(1);
        DueCommandDecoder decoder = new DueCommandDecoder(TOPICS, "shop/db", 0);
        ConsumerRecord<byte[], byte[]> record = record(TOPICS.commands(), random, "x".repeat(10_000));
        DueRecord due = decoder.decode(record);

        QueuedRecord packed = new RecordPacker(decoder, headers(random)).pack(due.partition(), record, due);
        decoder.setGeneration(1);

        assertThat(packed.heapBytes()).isLessThan(1_500);
        assertThat(packed.unpack().row()).isEqualTo(due.row());
        assertThat(packed.unpack().headers()).isEqualTo(due.headers().with(PayloadForm.OMITTED));
    }

    private static ConsumerRecord<byte[], byte[]> record(String topic, Random random, @Nullable String payload) {
        return new ConsumerRecord<>(
                topic,
                1,
                random.nextInt(1000),
                random.nextInt(1000),
                TimestampType.CREATE_TIME,
                0,
                0,
                Bytes.utf8(text(random)).array(),
                payload == null ? null : Bytes.utf8(payload).array(),
                KafkaHeaders.toKafka(headers(random)),
                Optional.empty());
    }

    private static Headers headers(Random random) {
        Headers.Builder headers = Headers.builder()
                .put(HeaderName.CE_ID, new UUID(0, random.nextLong()).toString())
                .put(HeaderName.CE_SOURCE, "shop/db")
                .put(HeaderName.CE_TYPE, "sales.placed")
                .put(HeaderName.SEQ, "1:" + random.nextInt(200));
        List<String> names = List.of(HeaderName.CE_TENANTID.key(), HeaderName.CE_PARTITIONKEY.key(), "größe", "");
        for (int i = random.nextInt(6); i > 0; i--) {
            headers.add(
                    names.get(random.nextInt(names.size())), random.nextInt(5) == 0 ? null : Bytes.utf8(text(random)));
        }
        return headers.build();
    }

    /** Often empty, or the start of another. */
    private static String text(Random random) {
        return "ä".repeat(random.nextInt(3)) + "ö".repeat(random.nextInt(2));
    }
}
