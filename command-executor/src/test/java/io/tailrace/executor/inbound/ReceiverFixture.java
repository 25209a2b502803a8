package io.tailrace.executor.inbound;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** A database and a sender for receivers, without engine and router. Each event's payload is a number. */
final class ReceiverFixture implements AutoCloseable {

    final Stack stack;
    final TailraceConfig config;
    final MeterRegistry meters = new SimpleMeterRegistry();
    volatile boolean registryIsDown;
    volatile int padding;
    volatile Runnable onDecode = () -> {};

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final KafkaProducer<byte[], byte[]> sender;
    private final Connection observer;

    /** @param topics without the namespace */
    ReceiverFixture(Stack stack, Map<String, ?> sections, String... topics) throws SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        this.stack = stack;
        Map<String, Object> tree = new HashMap<>(sections);
        tree.put("namespace", stack.namespace());
        tree.put(
                "source",
                Map.of(
                        "host",
                        "127.0.0.1",
                        "port",
                        stack.postgres().port(),
                        "database",
                        stack.database(),
                        "user",
                        "postgres"));
        tree.putIfAbsent("kafka", Map.of("bootstrap-servers", stack.bootstrapServers()));
        tree.put(
                "inbound",
                Map.of(
                        "shop",
                        Map.of(
                                "topics",
                                List.of(topics).stream().map(this::topic).toList())));
        this.config = ConfigReader.readOrThrow(tree);
        this.observer = closeLater(stack.connect());
        Schema.migrate(observer, TableNames.DEFAULT, Scope.ALL, Ownership.of(config.namespace(), stack.database()));
        observer.setAutoCommit(true);
        this.sender = closeLater(KafkaClients.producer(ClientSettings.producer(config.kafka())));
    }

    String topic(String name) {
        return stack.namespace() + "." + name;
    }

    Receiver start() {
        return start(meters);
    }

    /** Its registry decodes every value to itself, followed by {@link #padding} blanks. */
    Receiver start(MeterRegistry registry) {
        Receiver receiver = closeLater(new Receiver(
                config,
                config.router()::routes,
                (framed, _, _) -> {
                    onDecode.run();
                    if (registryIsDown) {
                        throw new RegistryUnavailableException("the registry is down");
                    }
                    return Decoded.of(Bytes.utf8(framed.utf8() + " ".repeat(padding)));
                },
                registry,
                Instant.now()));
        receiver.start();
        return receiver;
    }

    KafkaProducer<byte[], byte[]> transactionalSender() {
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put("transactional.id", topic("sender"));
        settings.put("transaction.timeout.ms", 600_000);
        KafkaProducer<byte[], byte[]> producer = closeLater(KafkaClients.producer(settings));
        producer.initTransactions();
        return producer;
    }

    /** @param more further headers, each as {@code name=value} */
    ProducerRecord<byte[], byte[]> event(String topic, int partition, int number, String... more) {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(
                topic(topic),
                partition,
                "key".getBytes(UTF_8),
                Integer.toString(number).getBytes(UTF_8));
        List<String> common =
                List.of("ce_specversion=1.0", "ce_source=/shop", "ce_type=sales.placed", "ce_id=" + number);
        for (List<String> headers : List.of(common, List.of(more))) {
            headers.forEach(each -> record.headers().add(each.split("=", 2)[0], each.split("=", 2)[1].getBytes(UTF_8)));
        }
        return record;
    }

    void send(String topic, int partition, int number, String... more) throws Exception {
        sender.send(event(topic, partition, number, more)).get();
    }

    List<String> query(String sql) throws SQLException {
        return SqlRunner.list(observer, sql, row -> row.getString(1));
    }

    /** Waits until the outbox has exactly these events, in the order of their inserts. */
    void awaitStored(Integer... numbers) {
        awaitQuery(
                "SELECT payload FROM tailrace.outbox WHERE payload IS NOT NULL ORDER BY occurred_at, ctid",
                List.of(numbers).stream().map(String::valueOf).toArray(String[]::new));
    }

    void awaitQuery(String sql, String... expected) {
        await(() -> assertThat(query(sql)).containsExactly(expected));
    }

    /** Waits until both the table and the health detail give the reason. */
    void awaitWaiting(Receiver receiver, String reason) {
        await(() -> {
            assertThat(receiver.detail()).contains(reason);
            assertThat(query("SELECT waiting FROM tailrace.inbound_position WHERE waiting IS NOT NULL"))
                    .anyMatch(text -> text.contains(reason));
        });
    }

    void awaitCount(String outcome, int expected) {
        await(() -> assertThat(meters.find("tailrace.inbound.records").tag("outcome", outcome).counters().stream()
                        .mapToDouble(counter -> counter.count())
                        .sum())
                .isEqualTo(expected));
    }

    void await(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(100))
                .pollInSameThread()
                .untilAsserted(assertion);
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        opened.push(resource);
        return resource;
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }
}
