package io.tailrace.operations.subscription;

import io.tailrace.broker.Ask;
import io.tailrace.broker.Clients;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.contract.OneLine;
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
import io.tailrace.operations.OperationNotes;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetters;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.operations.deadletter.Selection;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.utils.Utils;

/**
 * Deletes what is left of a subscription that was removed from the configuration. Every step can be repeated, so a second run finishes one
 * that failed. Opens its clients for each call. Thread-safe.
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
     * What was found, and removed unless it was a dry run.
     *
     * @param deliveries pending and dead inbox rows
     * @param topics of the subscription; these are left to the operator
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
            String retry = topics.retry(Topics.EVENTS);
            partitions = Objects.requireNonNull(
                            Ask.await(admin.describeTopics(List.of(retry)).allTopicNames())
                                    .get(retry))
                    .partitions()
                    .size();
        }
        Found found = new Found(
                count(TableNames.DELIVERY, OPEN),
                count("pause", "subscription = ?"),
                own.contains(topics.deadLetters(name)) ? letters().size() : 0,
                own);
        if (order.dryRun()) {
            return found;
        }
        try (OperationNotes notes = new OperationNotes(config)) {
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
            Ask.await(admin.describeTopics(List.of(topic)).allTopicNames());
            return true;
        } catch (UnknownTopicOrPartitionException missing) {
            return false;
        } catch (TopicAuthorizationException hidden) {
            String grant = KafkaErrors.grant(config.kafka().bootstrapServers(), "Describe", "--topic " + topic);
            throw new StartRefused("ACLs hide topic %s, so nothing was deleted. %s".formatted(topic, grant));
        }
    }

    private void refuseIfRunning(Admin admin) {
        // The listing omits groups that ACLs hide. Asking for such a group by name fails instead.
        for (SourceConfig source : config.sources()) {
            String group = config.namespace().executorGroup(name, source.name());
            Ask.await(admin.listConsumerGroupOffsets(group).all());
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
            rows += new Database(source).call("counting rows of subscription " + name, connection -> {
                try (PreparedStatement statement = connection.prepareStatement(sql)) {
                    statement.setString(1, name);
                    try (ResultSet count = statement.executeQuery()) {
                        count.next();
                        return count.getLong(1);
                    }
                }
            });
        }
        return rows;
    }

    private void clearTables(SourceConfig source) {
        TableNames tables = source.tables();
        new Database(source).call("forgetting subscription " + name, connection -> {
            int cancelled;
            do {
                cancelled = update(connection, CANCEL.formatted(tables.qualified(TableNames.DELIVERY), OPEN));
            } while (cancelled > 0);
            return update(connection, "DELETE FROM %s WHERE subscription = ?".formatted(tables.qualified("pause")));
        });
    }

    private int update(Connection connection, String sql) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setString(1, name);
            return statement.executeUpdate();
        }
    }

    private List<DeadLetter> letters() {
        return new DeadLetters(config)
                .heads(name, Selection.ALL).stream()
                        .map(DeadLetters.Head::letter)
                        .toList();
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
        return new ProducerRecord<>(
                topics.operations(),
                0,
                Bytes.utf8("forgotten/" + name + "/" + order.id()).array(),
                Bytes.utf8(OneLine.whole(line)).array());
    }

    /** One for each task. Its key hashes to the task's partition, because the task repeats the request under that key. */
    private List<ProducerRecord<byte[], byte[]>> requests(int partitions) {
        Headers headers = Headers.builder()
                .put(HeaderName.KIND, Kind.CONTROL.text())
                .put(HeaderName.CONTROL, "forget")
                .put(HeaderName.SUBSCRIPTION, name)
                .build();
        Map<Integer, byte[]> keys = new HashMap<>();
        for (int n = 0; keys.size() < partitions; n++) {
            byte[] key = Bytes.utf8("forget-" + n).array();
            keys.putIfAbsent(Utils.toPositive(Utils.murmur2(key)) % partitions, key);
        }
        List<ProducerRecord<byte[], byte[]>> requests = new ArrayList<>();
        keys.values()
                .forEach(key -> requests.add(
                        new ProducerRecord<>(topics.retry(Topics.EVENTS), null, key, null, KafkaHeaders.to(headers))));
        return requests;
    }
}
