package io.tailrace.engine.publish;

import io.tailrace.broker.CompactedTopicReader;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.source.WalPosition;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Stores a slot's WAL position in the compacted topic {@code <ns>.positions}. The key is the slot name and the value is
 * {@link WalPosition#toJson()}. A header holds the partition count, because the engine may be unable to read the
 * count that the router stores.
 */
record PositionTopic(KafkaConfig kafka, String topic, String slot, int partitions) {

    private static final String PARTITIONS_HEADER = "partitions";

    /** Exceeds the producers' transaction timeout, because another slot's engine may have died with an open transaction. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(90);

    /**
     * Reads the last committed position. Call it after {@code initTransactions()}; until then the previous lease holder
     * may still commit.
     *
     * @throws StartRefused if the position cannot be parsed, or the partition count was raised for the same raw topics
     */
    Optional<WalPosition> readLast(EngineTopics.TopicIds ids) {
        Optional<CompactedTopicReader.LatestRecord> live =
                new CompactedTopicReader(kafka, topic).read(Bytes.utf8(slot), READ_TIMEOUT);
        if (live.isEmpty()) {
            return Optional.empty();
        }
        String text = live.get().value().utf8();
        try {
            WalPosition position =
                    WalPosition.parse(text).withDefaultTimes(live.get().timestampMs());
            if (position.resourceIds().rawEvents().equals(ids.rawEvents())
                    && position.resourceIds().rawCommands().equals(ids.rawCommands())) {
                refuseRaisedCount(live.get().headers());
            }
            return Optional.of(position);
        } catch (IllegalArgumentException e) {
            StartRefused refused = new StartRefused("The position of slot %s at offset %d of %s cannot be read: %s"
                    .formatted(slot, live.get().offset(), topic, text));
            refused.initCause(e);
            throw refused;
        }
    }

    private void refuseRaisedCount(Headers headers) {
        for (Headers.Entry header : headers.entries()) {
            Bytes stored = header.value();
            if (header.key().equals(PARTITIONS_HEADER)
                    && stored != null
                    && Integer.parseInt(stored.utf8()) < partitions) {
                throw new StartRefused(("topics.partitions is %1$s, but the engine has mapped keys to %2$s partitions."
                                + " Another count breaks the order of keys. Set topics.partitions to %2$s")
                        .formatted(partitions, stored.utf8()));
            }
        }
    }

    ProducerRecord<byte[], byte[]> toRecord(WalPosition position) {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(
                topic,
                0,
                slot.getBytes(StandardCharsets.UTF_8),
                position.toJson().getBytes(StandardCharsets.UTF_8));
        record.headers().add(PARTITIONS_HEADER, Integer.toString(partitions).getBytes(StandardCharsets.UTF_8));
        return record;
    }
}
