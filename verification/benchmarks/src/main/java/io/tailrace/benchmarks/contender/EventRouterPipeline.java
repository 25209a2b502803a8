package io.tailrace.benchmarks.contender;

import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.DebeziumEngine.RecordCommitter;
import io.debezium.engine.Header;
import io.debezium.engine.format.JsonByteArray;
import io.debezium.engine.format.KeyValueHeaderChangeEventFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.header.internals.RecordHeaders;

/**
 * Runs Debezium with EventRouter, as Debezium Server does with its Kafka sink. Writes JSON without schemas, and waits
 * for the producer after each batch.
 */
final class EventRouterPipeline extends ContenderPipeline.Threaded {

    private final KafkaProducer<byte[], byte[]> producer;
    private final DebeziumEngine<ChangeEvent<byte[], byte[]>> debezium;
    private final String name;

    EventRouterPipeline(ServerAddresses servers, BenchmarkDatabase database, Map<String, String> overrides) {
        this.producer = servers.producer(Map.of());
        this.debezium = DebeziumEngine.create(KeyValueHeaderChangeEventFormat.of(
                        JsonByteArray.class, JsonByteArray.class, JsonByteArray.class))
                .using(settings(servers, database, overrides))
                .using((success, message, error) ->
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
        settings.setProperty("name", database.name());
        settings.setProperty("topic.prefix", database.name());
        settings.setProperty("connector.class", "io.debezium.connector.postgresql.PostgresConnector");
        settings.setProperty("database.hostname", ServerAddresses.HOST);
        settings.setProperty("database.port", Integer.toString(servers.postgresPort()));
        settings.setProperty("database.user", ServerAddresses.USER);
        settings.setProperty("database.password", "");
        settings.setProperty("database.dbname", database.name());
        settings.setProperty("plugin.name", "pgoutput");
        settings.setProperty("slot.name", database.ownership().slot());
        settings.setProperty("publication.name", database.ownership().publication());
        settings.setProperty("publication.autocreate.mode", "disabled");
        settings.setProperty("table.include.list", "public.outboxevent");
        settings.setProperty("snapshot.mode", "no_data");
        settings.setProperty("tombstones.on.delete", "false");
        settings.setProperty("offset.storage", "org.apache.kafka.connect.storage.MemoryOffsetBackingStore");
        // Large enough that the queue does not throttle the WAL reader.
        settings.setProperty("max.batch.size", "32768");
        settings.setProperty("max.queue.size", "262144");
        settings.setProperty("poll.interval.ms", "10");
        settings.setProperty("converter.schemas.enable", "false");
        settings.setProperty("transforms", "outbox");
        settings.setProperty("transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter");
        settings.setProperty("transforms.outbox.route.topic.replacement", database.peerTopicOf("${routedByValue}"));
        settings.setProperty(
                "transforms.outbox.table.fields.additional.placement",
                "type:header,tenant_id:header,user_id:header,user_roles:header,correlation_id:header,causation_id:header,"
                        + "traceparent:header");
        overrides.forEach(settings::setProperty);
        return settings;
    }
}
