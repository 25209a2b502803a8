package io.tailrace.benchmarks.contender;

import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.DebeziumEngine.RecordCommitter;
import io.debezium.engine.Header;
import io.debezium.engine.format.JsonByteArray;
import io.debezium.engine.format.KeyValueHeaderChangeEventFormat;
import io.tailrace.localservers.harness.BackgroundThreads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.header.internals.RecordHeaders;

/**
 * Runs Debezium with EventRouter, as Debezium Server does with its Kafka sink. Writes JSON without schemas, and waits
 * for the producer after each batch.
 */
final class EventRouterPipeline implements ContenderPipeline {

    private final BackgroundThreads threads = new BackgroundThreads();
    private final AtomicLong done = new AtomicLong();
    private final KafkaProducer<byte[], byte[]> producer;
    private final DebeziumEngine<ChangeEvent<byte[], byte[]>> debezium;
    private final String name;

    EventRouterPipeline(ServerAddresses servers, BenchmarkDatabase database, Map<String, String> overrides) {
        this.producer = servers.producer();
        this.debezium = DebeziumEngine.create(KeyValueHeaderChangeEventFormat.of(
                        JsonByteArray.class, JsonByteArray.class, JsonByteArray.class))
                .using(settings(servers, database, overrides))
                .using((_, message, error) ->
                        threads.fail(new IllegalStateException("Debezium stopped: " + message, error)))
                .notifying(this::handle)
                .build();
        this.name = "peer-" + database.name();
    }

    @Override
    public void start() {
        threads.start(name, debezium::run);
    }

    @Override
    public long delivered() {
        threads.requireHealthy();
        return done.get();
    }

    @Override
    public void close() throws IOException {
        try (producer;
                threads) {
            debezium.close();
        }
    }

    private void handle(
            List<ChangeEvent<byte[], byte[]>> changes, RecordCommitter<ChangeEvent<byte[], byte[]>> committer)
            throws InterruptedException {
        List<Future<RecordMetadata>> sent = new ArrayList<>(changes.size());
        for (ChangeEvent<byte[], byte[]> change : changes) {
            RecordHeaders headers = new RecordHeaders();
            for (Header<byte[]> header : change.<byte[]>headers()) {
                headers.add(header.getKey(), header.getValue());
            }
            sent.add(producer.send(
                    new ProducerRecord<>(change.destination(), null, null, change.key(), change.value(), headers)));
        }
        for (int i = 0; i < sent.size(); i++) {
            try {
                sent.get(i).get();
            } catch (ExecutionException e) {
                throw new IllegalStateException(
                        "Kafka did not acknowledge a row, so the benchmark run is invalid", e.getCause());
            }
            committer.markProcessed(changes.get(i));
        }
        committer.markBatchFinished();
        done.addAndGet(changes.size());
    }

    private static Properties settings(
            ServerAddresses servers, BenchmarkDatabase database, Map<String, String> overrides) {
        Properties settings = new Properties();
        settings.putAll(connectorSettings(servers, database));
        settings.put("name", database.name());
        settings.put("offset.storage", "org.apache.kafka.connect.storage.MemoryOffsetBackingStore");
        settings.put("converter.schemas.enable", "false");
        settings.putAll(overrides);
        return settings;
    }

    /** The settings that are the same in Kafka Connect. */
    static Map<String, String> connectorSettings(ServerAddresses servers, BenchmarkDatabase database) {
        Map<String, String> settings = new HashMap<>();
        settings.put("topic.prefix", database.name());
        settings.put("connector.class", "io.debezium.connector.postgresql.PostgresConnector");
        settings.put("database.hostname", ServerAddresses.HOST);
        settings.put("database.port", Integer.toString(servers.postgresPort()));
        settings.put("database.user", ServerAddresses.USER);
        settings.put("database.dbname", database.name());
        settings.put("plugin.name", "pgoutput");
        settings.put("slot.name", database.ownership().slot());
        settings.put("publication.name", database.ownership().publication());
        settings.put("publication.autocreate.mode", "disabled");
        settings.put("table.include.list", "public.outboxevent");
        settings.put("snapshot.mode", "no_data");
        settings.put("tombstones.on.delete", "false");
        // Large enough that the queue does not throttle the WAL reader.
        settings.put("max.batch.size", "32768");
        settings.put("max.queue.size", "262144");
        settings.put("poll.interval.ms", "10");
        settings.put("transforms", "outbox");
        settings.put("transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter");
        settings.put("transforms.outbox.route.topic.replacement", database.peerTopicOf("${routedByValue}"));
        settings.put(
                "transforms.outbox.table.fields.additional.placement",
                "type:header,tenant_id:header,user_id:header,user_roles:header,correlation_id:header,causation_id:header,"
                        + "traceparent:header");
        return settings;
    }
}
