package io.tailrace.executor.inbound;

import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.RegistryUnavailableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Stores one record as the {@link Receiver} would, for an application's tests. It asks neither Kafka nor a registry. */
public final class SingleRecordReceiver {

    private SingleRecordReceiver() {}

    /**
     * Inserts the record's row in the caller's transaction. The value of an encoded record must be the JSON that it
     * decodes to, and its header {@code tailrace-schema} stands for the decoded type.
     *
     * @param config restricted to one source
     * @return the inserted row; empty if the record is dropped, for example as a repeat
     * @throws IllegalArgumentException if no inbound has the record's topic
     */
    public static List<ReceivedRow> store(
            Connection connection,
            TailraceConfig config,
            RoutesConfig routes,
            ConsumerRecord<byte[], byte[]> record,
            String topicId)
            throws SQLException {
        InboundDecoder decoder = new InboundDecoder(
                inboundOf(record.topic(), config),
                config,
                () -> routes,
                (value, label, _) -> JsonSlice.parse(value) == null
                        ? Decoded.unreadable("a test asks no registry, so give the value as JSON")
                        : Decoded.of(value, label));
        BatchWriter writer = new BatchWriter(
                connection, new InboundTable(connection, config.source().tables()), config);
        try {
            Set<UUID> answers = writer.answersAmong(List.of(record), decoder, topicId);
            return writer.store(List.of(decoder.decode(record, topicId, answers)))
                    .rows();
        } catch (RegistryUnavailableException e) {
            throw new IllegalStateException("the decoder waits for a registry, although it was given none", e);
        }
    }

    private static InboundConfig inboundOf(String topic, TailraceConfig config) {
        List<InboundConfig> all = InboundConfig.of(config);
        return all.stream()
                .filter(inbound -> inbound.topics().contains(topic))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException(
                        "no inbound reads the topic %s; give the test a configuration that has it under inbound. Its topics are %s"
                                .formatted(
                                        topic,
                                        all.stream()
                                                .flatMap(inbound -> inbound.topics().stream())
                                                .toList())));
    }
}
