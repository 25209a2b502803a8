package io.tailrace.engine;

import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.OutboxConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.engine.publish.BatchListener;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Runs an in-process engine against the shared test servers. The test must close it. */
final class EngineFixture implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(60);

    static final int MAX_BATCH_SIZE = 4096;

    final Stack stack;
    final Namespace namespace;
    final Topics topics;
    final MeterRegistry registry = new SimpleMeterRegistry();
    final AtomicInteger haltCount = new AtomicInteger();
    final CdcEngine engine;

    EngineFixture(Stack stack) {
        this(stack, config(stack));
    }

    EngineFixture(Stack stack, OutboxMode mode) {
        this(
                stack,
                config(stack.namespace(), stack.database(), stack.postgres().port(), stack.bootstrapServers())
                        .with(new OutboxConfig(mode)));
    }

    EngineFixture(Stack stack, TailraceConfig config) {
        this(stack, config, Clock.systemUTC());
    }

    EngineFixture(Stack stack, TailraceConfig config, Clock clock) {
        this(stack, config, clock, EngineState.MIN_STALL_TIMEOUT);
    }

    EngineFixture(Stack stack, TailraceConfig config, Clock clock, Duration minStallTimeout) {
        this.stack = stack;
        this.namespace = config.namespace();
        this.topics = config.topicNames();
        this.engine = new CdcEngine(
                config,
                registry,
                clock,
                new EngineHooks(haltCount::incrementAndGet, BatchListener.NONE, Optional.empty()),
                minStallTimeout);
    }

    /** Creates tables, publication, slot and source row, like {@code tailrace db migrate}. */
    static void migrate(Stack stack) throws SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        migrate(stack, TableNames.DEFAULT);
    }

    static void migrate(Stack stack, TableNames tables) throws SQLException {
        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection, tables, Scope.ALL, Ownership.of(new Namespace(stack.namespace()), stack.database()));
        }
    }

    static TailraceConfig config(Stack stack) {
        return config(stack, TableNames.DEFAULT);
    }

    static TailraceConfig config(Stack stack, TableNames tables) {
        return config(
                stack.namespace(),
                stack.database(),
                stack.postgres().port(),
                stack.bootstrapServers(),
                tables,
                MAX_BATCH_SIZE);
    }

    static TailraceConfig config(String namespace, String database, int port, String bootstrapServers) {
        return config(namespace, database, port, bootstrapServers, TableNames.DEFAULT, MAX_BATCH_SIZE);
    }

    static TailraceConfig config(
            String namespace, String database, int port, String bootstrapServers, TableNames tables, int maxBatchSize) {
        return ConfigReader.readOrThrow(Map.of(
                        "namespace", namespace,
                        "source", Map.of("database", "shop", "user", "tailrace", "sslmode", "disable"),
                        "kafka", Map.of("bootstrap-servers", "nowhere:9092"),
                        "topics",
                                Map.of(
                                        "partitions", 3,
                                        "replication", 1,
                                        "min-insync-replicas", 1,
                                        "raw-retention", "14d",
                                        "history", false),
                        "engine",
                                Map.of(
                                        "max-batch-size",
                                        maxBatchSize,
                                        "max-queue-size",
                                        4 * maxBatchSize,
                                        "heartbeat-interval",
                                        "1s"),
                        "router",
                                Map.of("commit-interval", "20ms", "state-directory", "unused", "instance-id", "unused"),
                        "executor", Map.of("workers", 1, "stop-timeout", "5s", "on-missing-handler", "dead"),
                        "http", Map.of("enabled", false, "port", 0)))
                .of(new SourceConfig("127.0.0.1", port, database, "postgres", Secret.of(""), "disable", tables))
                .with(new KafkaConfig(bootstrapServers, Map.of()));
    }

    EngineFixture started() {
        engine.start();
        return this;
    }

    /** Queries a single value from the test's database. */
    static String query(Stack stack, String sql) throws SQLException {
        try (Connection connection = stack.connect()) {
            return query(connection, sql);
        }
    }

    static String query(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            if (!row.next()) {
                throw new AssertionError("no row: " + sql);
            }
            return String.valueOf(row.getString(1));
        }
    }

    /** Returns SQL that drops a slot once it is inactive. The server may notice a disconnect with a delay. */
    static String dropSlotSql(String slot) {
        return """
                DO $$ BEGIN
                  FOR i IN 1..600 LOOP
                    EXIT WHEN NOT (SELECT active FROM pg_replication_slots WHERE slot_name = '%1$s');
                    PERFORM pg_sleep(0.05);
                  END LOOP;
                  PERFORM pg_drop_replication_slot('%1$s');
                END $$""".formatted(slot);
    }

    double gauge(String name) {
        return registry.get(EngineMetrics.PREFIX + name).gauge().value();
    }

    void awaitState(Health.State state) {
        await().atMost(TIMEOUT).until(() -> engine.health().state() == state);
    }

    /** Waits for the record with the given row id. */
    ConsumerRecord<byte[], byte[]> awaitRecord(String topic, String id) {
        return stack
                .reader()
                .await(
                        "the record of row " + id,
                        records -> records.stream().anyMatch(candidate -> id.equals(header(candidate, "ce_id"))),
                        TIMEOUT,
                        topic)
                .stream()
                .filter(candidate -> id.equals(header(candidate, "ce_id")))
                .findFirst()
                .orElseThrow();
    }

    static String header(ConsumerRecord<byte[], byte[]> record, String name) {
        return String.valueOf(io.tailrace.testkit.TopicReader.header(record, name));
    }

    @Override
    public void close() {
        engine.close();
    }
}
