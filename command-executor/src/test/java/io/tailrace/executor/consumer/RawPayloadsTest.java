package io.tailrace.executor.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.EncodedHeaders;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.executor.consumer.RawPayloads.Encoded;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

@RealParts
class RawPayloadsTest {

    private static final int RECORDS = 5_000;
    private static final int TOO_LARGE = 4_321;
    private static final String JSON = "application/json; charset=utf-8";

    @Test
    void findsPayloadsInAnyOrderAndMarksTheOthersAsOmitted(Stack stack) {
        String topic = stack.createTopic("raw", 2);
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        write(kafka, topic);
        AtomicInteger passed = new AtomicInteger();
        try (RawPayloads payloads = new RawPayloads(kafka, topic, raw -> passed.incrementAndGet() > 0)) {
            assertFound(payloads, List.of(encoded(0, 0), encoded(1, 0)));
            passed.set(0);
            for (int from = 1; from < 1_000; from += 10) {
                assertFound(
                        payloads,
                        IntStream.range(from, from + 10)
                                .mapToObj(offset -> encoded(0, offset))
                                .toList());
            }
            assertThat(passed).as("records read ahead, once each").hasValueLessThan(2_000);

            // Long gaps, a step back, and an event that is on two destinations.
            assertFound(payloads, List.of(encoded(1, 4_999), encoded(0, 4_000), encoded(1, 2_500), encoded(1, 2_500)));
            assertFound(payloads, List.of(encoded(0, 3), encoded(1, 0)));

            Encoded recreated = new Encoded(encoded(0, 7).record(), 0, 8);
            assertThat(payloads.restore(List.of(recreated, encoded(0, TOO_LARGE))))
                    .hasSize(2)
                    .allSatisfy(record -> {
                        assertThat(record.value()).isNull();
                        assertThat(originalHeaders(record).has(PayloadForm.OMITTED))
                                .isTrue();
                    });
        }
    }

    /** On a busy machine a search may run out of time. */
    private static void assertFound(RawPayloads payloads, List<Encoded> wanted) {
        List<ConsumerRecord<byte[], byte[]>> restored = await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .until(() -> payloads.restore(wanted), all -> all.stream().allMatch(each -> each.value() != null));
        assertThat(restored)
                .extracting(record -> Bytes.of(record.value()).utf8())
                .containsExactlyElementsOf(wanted.stream()
                        .map(each -> payload(each.rawPartition(), each.rawOffset()))
                        .toList());
        assertThat(restored).noneMatch(record -> originalHeaders(record).has(HeaderName.PAYLOAD));
    }

    private static Headers originalHeaders(ConsumerRecord<byte[], byte[]> record) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        assertThat(headers.text(HeaderName.CONTENT_TYPE)).contains(JSON);
        assertThat(headers.has(HeaderName.ENCODED)).isFalse();
        return headers;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failed send shows as a missing payload.
    private static void write(KafkaConfig kafka, String topic) {
        try (var producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (int offset = 0; offset < RECORDS; offset++) {
                for (int partition = 0; partition < 2; partition++) {
                    PayloadForm form = offset == TOO_LARGE ? PayloadForm.OMITTED : PayloadForm.INLINE;
                    producer.send(new ProducerRecord<>(
                            topic,
                            partition,
                            new byte[1],
                            Bytes.utf8(payload(partition, offset)).array(),
                            KafkaHeaders.toKafka(headers(partition, offset).with(form))));
                }
            }
        }
    }

    private static Encoded encoded(int partition, int offset) {
        var record = new ConsumerRecord<>("sales", 0, 0, new byte[1], new byte[5]);
        KafkaHeaders.toKafka(EncodedHeaders.of(headers(partition, offset), "application/avro"))
                .forEach(record.headers()::add);
        return new Encoded(record, partition, offset);
    }

    private static Headers headers(int partition, int offset) {
        return Headers.builder()
                .put(HeaderName.CE_ID, partition + "-" + offset)
                .put(HeaderName.CONTENT_TYPE, JSON)
                .build();
    }

    private static String payload(int partition, long offset) {
        return "{ \"at\": [%d, %d] }".formatted(partition, offset);
    }
}
