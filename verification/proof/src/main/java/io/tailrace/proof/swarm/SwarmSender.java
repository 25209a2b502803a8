package io.tailrace.proof.swarm;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.SwarmMain;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Publishes CloudEvents as another service would, for the swarm's executors to receive. Not thread-safe. */
final class SwarmSender implements AutoCloseable {

    static final String KEY_PREFIX = "received/";

    private final KafkaProducer<byte[], byte[]> producer;
    private long sent;

    /** Creates the topic. */
    SwarmSender(Testbed testbed) {
        TopicCatalog catalog = new TopicCatalog(testbed.config.topicNames(), testbed.config.topics());
        testbed.createTopics(List.of(catalog.destination(SwarmMain.SENDER_TOPIC)));
        this.producer = KafkaClients.producer(ClientSettings.producer(testbed.config.kafka()));
    }

    void send(UUID id, String name, String key, @Nullable String tenant, String payload) {
        var record = new ProducerRecord<>(SwarmMain.SENDER_TOPIC, utf8(key), utf8(payload));
        record.headers()
                .add(HeaderName.CE_SPECVERSION.key(), utf8("1.0"))
                .add(HeaderName.CE_ID.key(), utf8(id.toString()))
                .add(HeaderName.CE_SOURCE.key(), utf8("/sender"))
                .add(HeaderName.CE_TYPE.key(), utf8(name))
                .add(HeaderName.CONTENT_TYPE.key(), utf8("application/json"));
        if (tenant != null) {
            record.headers().add(HeaderName.CE_TENANTID.key(), utf8(tenant));
        }
        AdminCalls.await(producer.send(record));
        sent++;
    }

    long sent() {
        return sent;
    }

    /** The producer uses no transactions, so each offset is one event. */
    boolean isAllReceived(Connection connection) throws SQLException {
        return SqlRunner.list(
                        connection, "SELECT sum(next_offset) FROM tailrace.inbound_position", row -> row.getLong(1))
                .contains(sent);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
    }
}
