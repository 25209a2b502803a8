package io.tailrace.router;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Mark;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Writes test records to the router's input topics in the format of the engine and executors. Not thread-safe. */
final class RouterInputWriter implements AutoCloseable {

    private final KafkaProducer<byte[], byte[]> producer;
    private final Topics topics;

    /** Gives the commit times. */
    InstantSource databaseClock = InstantSource.system();

    String source = "shop/shop";

    RouterInputWriter(String bootstrapServers, String namespace) {
        this(bootstrapServers, namespace, Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, namespace + ".engine"));
        producer.initTransactions();
    }

    private RouterInputWriter(String bootstrapServers, String namespace, Map<String, Object> overrides) {
        this.topics = new Topics(new Namespace(namespace));
        Map<String, Object> settings = new HashMap<>(overrides);
        settings.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, 8 << 20);
        this.producer = KafkaClients.producer(settings);
    }

    /** Creates a writer that needs no transaction coordinator. */
    static RouterInputWriter nonTransactional(String bootstrapServers, String namespace) {
        return new RouterInputWriter(bootstrapServers, namespace, Map.of());
    }

    /** Runs the writes in one transaction. */
    void inTransaction(Runnable work) {
        producer.beginTransaction();
        work.run();
        producer.commitTransaction();
    }

    void event(String id, String name, @Nullable String key) {
        send(topics.rawEvents(), headers(id, name, key, RecordKind.EVENT).build(), key == null ? id : key, id);
    }

    void command(String id, @Nullable String key, Instant runAt) {
        command(id, key, runAt, id);
    }

    void command(String id, @Nullable String key, Instant runAt, String payload) {
        Headers headers = headers(id, "ship-order", key, RecordKind.COMMAND)
                .put(HeaderName.NOT_BEFORE, runAt.toEpochMilli())
                .build();
        send(topics.rawCommands(), headers, key == null ? id : key, payload);
    }

    /** Sends a command without an ordering key, which falls due by the router's clock, to the partition of a key. */
    void timer(String id, String partitionOf, Instant runAt, String payload) {
        Headers headers = headers(id, "ship-order", null, RecordKind.COMMAND)
                .put(HeaderName.NOT_BEFORE, runAt.toEpochMilli())
                .build();
        send(topics.rawCommands(), headers, partitionOf, payload);
    }

    /** Sends a mark of the database's present time to the partition of a key. */
    void mark(String partitionOf) {
        send(
                topics.rawCommands(),
                Mark.headers(source, 1, databaseClock.instant().toString()),
                partitionOf,
                "");
    }

    void event(String id, String name, String key, String payload) {
        send(topics.rawEvents(), headers(id, name, key, RecordKind.EVENT).build(), key, payload);
    }

    /** Sends an executor's DEAD reply for a command. */
    void replyDead(String id, String key, int revision, String place) {
        replyDead(Topics.COMMANDS, id, key, revision, place);
    }

    /** Sends an executor's DEAD reply for a row of the given channel. */
    void replyDead(String channel, String id, String key, int revision, String place) {
        Headers headers = headers(id, "ship-order", key, RecordKind.DEAD)
                .put(HeaderName.SEQ, place)
                .put(HeaderName.PLACE, place)
                .put(HeaderName.TURN, revision)
                .put(HeaderName.REASON, Reason.RETRIES_EXHAUSTED.text())
                .build();
        send(topics.retry(channel), headers, key, id);
    }

    /** Sends an executor's reply for a row that failed and is due again at once. */
    void replyFailed(String channel, String id, String place) {
        Headers headers = headers(id, "ship-order", id, RecordKind.FAILED)
                .put(HeaderName.SEQ, place)
                .put(HeaderName.PLACE, place)
                .put(HeaderName.TURN, 1)
                .put(HeaderName.WAIT, 1)
                .build();
        send(topics.retry(channel), headers, id, id);
    }

    /** Sends the control message that replays a dead command. */
    void replay(String id, String key, int revision, String place) {
        Headers headers = headers(id, "ship-order", key, RecordKind.CONTROL)
                .put(HeaderName.CONTROL, "requeue")
                .put(HeaderName.PLACE, place)
                .put(HeaderName.TURN, revision)
                .build();
        send(topics.rawCommands(), headers, key, id);
    }

    private Headers.Builder headers(String id, String name, @Nullable String key, RecordKind kind) {
        return Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, id)
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_SOURCE, source)
                .put(HeaderName.CE_TIME, databaseClock.instant().toString())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, key)
                .put(HeaderName.KIND, kind.text())
                .put(HeaderName.SEQ, "1")
                .put(HeaderName.PAYLOAD, "inline");
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failed send shows as a missing record.
    private void send(String topic, Headers headers, String key, String payload) {
        producer.send(new ProducerRecord<>(
                topic,
                null,
                null,
                Bytes.utf8(key).array(),
                Bytes.utf8("{\"id\":\"" + payload + "\"}").array(),
                KafkaHeaders.toKafka(headers)));
    }

    @Override
    public void close() {
        producer.close();
    }
}
