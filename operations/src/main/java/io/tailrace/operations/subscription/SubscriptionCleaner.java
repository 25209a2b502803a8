package io.tailrace.operations.subscription;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.RecordedSubscriptions;
import io.tailrace.operations.ForgetRequests;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.SyncProducer;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterReader;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.postgres.CorrectionTable;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.SubscriptionStartTable;
import io.tailrace.schema.PatternTable;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ConsumerGroupState;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/**
 * Deletes the remaining state of a subscription that was removed from the configuration. Every step is idempotent, so a
 * second run finishes a failed one. Opens its clients for each call. Thread-safe.
 */
public final class SubscriptionCleaner {

    private static final String OPEN = "subscription = ? AND status IN ('PENDING', 'DEAD')";

    /** Retention deletes cancelled rows. Until then they keep late records from being handled. */
    private static final String CANCEL = """
            UPDATE ${inbox} SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL, halts = false
            WHERE ctid = ANY (ARRAY(SELECT ctid FROM ${inbox} WHERE ${is_open} LIMIT 10000))""";

    /** A role that lacks the functions of limits must keep working. */
    private static final String MAY_CALL = "SELECT has_function_privilege(to_regprocedure(?)::oid, 'EXECUTE') IS TRUE";

    private final TailraceConfig config;
    private final Topics topics;
    private final String name;

    /**
     * The state that a subscription had before the clean-up.
     *
     * @param deliveries the number of pending and dead inbox rows
     * @param names the number of those rows for each event name
     * @param topics the subscription's topics, which the operator must delete
     */
    public record RemainingState(
            long deliveries, Map<String, Long> names, long pauses, int deadLetters, List<String> topics) {}

    /** @throws StartRefused when the name is invalid or still configured */
    public SubscriptionCleaner(TailraceConfig config, String name) {
        requireValidName(name);
        if (config.subscriptionNames().contains(name)) {
            throw new StartRefused(
                    "subscription %s is configured: remove it from 'subscriptions' and restart executors and routers first"
                            .formatted(name));
        }
        this.config = config;
        this.topics = config.topicNames();
        this.name = name;
    }

    /** @throws StartRefused if no subscription can have the name */
    public static void requireValidName(String name) {
        if (!Topics.isSubscriptionName(name)) {
            throw new StartRefused(("'%s' is not a valid subscription name: expected 1 to 60 of a-z,"
                            + " 0-9, '_' and '-', starting with a letter, and no reserved name")
                    .formatted(name));
        }
    }

