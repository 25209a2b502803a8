package io.tailrace.benchmarks.contender;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.SqlRunner;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A plain Kafka listener with an inbox table. Each thread has a consumer of one group and a connection. It stores an
 * event's id in the transaction of its effect, and skips an id that it has. It has no retries or dead letters.
 */
final class ListenerPipeline implements ContenderPipeline {

    private static final String THREADS = "threads";

    /** The default of a subscription's {@code workers}. */
    private static final String DEFAULT_THREADS = "4";

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

    private static final String CREATE_INBOX =
            "CREATE TABLE inbox (id uuid PRIMARY KEY, received_at timestamptz NOT NULL DEFAULT now())";
    private static final String INSERT_ID = "INSERT INTO inbox (id) VALUES (?) ON CONFLICT DO NOTHING";
    private static final String INSERT_IDS =
            "INSERT INTO inbox (id) SELECT unnest(?::uuid[]) ON CONFLICT DO NOTHING RETURNING id";

    private final String jdbcUrl;
    private final String bootstrapServers;
    private final int threadCount;
    private final BackgroundThreads threads = new BackgroundThreads();
    private final AtomicLong done = new AtomicLong();

    ListenerPipeline(ServerAddresses servers, BenchmarkDatabase database, Map<String, String> settings) {
        if (!Set.of(THREADS).containsAll(settings.keySet())) {
            throw new IllegalArgumentException("--peer accepts only threads here, not " + settings.keySet());
        }
        this.jdbcUrl = servers.jdbcUrl(database);
        this.bootstrapServers = servers.bootstrapServers();
        this.threadCount = Integer.parseInt(settings.getOrDefault(THREADS, DEFAULT_THREADS));
    }

    @Override
    public void start() {
        try (Connection connection = DriverManager.getConnection(jdbcUrl)) {
            SqlRunner.execute(connection, CREATE_INBOX);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
        for (int i = 0; i < threadCount; i++) {
            threads.start("listener", this::listen);
        }
    }

    @Override
    public long delivered() {
        threads.requireHealthy();
        return done.get();
    }

    @Override
    public void close() {
        threads.close();
    }

    private void listen() throws SQLException {
        Map<String, Object> settings = Map.of(
                ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG,
                bootstrapServers,
                ConsumerConfig.GROUP_ID_CONFIG,
                ReceivedEvents.SUBSCRIPTION,
                ConsumerConfig.ISOLATION_LEVEL_CONFIG,
                "read_committed",
                ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
                "earliest",
                ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
                false);
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer())) {
            connection.setAutoCommit(false);
            consumer.subscribe(List.of(ReceivedEvents.TOPIC));
            while (threads.isRunning()) {
                List<ConsumerRecord<String, byte[]>> records = new ArrayList<>();
                consumer.poll(POLL_TIMEOUT).forEach(records::add);
                if (!records.isEmpty()) {
                    handle(connection, records);
                    // The inbox makes a lost commit harmless, so nothing need wait for it.
                    consumer.commitAsync();
                    done.addAndGet(records.size());
                }
            }
        }
    }

    /** A turn has events of one name, so the first tells how to handle all. */
    private static void handle(Connection connection, List<ConsumerRecord<String, byte[]>> records)
            throws SQLException {
        if (header(records.getFirst(), "ce_type").equals(ReceivedEvents.SHARED_NAME)) {
            handleTogether(connection, records);
            return;
        }
        try (PreparedStatement insert = connection.prepareStatement(INSERT_ID)) {
            for (ConsumerRecord<String, byte[]> record : records) {
                insert.setObject(1, idOf(record));
                if (insert.executeUpdate() == 1) {
                    CommandWork.run(connection, record.value(), record.key());
                }
                connection.commit();
            }
        }
    }

    private static void handleTogether(Connection connection, List<ConsumerRecord<String, byte[]>> records)
            throws SQLException {
        UUID[] ids = records.stream().map(ListenerPipeline::idOf).toArray(UUID[]::new);
        Set<UUID> fresh = new HashSet<>();
        try (PreparedStatement insert = connection.prepareStatement(INSERT_IDS)) {
            insert.setArray(1, connection.createArrayOf("uuid", ids));
            try (ResultSet inserted = insert.executeQuery()) {
                while (inserted.next()) {
                    fresh.add(inserted.getObject(1, UUID.class));
                }
            }
        }
        for (int i = 0; i < ids.length; i++) {
            if (fresh.remove(ids[i])) {
                CommandWork.run(
                        connection, records.get(i).value(), records.get(i).key());
            }
        }
        connection.commit();
    }

    private static UUID idOf(ConsumerRecord<String, byte[]> record) {
        return UUID.fromString(header(record, "ce_id"));
    }

    private static String header(ConsumerRecord<String, byte[]> record, String name) {
        return new String(record.headers().lastHeader(name).value(), UTF_8);
    }
}
