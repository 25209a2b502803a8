package io.tailrace.proof.cluster;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.child.EffectRecorder;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Writes an event and a command in each transaction, at a steady rate, and measures how long they take to arrive. Both
 * rows have the same id and key, and the event has either of two contexts. Only one thread may call it.
 */
final class ClusterLoad implements AutoCloseable {

    static final List<String> DESTINATIONS = Stream.concat(
                    Cluster.CONTEXTS.stream().map(Cluster.TOPICS::defaultDestination),
                    Stream.of(Cluster.NEW_DESTINATION))
            .toList();

    static final int KEYS = 300;

    /** Half of the rows have one of these keys, so that a fault finds several rows of a key under way. */
    private static final int HOT_KEYS = 8;

    /** A sample is this many seconds of rows, and enough rows to reach the partitions of every process. */
    private static final int SAMPLE_SECONDS = 3;

    private static final int MIN_SAMPLE_ROWS = 30;

    private static final String INSERT = """
            WITH event AS (INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload) VALUES (?, ?, ?, '{}'))
            INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload) VALUES (?, ?, ?, '{}')
            """;

    /** A committed transaction. */
    record Written(String id, String key, long atMillis) {}

    /** The times from commit to arrival of consecutive rows, in milliseconds. */
    record Delays(List<Long> events, List<Long> commands, List<Long> subscription) {}

    private record Effect(String handler, String id, long atMillis) {}

    private final Cluster cluster;
    private final Clock clock = Clock.systemUTC();
    private final int sampleRows;
    private final Connection reader;
    private final BackgroundThreads writer = new BackgroundThreads();
    private final BackgroundThreads observer = new BackgroundThreads();
    private final List<Written> written = Collections.synchronizedList(new ArrayList<>());

    // The first arrival of each id.
    private final Map<String, Long> events = new ConcurrentHashMap<>();
    private final Map<String, Long> commands = new ConcurrentHashMap<>();
    private final Map<String, Long> subscription = new ConcurrentHashMap<>();

    /** The number of rows from the first on that have all arrived, and the number whose delays are reported. */
    private int arrived;

    private int reported;

    ClusterLoad(Cluster cluster, KafkaView kafka, ClusterSettings settings) throws SQLException {
        this.cluster = cluster;
        this.sampleRows = Math.max(MIN_SAMPLE_ROWS, SAMPLE_SECONDS * settings.rate());
        this.reader = cluster.sql.connect();
        writer.start("writer", () -> write(settings.rate(), new Random(settings.seed())));
        DESTINATIONS.forEach(topic -> observer.start("observer of " + topic, () -> observe(kafka, topic)));
    }

    static String idOf(ConsumerRecord<byte[], byte[]> record) {
        return KafkaHeaders.fromKafka(record.headers()).text(HeaderName.CE_ID).orElse("(no id)");
    }

    /** Waits until a sample of new rows has arrived, and then the rows that queued up behind it. */
    void awaitFlow() throws SQLException {
        awaitArrival(written.size() + sampleRows);
        awaitArrival(written.size());
    }

    /** Returns the delays of the rows that were awaited since the last call. */
    Delays takeDelays() {
        List<Written> rows = written().subList(reported, arrived);
        reported = arrived;
        return new Delays(delays(rows, events), delays(rows, commands), delays(rows, subscription));
    }

    void stopWriting() {
        writer.close();
        writer.requireHealthy();
    }

    void awaitAll() throws SQLException {
        awaitArrival(written.size());
        if (cluster.hasAddedSubscription()) {
            awaitAddedSubscription();
        }
    }

    /** Waits until it has handled as many events as are committed now. Its delays are not measured. */
    void awaitAddedSubscription() throws SQLException {
        int count = written.size();
        String query = "SELECT count(DISTINCT id) FROM effect WHERE handler = '%s'"
                .formatted(EffectRecorder.ADDED_SUBSCRIPTION);
        cluster.await(
                "the added subscription to handle " + count + " events",
                () -> SqlRunner.list(reader, query, row -> row.getLong(1)).getFirst() >= count);
    }

    /** Returns the committed transactions in their order. */
    List<Written> written() {
        return List.copyOf(written);
    }

    @Override
    public void close() throws SQLException {
        writer.close();
        observer.close();
        reader.close();
    }

    private void awaitArrival(int count) throws SQLException {
        cluster.await("the first " + count + " events and commands", () -> {
            writer.requireHealthy();
            observer.requireHealthy();
            readEffects();
            while (arrived < Math.min(count, written.size()) && hasArrived(written.get(arrived))) {
                arrived++;
            }
            return arrived >= count;
        });
    }

    private boolean hasArrived(Written row) {
        return events.containsKey(row.id()) && commands.containsKey(row.id()) && subscription.containsKey(row.id());
    }

    private void readEffects() throws SQLException {
        if (arrived == written.size()) {
            return;
        }
        // By id, which ascends: effects do not become visible in the order of their own numbers.
        String query = "SELECT handler, id, (extract(epoch FROM ran_at) * 1000)::bigint FROM effect WHERE id >= '"
                + written.get(arrived).id() + "' AND handler <> '" + EffectRecorder.ADDED_SUBSCRIPTION
                + "' ORDER BY seq";
        for (Effect effect :
                SqlRunner.list(reader, query, row -> new Effect(row.getString(1), row.getString(2), row.getLong(3)))) {
            (effect.handler().equals(EffectRecorder.COMMAND) ? commands : subscription)
                    .putIfAbsent(effect.id(), effect.atMillis());
        }
    }

    private static List<Long> delays(List<Written> rows, Map<String, Long> arrivals) {
        return rows.stream()
                .map(row -> Math.max(0, arrivals.getOrDefault(row.id(), 0L) - row.atMillis()))
                .toList();
    }

    private void write(int rate, Random random) throws SQLException {
        try (Connection connection = cluster.sql.connect()) {
            long start = System.nanoTime();
            for (long number = 1; writer.isRunning(); number++) {
                UUID id = new UUID(0x4000L, Long.MIN_VALUE + number);
                String key = "key-" + random.nextInt(random.nextBoolean() ? HOT_KEYS : KEYS);
                String context = Cluster.CONTEXTS.get(random.nextInt(Cluster.CONTEXTS.size()));
                SqlRunner.execute(connection, INSERT, id, context + ".happened", key, id, EffectRecorder.COMMAND, key);
                written.add(new Written(id.toString(), key, clock.millis()));
                Wait.untilNanoTime(start + number * 1_000_000_000 / rate);
            }
        }
    }

    /** Reads as an application would, with Kafka's default timeouts. */
    private void observe(KafkaView kafka, String topic) {
        while (observer.isRunning()) {
            // A router creates the topic for the first event.
            if (kafka.hasTopic(topic)) {
                try (TopicScan scan = new TopicScan(cluster.brokers.bootstrapServers(), List.of(topic))) {
                    while (observer.isRunning()) {
                        scan.poll().forEach(record -> events.putIfAbsent(idOf(record), clock.millis()));
                    }
                } catch (IllegalStateException notOnEveryBrokerYet) {
                    continue;
                }
            }
            Wait.millis(200);
        }
    }
}
