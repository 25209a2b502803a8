package io.tailrace.operations.subscription;

import io.tailrace.broker.Ask;
import io.tailrace.broker.Clients;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.operations.Database;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.Sender;
import io.tailrace.operations.deadletter.DeadLetters;
import io.tailrace.operations.deadletter.LetterTopic;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.operations.deadletter.Selection;
import io.tailrace.postgres.Sql;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/**
 * Deletes the remaining state of a subscription that was removed from the configuration. Every step is idempotent, so a
 * second run finishes a failed one. Opens its clients for each call. Thread-safe.
 */
public final class RemovedSubscription {

    private static final String OPEN = "subscription = ? AND status IN ('PENDING', 'DEAD')";

    /** Retention deletes cancelled rows. Until then they keep late records from being handled. */
    private static final String CANCEL = """
            UPDATE %1$s SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL, halts = false
            WHERE ctid = ANY (ARRAY(SELECT ctid FROM %1$s WHERE %2$s LIMIT 10000))""";

    private final TailraceConfig config;
    private final Topics topics;
    private final String name;

    /**
     * The state that a subscription had before the clean-up.
     *
     * @param deliveries the number of pending and dead inbox rows
     * @param topics the subscription's topics, which the operator must delete
     */
    public record Found(long deliveries, long pauses, int deadLetters, List<String> topics) {}

    /** @throws StartRefused when the name is invalid or still configured */
    public RemovedSubscription(TailraceConfig config, String name) {
        if (!Topics.isSubscriptionName(name)) {
            throw new StartRefused("'%s' is not a valid subscription name".formatted(name));
        }
        if (config.subscriptionNames().contains(name)) {
            throw new StartRefused(
                    "subscription %s is configured: remove it from 'subscriptions' and restart executors and routers first"
                            .formatted(name));
        }
        this.config = config;
        this.topics = config.topicNames();
        this.name = name;
    }

    /**
     * Cancels its open inbox rows, deletes its pauses and dead letters, and asks the routers to delete its waiting rows.
     *
     * @throws StartRefused when an executor still runs it
     * @throws OperationFailed when a step fails
     */
    public Found forget(Replay.Order order) {
        List<String> own;
        int partitions;
        try (Admin admin = Clients.admin(config.kafka())) {
            refuseIfRunning(admin);

            own = Stream.of(topics.retry(name), topics.redelivery(name), topics.deadLetters(name))
                    .filter(topic -> exists(admin, topic))
                    .toList();
            partitions =
                    Ask.partitions(admin, List.of(topics.retry(Topics.EVENTS))).size();
        }
        Found found = new Found(
                count(TableNames.DELIVERY, OPEN),
                count("pause", "subscription = ?"),
                own.contains(topics.deadLetters(name))
                        ? new LetterTopic(config, name)
                                .withoutPayloads(Selection.ALL)
                                .size()
                        : 0,
                own);
        if (order.dryRun()) {
            return found;
        }
        try (Sender notes = new Sender(config)) {
            notes.write(List.of(note(order)));
            config.sources().forEach(this::clearTables);
            notes.write(requests(KeyPartitions.original(config, partitions)));
        }
        if (found.deadLetters() > 0) {
            clearLetters(order);
        }
        return found;
    }

    /** A listing would omit a topic that ACLs hide. */
    private boolean exists(Admin admin, String topic) {
        try {
            return Ask.existing(admin, List.of(topic)).containsKey(topic);
        } catch (TopicAuthorizationException hidden) {
            String grant = KafkaErrors.grant(config.kafka().bootstrapServers(), "Describe", "--topic " + topic);
            throw new StartRefused("ACLs hide topic %s, so nothing was deleted. %s".formatted(topic, grant));
        }
    }

    private void refuseIfRunning(Admin admin) {
        // The listing omits groups that ACLs hide. Asking for such a group by name fails instead.
        for (SourceConfig source : config.sources()) {
            Ask.committed(admin, config.namespace().executorGroup(name, source.name()));
        }
        String prefix = config.namespace().executorGroup(name, "");
        for (var group : Ask.await(admin.listGroups().all())) {
            boolean isIdle = group.groupState()
                    .filter(state -> state == GroupState.EMPTY || state == GroupState.DEAD)
                    .isPresent();
            if (group.groupId().startsWith(prefix) && !isIdle) {
                throw new StartRefused(
                        "an executor still runs subscription %s (group %s): restart it without the subscription first"
                                .formatted(name, group.groupId()));
            }
        }
    }

    private long count(String table, String condition) {
        long rows = 0;
        for (SourceConfig source : config.sources()) {
            String sql =
                    "SELECT count(*) FROM %s WHERE %s".formatted(source.tables().qualified(table), condition);
            rows += new Database(source).one("counting rows of subscription " + name, sql, row -> row.getLong(1), name);
        }
        return rows;
    }

    private void clearTables(SourceConfig source) {
        TableNames tables = source.tables();
        new Database(source).call("forgetting subscription " + name, connection -> {
            int cancelled;
            do {
                cancelled = Sql.run(connection, CANCEL.formatted(tables.qualified(TableNames.DELIVERY), OPEN), name);
            } while (cancelled > 0);
            return Sql.run(
                    connection, "DELETE FROM %s WHERE subscription = ?".formatted(tables.qualified("pause")), name);
        });
    }

    private void clearLetters(Replay.Order order) {
        Replay.Report report = new DeadLetters(config).forget(name, order);
        if (report.ending() != Replay.Ending.COMPLETE) {
            throw new OperationFailed("dead letters of %s are left (%s %s): run it again"
                    .formatted(name, report.ending(), report.because()));
        }
    }

    private ProducerRecord<byte[], byte[]> note(Replay.Order order) {
        String line = "forgotten: subscription=%s by=%s why=%s".formatted(name, order.by(), order.why());
        return Sender.note(topics, "forgotten/" + name + "/" + order.id(), line);
    }

    /**
     * Builds one request per router task. Its key hashes to the task's partition, because the task repeats the request
     * under that key.
     */
    private List<ProducerRecord<byte[], byte[]>> requests(int partitions) {
        Headers headers = Headers.builder()
                .put(HeaderName.KIND, Kind.CONTROL.text())
                .put(HeaderName.CONTROL, "forget")
                .put(HeaderName.SUBSCRIPTION, name)
                .build();
        String topic = topics.retry(Topics.EVENTS);
        Map<Integer, ProducerRecord<byte[], byte[]>> requests = new HashMap<>();
        for (int n = 0; requests.size() < partitions; n++) {
            byte[] key = Bytes.utf8("forget-" + n).array();
            requests.putIfAbsent(
                    KeyPartitions.of(key, partitions),
                    new ProducerRecord<>(topic, null, key, null, KafkaHeaders.to(headers)));
        }
        return List.copyOf(requests.values());
    }
}
