package io.tailrace.executor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.executor.consumer.ExecutorConsumer;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * Test fixture that sets up the schema and topics for executors and stands in for the router. It writes due records,
 * reads replies, and counts handler runs in an {@code effect} table.
 */
final class ExecutorFixture implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);

    final Stack stack;
    final TailraceConfig config;
    String payload = "{\"n\": 1}";
    private final KafkaProducer<byte[], byte[]> router;
    private final List<AutoCloseable> opened = new ArrayList<>();
    private boolean sendAsync;
    private @Nullable Connection observer;

    private ExecutorFixture(Stack stack, ExecutorConfig executor) throws SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        this.stack = stack;
        this.config = ExecutorTestConfigs.of(
                stack.namespace(), stack.postgres().port(), stack.database(), stack.bootstrapServers(), executor);
        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection, TableNames.DEFAULT, Scope.ALL, Ownership.of(config.namespace(), stack.database()));
        }
        stack.execute("CREATE TABLE effect (n bigserial PRIMARY KEY, command uuid, key text, attempt int, note text)");
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true)
                    .ensure(new TopicCatalog(config.topicNames(), config.topics()).executorTopics(List.of()));
        }
        this.router = KafkaClients.producer(ClientSettings.producer(config.kafka()));
    }

    static ExecutorFixture open(Stack stack) throws SQLException {
        return new ExecutorFixture(stack, ExecutorTestConfigs.executor(4));
    }

    static ExecutorFixture open(Stack stack, ExecutorConfig executor) throws SQLException {
        return new ExecutorFixture(stack, executor);
    }

    /** Starts an executor that is closed with this fixture. */
    CommandExecutor executor(CommandHandler... handlers) {
        return executor(config, new SimpleMeterRegistry(), handlers);
    }

    CommandExecutor executor(TailraceConfig executorConfig, MeterRegistry registry, CommandHandler... handlers) {
        return executor(executorConfig, registry, Handlers.of(handlers));
    }

    CommandExecutor executor(TailraceConfig executorConfig, MeterRegistry registry, Handlers handlers) {
        CommandExecutor executor = new CommandExecutor(executorConfig, handlers, registry, Clock.systemUTC());
        opened.add(executor);
        executor.start();
        return executor;
    }

    /** Inserts a command and sends its due record. */
    UUID sendDue(String name, @Nullable String key) throws SQLException {
        UUID id = insert(name, key);
        sendDue(id, name, key, 0);
        return id;
    }

    UUID insert(String name, @Nullable String key) throws SQLException {
        try (Connection connection = stack.connect()) {
            return insert(connection, name, key);
        }
    }

    static UUID insert(Connection connection, String name, @Nullable String key) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("""
                INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, headers,
                    tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent)
                VALUES (?, ?, '{"n": 1}', '{"channel":"web"}', 'acme', 'u7', 'clerk,admin', 'c-1', 'k-1',
                    '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01')
                RETURNING id""")) {
            insert.setString(1, name);
            insert.setString(2, key);
            try (ResultSet row = insert.executeQuery()) {
                row.next();
                return row.getObject(1, UUID.class);
            }
        }
    }

    void sendDue(UUID id, String name, @Nullable String key, int revision) {
        sendDue(id, name, key, revision, null);
    }

    void sendDue(UUID id, String name, @Nullable String key, int revision, @Nullable Long xid) {
        Headers.Builder headers = baseHeaders(id, name, key)
                .put(HeaderName.KIND, RecordKind.COMMAND.text())
                .put(HeaderName.SEQ, "1:0")
                .put(HeaderName.TURN, revision)
                .put(HeaderName.PAYLOAD, "inline");
        if (xid != null) {
            headers.put(HeaderName.XID, xid);
        }
        write(config.topicNames().commands(), id, key, headers.build());
    }

    void redeliver(UUID id, String name, @Nullable String key, int revision, String place) {
        redeliver(id, name, key, revision, place, null);
    }

    void redeliver(UUID id, String name, @Nullable String key, int revision, String place, @Nullable Long xid) {
        Headers.Builder headers = baseHeaders(id, name, key)
                .put(HeaderName.KIND, RecordKind.REDELIVERY.text())
                .put(HeaderName.SEQ, "1:0")
                .put(HeaderName.TURN, revision)
                .put(HeaderName.PLACE, place)
                .put(HeaderName.PAYLOAD, "inline");
        if (xid != null) {
            headers.put(HeaderName.XID, xid);
        }
        write(config.topicNames().redelivery(Topics.COMMANDS), id, key, headers.build());
    }

    /** Creates the subscriptions' stream with one partition, which {@code billing} then reads from its start. */
    String createStream() {
        String topic = stack.createTopic("subscription-stream", 1);
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true)
                    .ensure(List.of(new TopicCatalog(config).operations()));
        }
        new Enrollments(config)
                .write(
                        "billing",
                        new Enrollment("billing", OnDeadLetter.AUTO, Map.of(), Patterns.NONE, true, Optional.empty()));
        return topic;
    }

    void sendEvent(String topic, UUID id, String name, @Nullable String key, Map<HeaderName, String> extraHeaders) {
        Headers.Builder headers = baseHeaders(id, name, key).put(HeaderName.SEQ, "1:0");
        if (topic.equals(config.topicNames().subscriptionStream())) {
            headers.put(HeaderName.ADDRESSES, "billing");
        }
        extraHeaders.forEach(headers::put);
        write(topic, id, key, headers.build());
    }

    void sendRejected(UUID id, String name, @Nullable String key, String reason) {
        sendRejected(id, name, key, reason, "no such name");
    }

    void sendRejected(UUID id, String name, @Nullable String key, String reason, String message) {
        write(
                config.topicNames().commands(),
                id,
                key,
                baseHeaders(id, name, key)
                        .put(HeaderName.KIND, RecordKind.BURY.text())
                        .put(HeaderName.SEQ, "1:0")
                        .put(HeaderName.TURN, 0)
                        .put(HeaderName.REASON, reason)
                        .put(HeaderName.STAGE, "decide")
                        .put(HeaderName.ERROR_CLASS, "NameInvalid")
                        .put(HeaderName.ERROR_MESSAGE, message)
                        .build());
    }

    /** Redelivers a row as its lane would, with the revision and place of the reply. */
    void dispatch(ConsumerRecord<byte[], byte[]> reply) {
        Headers headers = KafkaHeaders.fromKafka(reply.headers());
        write(
                config.topicNames().redelivery(Topics.COMMANDS),
                reply.key(),
                reply.value(),
                headers.toBuilder()
                        .put(HeaderName.KIND, RecordKind.REDELIVERY.text())
                        .remove(HeaderName.WAIT)
                        .build());
    }

    void writeOperation(String key, String value) {
        write(config.topicNames().operations(), key.getBytes(UTF_8), value.getBytes(UTF_8), Headers.empty());
    }

    private Headers.Builder baseHeaders(UUID id, String name, @Nullable String key) {
        return Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, id.toString())
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_SOURCE, config.namespace().source(stack.database()))
                .putIfPresent(HeaderName.CE_PARTITIONKEY, key)
                .put(HeaderName.CONTENT_TYPE, "application/json");
    }

    private void write(String topic, UUID id, @Nullable String key, Headers headers) {
        write(topic, (key == null ? id.toString() : key).getBytes(UTF_8), payload.getBytes(UTF_8), headers);
    }

    /** Sends many due records without waiting for each acknowledgement. */
    void sendDue(List<UUID> ids, String name, @Nullable String key) {
        sendAsync = true;
        ids.forEach(id -> sendDue(id, name, key, 0));
        sendAsync = false;
        router.flush();
    }

    private void write(String topic, byte[] key, byte @Nullable [] value, Headers headers) {
        try {
            var sent = router.send(new ProducerRecord<>(topic, null, key, value, KafkaHeaders.toKafka(headers)));
            if (!sendAsync) {
                sent.get();
            }
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Waits for a minimum number of replies and returns all of them. */
    List<ConsumerRecord<byte[], byte[]>> replies(int atLeast) {
        return stack.reader().awaitCount(atLeast, TIMEOUT, config.topicNames().retry(Topics.COMMANDS));
    }

    /** Waits for a minimum number of replies about one row and returns their headers. */
    List<Map<String, @Nullable String>> repliesTo(UUID id, int atLeast) {
        List<Map<String, @Nullable String>> replies = new ArrayList<>();
        replyRecordsTo(id, atLeast).forEach(reply -> replies.add(TopicReader.headers(reply)));
        return replies;
    }

    List<ConsumerRecord<byte[], byte[]>> replyRecordsTo(UUID id, int atLeast) {
        return stack
                .reader()
                .await(
                        atLeast + " replies to " + id,
                        read -> read.stream()
                                        .filter(reply -> isAbout(reply, id))
                                        .count()
                                >= atLeast,
                        TIMEOUT,
                        config.topicNames().retry(Topics.COMMANDS))
                .stream()
                .filter(reply -> isAbout(reply, id))
                .toList();
    }

    static boolean isAbout(ConsumerRecord<byte[], byte[]> reply, UUID id) {
        return id.toString().equals(TopicReader.header(reply, "ce_id"));
    }

    List<ConsumerRecord<byte[], byte[]>> allReplies() {
        return stack.reader().read(config.topicNames().retry(Topics.COMMANDS));
    }

    /** Returns the session for queries. It is kept, because a new one for each poll would occupy half a core. */
    private synchronized Connection observer() throws SQLException {
        if (observer == null || !observer.isValid(0)) {
            observer = stack.connect();
        }
        return observer;
    }

    /** Returns a command's columns as text, by name. */
    Map<String, @Nullable String> row(UUID id) throws SQLException {
        try (PreparedStatement select =
                observer().prepareStatement("SELECT * FROM tailrace.internal_command WHERE id = ?")) {
            select.setObject(1, id);
            try (ResultSet rows = select.executeQuery()) {
                rows.next();
                Map<String, @Nullable String> row = new HashMap<>();
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    row.put(rows.getMetaData().getColumnName(i), rows.getString(i));
                }
                return row;
            }
        }
    }

    Map<String, @Nullable String> awaitStatus(UUID id, String status) {
        awaitUntil(() -> status.equals(row(id).get("status")));
        try {
            return row(id);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    void awaitUntil(java.util.concurrent.Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptions()
                .until(condition);
    }

    void awaitMeter(MeterRegistry registry, String name, String tag, String value, double atLeast) {
        awaitUntil(() -> count(registry, name, tag, value) >= atLeast);
    }

    static double count(MeterRegistry registry, String name, String tag, String value) {
        var counter = registry.find(name).tag(tag, value).counter();
        return counter == null ? 0 : counter.count();
    }

    /** A session that ends is reported as a lost connection or as a timeout, whichever the driver notices first. */
    static int lostClaims(MeterRegistry registry) {
        String backoffs = "tailrace.executor.backoffs";
        return (int) (count(registry, backoffs, "why", "lost") + count(registry, backoffs, "why", "unstamped"));
    }

    void awaitCount(String sql, long expected) {
        awaitUntil(() -> count(sql) == expected);
    }

    long count(String sql) throws SQLException {
        return SqlRunner.list(observer(), sql, row -> row.getLong(1)).get(0);
    }

    long effects(UUID id) throws SQLException {
        return count("SELECT count(*) FROM effect WHERE command = '" + id + "'");
    }

    /** Returns the ids of a key's commands, in the order of their effects. */
    List<String> effectsOf(String key) throws SQLException {
        try (PreparedStatement select =
                observer().prepareStatement("SELECT command::text FROM effect WHERE key = ? ORDER BY n")) {
            select.setString(1, key);
            try (ResultSet rows = select.executeQuery()) {
                List<String> all = new ArrayList<>();
                while (rows.next()) {
                    all.add(rows.getString(1));
                }
                return all;
            }
        }
    }

    /** Waits until the group's committed offsets are past every due record. */
    void awaitAllCommitted() {
        Awaitility.await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(100)).until(this::allCommitted);
    }

    boolean allCommitted() throws Exception {
        List<String> topics = ExecutorConsumer.commandTopics(config);
        List<ConsumerRecord<byte[], byte[]>> all = stack.reader().read(topics.toArray(String[]::new));
        try (Admin admin = stack.admin()) {
            var offsets = admin.listConsumerGroupOffsets(ExecutorConsumer.commandGroup(config))
                    .partitionsToOffsetAndMetadata()
                    .get();
            return all.stream().allMatch(record -> {
                var committed = offsets.get(new TopicPartition(record.topic(), record.partition()));
                return committed != null && committed.offset() > record.offset();
            });
        }
    }

    /** Returns the row ids in the replies of one kind, in order. */
    static List<String> idsOf(List<ConsumerRecord<byte[], byte[]>> replies, RecordKind kind) {
        return replies.stream()
                .filter(reply -> kind.text().equals(TopicReader.header(reply, "tailrace-kind")))
                .map(reply -> Objects.requireNonNull(TopicReader.header(reply, "ce_id")))
                .toList();
    }

    static List<String> toStrings(UUID... ids) {
        return List.of(ids).stream().map(UUID::toString).toList();
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable part : opened) {
            part.close();
        }
        router.close(Duration.ofSeconds(1));
        if (observer != null) {
            observer.close();
        }
    }
}
