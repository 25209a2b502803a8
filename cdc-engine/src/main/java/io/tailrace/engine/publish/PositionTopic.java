package io.tailrace.engine.publish;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.read.CompactedTopicReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;

/**
 * Stores a slot's WAL position in the compacted topic {@code <ns>.positions}. The key is the slot name and the value is
 * {@link WalPosition#toJson()}. A header holds the partition count, because the engine may be unable to read the
 * count that the router stores. Another names the {@link ExternalProducer} that wrote the position, if any.
 */
record PositionTopic(KafkaConfig kafka, String topic, String slot, int partitions) {

    private static final String PARTITIONS_HEADER = "partitions";

    private static final String WRITER_HEADER = "writer";

    /** Exceeds the producers' transaction timeout, because another slot's engine may have died with an open transaction. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(90);

    /**
     * Reads the last committed position. Call it after {@code initTransactions()}; until then the previous lease holder
     * may still commit.
     *
     * @throws StartRefused if the position cannot be parsed, is blocked, or was written with another partition count
     */
    Optional<StoredPosition> readLast(EngineTopics.TopicIds ids) {
        return readLast(ids, false);
    }

    /** @param mayBeTooLow whether this count may be a guess, as for a principal that cannot read the stored one */
    Optional<StoredPosition> readLast(EngineTopics.TopicIds ids, boolean mayBeTooLow) {
        Optional<StoredPosition> last = read();
        last.ifPresent(stored -> requireUsable(stored, ids, mayBeTooLow));
        return last;
    }

    /** Like {@link #readLast}, but accepts any partition count. */
    Optional<StoredPosition> read() {
        Optional<CompactedTopicReader.LatestRecord> live =
                new CompactedTopicReader(kafka, topic).read(Bytes.utf8(slot), READ_TIMEOUT);
        if (live.isEmpty()) {
            return Optional.empty();
        }
        String text = live.get().value().utf8();
        try {
            WalPosition position =
                    WalPosition.parse(text).withDefaultTimes(live.get().timestampMs());
            return Optional.of(new StoredPosition(
                    position,
                    header(live.get().headers(), WRITER_HEADER).orElse(""),
                    header(live.get().headers(), PARTITIONS_HEADER).map(Integer::valueOf),
                    live.get().timestampMs()));
        } catch (IllegalArgumentException e) {
            StartRefused refused = new StartRefused("The position of slot %s at offset %d of %s cannot be read: %s"
                    .formatted(slot, live.get().offset(), topic, text));
            refused.initCause(e);
            throw refused;
        }
    }

    /** Ends the open transaction of the external producer that wrote a position, and prevents further ones. */
    void fence(String writer) {
        callForWriter(writer, admin -> admin.fenceProducers(List.of(writer)).all());
    }

    /** @throws StartRefused if this principal has no right to the writer's transactional id */
    void requireAccess(String writer) {
        try {
            callForWriter(
                    writer, admin -> admin.describeTransactions(List.of(writer)).all());
        } catch (TransactionalIdNotFoundException expired) {
            // The broker checks the right first.
        }
    }

    private void callForWriter(String writer, Function<Admin, Future<?>> call) {
        try (Admin admin = KafkaClients.admin(kafka)) {
            AdminCalls.await(call.apply(admin));
        } catch (TransactionalIdAuthorizationException e) {
            StartRefused refused =
                    new StartRefused("Kafka Connect last captured slot %s, and its producer must be fenced first. %s"
                            .formatted(
                                    slot,
                                    KafkaErrors.grantAdvice(
                                            kafka.bootstrapServers(), "Write", "--transactional-id " + writer)));
            refused.initCause(e);
            throw refused;
        }
    }

    private void requireUsable(StoredPosition stored, EngineTopics.TopicIds ids, boolean mayBeTooLow) {
        if (stored.isBlocked()) {
            throw new StartRefused(("Slot %s must not be captured to this cluster, because 'tailrace topics grow' or"
                            + " 'tailrace topics move' has blocked its position. Repeat that verb if it was interrupted."
                            + " After a move, use the new cluster")
                    .formatted(slot));
        }
        WalPosition position = stored.position();
        int mapped = stored.partitions().orElse(partitions);
        boolean hasSameTopics = position.resourceIds().rawEvents().equals(ids.rawEvents())
                && position.resourceIds().rawCommands().equals(ids.rawCommands());
        // A first start may have stated too many partitions. In a later epoch, this engine has missed a growth.
        boolean mayLower = mayBeTooLow || position.epoch() == WalPosition.FIRST_EPOCH;
        if (hasSameTopics && (mapped < partitions || (mapped > partitions && !mayLower))) {
            throw new StartRefused(("topics.partitions is %1$s, but the engine has mapped keys to %2$s partitions."
                            + " Another count breaks the order of keys. Set topics.partitions to %2$s")
                    .formatted(partitions, mapped));
        }
    }

    PositionTopic withPartitions(int count) {
        return new PositionTopic(kafka, topic, slot, count);
    }

    private static Optional<String> header(Headers headers, String name) {
        return headers.entries().stream()
                .filter(header -> header.key().equals(name))
                .flatMap(header -> Stream.ofNullable(header.value()))
                .map(Bytes::utf8)
                .findFirst();
    }

    /** @param writer see {@link StoredPosition} */
    ProducerRecord<byte[], byte[]> toRecord(WalPosition position, String writer) {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(
                topic,
                0,
                slot.getBytes(StandardCharsets.UTF_8),
                position.toJson().getBytes(StandardCharsets.UTF_8));
        record.headers().add(PARTITIONS_HEADER, Integer.toString(partitions).getBytes(StandardCharsets.UTF_8));
        if (!writer.isEmpty()) {
            record.headers().add(WRITER_HEADER, writer.getBytes(StandardCharsets.UTF_8));
        }
        return record;
    }
}
