package io.tailrace.executor.run;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.EventContent.Raw;
import io.tailrace.executor.claim.EventHeaders;
import io.tailrace.executor.run.Handling.Missing;
import io.tailrace.executor.run.Handling.Whole;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
public final class RawEvents {

    private static final Logger LOG = LoggerFactory.getLogger(RawEvents.class);

    private static final Duration POLL = Duration.ofMillis(200);

    /** Kept short, because the row stays locked during the read. */
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private final KafkaConfig kafka;
    private final String topic;

    public RawEvents(KafkaConfig kafka, String topic) {
        this.kafka = kafka;
        this.topic = topic;
    }

    public Whole read(Claim claim) {
        Raw raw = Objects.requireNonNull(claim.request().event()).raw();
        TopicPartition partition = new TopicPartition(topic, raw.partition());
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        settings.remove(ConsumerConfig.GROUP_ID_CONFIG);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1);
        settings.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, Math.toIntExact(PATIENCE.toMillis()));
        settings.put(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, Math.toIntExact(PATIENCE.toMillis() / 2));
        try (KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(settings)) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
            consumer.seek(partition, raw.offset());
            long deadline = System.nanoTime() + PATIENCE.toNanos();
            while (raw.offset() < end && System.nanoTime() - deadline < 0) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                    return found(record, raw, claim);
                }
            }
            return raw.offset() < end ? new Whole(claim, Missing.OUT_OF_REACH) : new Whole(claim, Missing.GONE);
        } catch (OffsetOutOfRangeException cleaned) {
            LOG.debug("Raw event is no longer retained: {}@{}", partition, raw.offset(), cleaned);
            return new Whole(claim, Missing.GONE);
        } catch (KafkaException outOfReach) {
            LOG.debug("Failed to read raw event: {}@{}", partition, raw.offset(), outOfReach);
            return new Whole(claim, Missing.OUT_OF_REACH);
        }
    }

    /** Checks the event id, because a recreated topic has a different record at the same offset. */
    private static Whole found(ConsumerRecord<byte[], byte[]> record, Raw raw, Claim claim) {
        Headers headers = KafkaHeaders.from(record.headers());
        boolean isIt = record.offset() == raw.offset()
                && headers.text(HeaderName.CE_ID)
                        .filter(claim.id().toString()::equals)
                        .isPresent();
        boolean isOmitted =
                headers.text(HeaderName.PAYLOAD).filter("omitted"::equals).isPresent();
        return isIt && !isOmitted
                ? Whole.of(claim.with(
                        record.value() == null ? null : Bytes.of(record.value()), EventHeaders.json(headers)))
                : new Whole(claim, Missing.GONE);
    }
}
