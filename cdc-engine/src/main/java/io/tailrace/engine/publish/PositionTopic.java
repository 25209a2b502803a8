package io.tailrace.engine.publish;

import io.tailrace.broker.CompactedTopicReader;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.source.WalPosition;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Stores a slot's WAL position in the compacted topic {@code <ns>.positions}. The key is the slot name and the value is
 * {@link WalPosition#toJson()}.
 */
record PositionTopic(KafkaConfig kafka, String topic, String slot) {

    /** Exceeds the producers' transaction timeout, because another slot's engine may have died with an open transaction. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(90);

    /**
     * Reads the last committed position. Call it after {@code initTransactions()}; until then the previous lease holder
     * may still commit.
     *
     * @throws StartRefused if the position cannot be parsed
     */
    Optional<WalPosition> readLast() {

        Optional<CompactedTopicReader.LatestRecord> live =
                new CompactedTopicReader(kafka, topic).read(Bytes.utf8(slot), READ_TIMEOUT);
        if (live.isEmpty()) {
            return Optional.empty();
        }
        String text = live.get().value().utf8();
        try {
            return Optional.of(
                    WalPosition.parse(text).withDefaultTimes(live.get().timestampMs()));
        } catch (IllegalArgumentException e) {
            StartRefused refused = new StartRefused("The position of slot %s at offset %d of %s cannot be read: %s"
                    .formatted(slot, live.get().offset(), topic, text));
            refused.initCause(e);
            throw refused;
        }
    }

    ProducerRecord<byte[], byte[]> toRecord(WalPosition position) {
        return new ProducerRecord<>(
                topic,
                0,
                slot.getBytes(StandardCharsets.UTF_8),
                position.toJson().getBytes(StandardCharsets.UTF_8));
    }
}
