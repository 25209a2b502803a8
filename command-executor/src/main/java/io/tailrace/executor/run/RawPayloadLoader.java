package io.tailrace.executor.run;

import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.claim.EventContent.RawMetadata;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads an event's payload from the raw topic when a redelivered record omits it. This is rare, so each call opens its
 * own consumer. Thread-safe.
 */
public record RawPayloadLoader(KafkaConfig kafka, String topic) {

    private static final Logger LOG = LoggerFactory.getLogger(RawPayloadLoader.class);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    /** Kept short, because the row stays locked during the read. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(3);

    /**
     * Returns the claim with its payload. Empty if the record omits the payload and the raw topic no longer has it.
     *
     * @throws KafkaException if Kafka does not respond in time
     */
    Optional<Claim> load(Claim claim) {
        EventContent event = claim.request().event();
        if (event == null || !event.payloadOmitted()) {
            return Optional.of(claim);
        }
        RawMetadata raw = event.raw();
        TopicPartition partition = new TopicPartition(topic, raw.partition());
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        settings.remove(ConsumerConfig.GROUP_ID_CONFIG);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1);
        settings.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, Math.toIntExact(READ_TIMEOUT.toMillis()));
        settings.put(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, Math.toIntExact(READ_TIMEOUT.toMillis() / 2));
        try (KafkaConsumer<byte[], byte[]> consumer = KafkaClients.consumer(settings)) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
            consumer.seek(partition, raw.offset());
            long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
            while (raw.offset() < end && System.nanoTime() - deadline < 0) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL_TIMEOUT)) {
                    return extractPayload(record, raw, claim);
                }
            }
            if (raw.offset() < end) {
                throw new KafkaException("timed out reading an event's payload from " + partition + "@" + raw.offset());
            }
        } catch (OffsetOutOfRangeException e) {
            LOG.debug("Kafka no longer retains an event's payload at {}@{}", partition, raw.offset(), e);
        }
        return Optional.empty();
    }

    /** Checks the event id, because a recreated topic has a different record at the same offset. */
    private static Optional<Claim> extractPayload(ConsumerRecord<byte[], byte[]> record, RawMetadata raw, Claim claim) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        boolean sameEvent = record.offset() == raw.offset()
                && headers.text(HeaderName.CE_ID)
                        .filter(claim.id().toString()::equals)
                        .isPresent();
        boolean isOmitted = headers.has(PayloadForm.OMITTED);
        return sameEvent && !isOmitted
                ? Optional.of(claim.withPayload(
                        record.value() == null ? null : Bytes.of(record.value()), CustomHeaders.toJson(headers)))
                : Optional.empty();
    }
}
