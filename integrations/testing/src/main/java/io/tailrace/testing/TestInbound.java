package io.tailrace.testing;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.inbound.ReceivedRow;
import io.tailrace.executor.inbound.SingleRecordReceiver;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.record.TimestampType;

/** Gives a test's records the positions that Kafka would give them, and stores them. Not thread-safe. */
final class TestInbound {

    private final Connection connection;
    private final TailraceConfig config;
    private final Rows rows;
    private final Set<UUID> received = new HashSet<>();

    /** Keeps the positions apart from those of other tests that have committed to the same database. */
    private final String topicId = UUID.randomUUID().toString();

    private long nextOffset;

    TestInbound(Connection connection, TailraceConfig config, Rows rows) {
        this.connection = connection;
        this.config = config;
        this.rows = rows;
    }

    /** @throws AssertionError if the record is unreadable */
    List<PublishedEvent> receive(ProducerRecord<byte[], byte[]> sent, Instant now) throws SQLException {
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(
                sent.topic(),
                Objects.requireNonNullElse(sent.partition(), 0),
                nextOffset++,
                Objects.requireNonNullElse(sent.timestamp(), now.toEpochMilli()),
                TimestampType.CREATE_TIME,
                ConsumerRecord.NULL_SIZE,
                ConsumerRecord.NULL_SIZE,
                sent.key(),
                sent.value(),
                sent.headers(),
                Optional.empty());
        List<ReceivedRow> stored = SingleRecordReceiver.store(
                connection, config.eachSource().getFirst(), config.router().routes(), record, topicId);
        List<UUID> ids = stored.stream().map(ReceivedRow::id).toList();
        received.addAll(ids);
        for (ReceivedRow row : stored) {
            if (row.isUnreadable()) {
                throw new AssertionError("the record of %s is unreadable, and would become a dead letter: %s"
                        .formatted(sent.topic(), row.mark().cause().orElseThrow()));
            }
        }
        return rows.events(connection).stream()
                .filter(event -> ids.contains(event.id()))
                .toList();
    }

    List<PublishedEvent> withoutReceived(List<PublishedEvent> events) {
        return events.stream().filter(event -> !received.contains(event.id())).toList();
    }

    void reset() {
        received.clear();
    }
}
