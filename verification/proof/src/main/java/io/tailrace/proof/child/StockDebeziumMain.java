package io.tailrace.proof.child;

import io.debezium.embedded.Connect;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.DebeziumEngine.ChangeConsumer;
import io.debezium.engine.DebeziumEngine.RecordCommitter;
import io.debezium.engine.RecordChangeEvent;
import io.debezium.engine.format.ChangeEventFormat;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.debezium.ColumnLayout;
import io.tailrace.engine.debezium.DebeziumSettings;
import io.tailrace.engine.debezium.WalChange;
import io.tailrace.engine.debezium.WalLocation;
import io.tailrace.engine.mapping.CapturedRecord;
import io.tailrace.engine.mapping.ChangeMapper;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.publish.BatchListener.PublishStep;
import io.tailrace.engine.publish.CaptureSettingsFactory;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaHeaders;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Main class of the control run, which captures rows with unmodified Debezium and delivers them at least once.
 *
 * <p>It uses Tailrace's row mapping and waits for an idempotent producer. Debezium stores its offsets in a Kafka topic
 * after each batch, and searches for the resume position itself. This matches the documented setup of Debezium Server,
 * with heartbeats enabled. Arguments: {@link ChildSettings#arguments}.
 */
public final class StockDebeziumMain implements ChangeConsumer<RecordChangeEvent<SourceRecord>> {

    private static final String OFFSETS_TOPIC = "proof.stock-offsets";

    private static final long RESTART_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ParentChannel parent;
    private final ChangeMapper mapper;
    private final KafkaProducer<byte[], byte[]> producer;

    private StockDebeziumMain(ParentChannel parent, TailraceConfig config) {
        this.parent = parent;
        this.mapper = new ChangeMapper(CaptureSettingsFactory.of(
                config, WalPosition.FIRST_EPOCH, config.topics().maxMessageBytes()));
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put("linger.ms", 5);
        this.producer = new KafkaProducer<>(settings);
    }

    /** Runs until killed. Restarts Debezium whenever it stops, as a supervisor would. */
    public static void main(String[] arguments) throws Exception {
        ParentChannel parent = ParentChannel.open();
        TailraceConfig config = ChildSettings.parse(arguments).config();
        StockDebeziumMain stock = new StockDebeziumMain(parent, config);
        while (true) {
            ParentChannel.report(ParentChannel.SEARCHING);
            // Returns after Debezium has stopped and logged the cause.
            DebeziumEngine.create(ChangeEventFormat.of(Connect.class))
                    .using(settings(config))
                    .notifying(stock)
                    .build()
                    .run();
            System.err.println("Debezium stopped; restarting it");
            LockSupport.parkNanos(RESTART_DELAY_NANOS);
        }
    }

    @Override
    public void handleBatch(
            List<RecordChangeEvent<SourceRecord>> changes, RecordCommitter<RecordChangeEvent<SourceRecord>> committer)
            throws InterruptedException {
        List<CapturedRecord> records = new ArrayList<>();
        for (RecordChangeEvent<SourceRecord> change : changes) {
            toChange(change.record())
                    .flatMap(known -> mapper.map(known).record())
                    .ifPresent(records::add);
        }
        parent.onStep(PublishStep.BEFORE_SEND, records.size());
        List<Future<RecordMetadata>> sent =
                records.stream().map(record -> producer.send(toKafka(record))).toList();
        parent.onStep(PublishStep.BEFORE_COMMIT, records.size());
        for (Future<RecordMetadata> each : sent) {
            await(each);
        }
        parent.onStep(PublishStep.AFTER_COMMIT, records.size());
        for (RecordChangeEvent<SourceRecord> change : changes) {
            committer.markProcessed(change);
        }
        parent.onStep(PublishStep.BEFORE_FLUSH, records.size());
        committer.markBatchFinished();
    }

    /** Converts an insert or logical message to the engine's representation. Empty for other records. */
    private static Optional<WalChange> toChange(SourceRecord record) {
        if (!(record.value() instanceof Struct change)) {
            return Optional.empty();
        }
        WalLocation at = new WalLocation(0, offsetField(record, "txId"), 0, offsetField(record, "ts_usec"));
        if (change.schema().field("message") != null) {
            Struct message = change.getStruct("message");
            ByteBuffer content = ByteBuffer.wrap(message.getBytes("content"));
            byte[] bytes = new byte[content.remaining()];
            content.get(bytes);
            return Optional.of(WalChange.message(at, message.getString("prefix"), bytes));
        }
        if (change.schema().field("after") == null || !"c".equals(change.get("op"))) {
            return Optional.empty();
        }
        Struct row = change.getStruct("after");
        List<Field> fields = row.schema().fields();
        ColumnLayout columns =
                ColumnLayout.named(fields.stream().map(Field::name).toList());
        return Optional.of(
                WalChange.row(at, columns, fields.stream().map(row::get).toArray()));
    }

    private static long offsetField(SourceRecord record, String key) {
        return record.sourceOffset().get(key) instanceof Number number ? number.longValue() : 0;
    }

    private static void await(Future<RecordMetadata> sent) throws InterruptedException {
        try {
            sent.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("Kafka did not acknowledge a row that Debezium sent", e.getCause());
        }
    }

    private static ProducerRecord<byte[], byte[]> toKafka(CapturedRecord record) {
        @Nullable Bytes value = record.value();
        return new ProducerRecord<>(
                record.topic(),
                null,
                record.key().array(),
                value == null ? null : value.array(),
                KafkaHeaders.toKafka(record.headers()));
    }

    /** Returns Tailrace's capture settings, with Debezium's defaults for everything that affects the resume position. */
    private static Properties settings(TailraceConfig config) {
        Properties settings = DebeziumSettings.of(
                config.source(),
                config.engine(),
                config.slot(),
                config.publication(),
                "org.apache.kafka.connect.storage.KafkaOffsetBackingStore",
                "SELECT pg_logical_emit_message(true, 'tailrace.heartbeat', '" + config.slot() + "')");
        settings.setProperty("connector.class", "io.debezium.connector.postgresql.PostgresConnector");
        for (String override : List.of(
                "offset.mismatch.strategy",
                "internal.log.position.check.enable",
                "provide.transaction.metadata",
                "errors.max.retries",
                "max.batch.size",
                "max.queue.size",
                "max.queue.size.in.bytes")) {
            settings.remove(override);
        }
        // Storing offsets less often than after each batch would add duplicates to the control run.
        settings.setProperty("offset.flush.interval.ms", "0");
        // Without the engine's wait on the socket, its interval would be a busy loop.
        settings.setProperty(
                "poll.interval.ms",
                Long.toString(
                        config.engine().pollInterval().map(Duration::toMillis).orElse(5L)));
        // Debezium's search connects twice, and the server may take a moment to release the slot.
        settings.setProperty("slot.max.retries", "25");
        settings.setProperty("slot.retry.delay.ms", "200");
        // The engine intercepts rows before conversion. Here Debezium converts them, and needs these settings.
        settings.setProperty("message.prefix.include.list", "tailrace\\..*");
        settings.setProperty("binary.handling.mode", "bytes");
        settings.setProperty("tombstones.on.delete", "false");
        settings.setProperty("event.converting.failure.handling.mode", "fail");
        settings.setProperty("bootstrap.servers", config.kafka().bootstrapServers());
        settings.setProperty("offset.storage.topic", OFFSETS_TOPIC);
        settings.setProperty("offset.storage.partitions", "1");
        settings.setProperty("offset.storage.replication.factor", "1");
        return settings;
    }
}