    /**
     * Ends its enrollment, cancels its open inbox rows, deletes its patterns, pauses, limits, corrections and dead letters, and asks the routers to
     * delete its waiting rows.
     *
     * @throws StartRefused when an executor still runs it
     * @throws OperationFailedException when a step fails
     */
    public RemainingState forget(Replay.OperatorRequest request) {
        List<String> existingTopics;
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            refuseIfRunning(admin);

            existingTopics = Stream.of(topics.retry(name), topics.redelivery(name), topics.deadLetters(name))
                    .filter(topic -> exists(admin, topic))
                    .toList();
        }
        config.sources().forEach(this::refuseIfMoving);
        Map<String, Long> names = countOpenRows();
        RemainingState found = new RemainingState(
                names.values().stream().mapToLong(Long::longValue).sum(),
                names,
                countPauses(),
                existingTopics.contains(topics.deadLetters(name))
                        ? new DeadLetterReader(config, name)
                                .listWithoutPayloads(DeadLetterFilter.ALL)
                                .size()
                        : 0,
                existingTopics);
        if (request.dryRun()) {
            return found;
        }
        try (SyncProducer producer = new SyncProducer(config)) {
            producer.write(List.of(auditRecord(request)));
        }
        // Before the start is deleted, by which status would remind the operator of an interrupted run.
        Enrollments enrollments = new Enrollments(config);
        enrollments.forget(name);
        enrollments.notifyRouters();
        config.sources().forEach(this::clearTables);
        ForgetRequests.sendForSubscription(config, name);
        if (found.deadLetters() > 0) {
            clearLetters(request);
        }
        new RecordedSubscriptions(config).forget(name);
        return found;
    }

    /** A listing would omit a topic that ACLs hide. */
    private boolean exists(Admin admin, String topic) {
        try {
            return AdminCalls.describeExisting(admin, List.of(topic)).containsKey(topic);
        } catch (TopicAuthorizationException _) {
            String grant = KafkaErrors.grantAdvice(config.kafka().bootstrapServers(), "Describe", "--topic " + topic);
            throw new StartRefused("ACLs hide topic %s, so nothing was deleted. %s".formatted(topic, grant));
        }
    }

    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
    private void refuseIfRunning(Admin admin) {
        // The listing omits groups that ACLs hide. Asking for such a group by name fails instead.
        for (SourceConfig source : config.sources()) {
            AdminCalls.committedOffsets(admin, config.namespace().executorGroup(name, source.name()));
        }
        String prefix = config.namespace().executorGroup(name, "");
        for (var group : AdminCalls.await(admin.listConsumerGroups().all())) {
            boolean isIdle = group.state()
                    .filter(state -> state == ConsumerGroupState.EMPTY || state == ConsumerGroupState.DEAD)
                    .isPresent();
            if (group.groupId().startsWith(prefix) && !isIdle) {
                throw new StartRefused(
                        "an executor still runs subscription %s (group %s): restart it without the subscription first"
                                .formatted(name, group.groupId()));
            }
        }
    }

    /** Half a move would be left. */
    private void refuseIfMoving(SourceConfig source) {
        for (PatternWait wait : new OperatorDatabase(source)
                .call("reading the waits of subscriptions", new PatternTable(source.tables())::waits)) {
            if (wait.holdsUp(name)) {
                throw new StartRefused("a move has not finished. First run: " + wait.move());
            }
        }
    }

    private Map<String, Long> countOpenRows() {
        Map<String, Long> names = new TreeMap<>();
        for (SourceConfig source : config.sources()) {
            String sql = "SELECT coalesce(event_name, ''), count(*) FROM %s WHERE %s GROUP BY 1"
                    .formatted(source.tables().qualified(TableNames.DELIVERY), OPEN);
            new OperatorDatabase(source)
                    .call(
                            "counting rows of subscription " + name,
                            connection -> Sql.map(connection, sql, String.class, row -> row.getLong(2), name))
                    .forEach((event, rows) -> names.merge(event, rows, Long::sum));
        }
        return names;
    }

    private long countPauses() {
        long rows = 0;
        for (SourceConfig source : config.sources()) {
            String sql = "SELECT count(*) FROM %s WHERE subscription = ?"
                    .formatted(source.tables().qualified("pause"));
            rows += new OperatorDatabase(source)
                    .one("counting rows of subscription " + name, sql, row -> row.getLong(1), name);
        }
        return rows;
    }

    private void clearTables(SourceConfig source) {
        TableNames tables = source.tables();
        new OperatorDatabase(source).call("forgetting subscription " + name, connection -> {
            int cancelled;
            do {
                cancelled = Sql.run(
                        connection, NamedSql.of(tables).with("is_open", OPEN).fill(CANCEL), name);
            } while (cancelled > 0);
            new CorrectionTable(tables).delete(connection, name);
            new PatternTable(tables).forget(connection, name);
            SubscriptionStartTable starts = new SubscriptionStartTable(connection, tables);
            if (starts.isUsable()) {
                starts.delete(name);
            }
            String forgetLimits = tables.qualified("forget_limits");
            if (Sql.isTrue(connection, MAY_CALL, forgetLimits + "(text)")) {
                Sql.run(connection, "SELECT " + forgetLimits + "(?)", name);
            }
            return Sql.run(
                    connection, "DELETE FROM %s WHERE subscription = ?".formatted(tables.qualified("pause")), name);
        });
    }

    private void clearLetters(Replay.OperatorRequest request) {
        Replay.ActionReport report = new DeadLetterAdmin(config).forget(name, request);
        if (report.completion() != Replay.Completion.COMPLETE) {
            throw new OperationFailedException("not all dead letters of %s were deleted (%s %s): run it again"
                    .formatted(name, report.completion(), report.because()));
        }
    }

    private ProducerRecord<byte[], byte[]> auditRecord(Replay.OperatorRequest request) {
        String line = "forgotten: subscription=%s by=%s why=%s".formatted(name, request.operator(), request.why());
        return SyncProducer.auditRecord(topics, OperationsKey.FORGOTTEN, name + "/" + request.id(), line);
    }
}
