package io.tailrace.operations.rename;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.SubscriptionRecords;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.RecordedSubscriptions;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicDefaults;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.operations.rename.SubscriptionRows.Open;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.subscription.SubscriptionCleaner;
import io.tailrace.postgres.Commits;
import io.tailrace.postgres.SubscriptionStartTable;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Renames a subscription whose executors are stopped. Opens its clients for each call. Thread-safe.
 *
 * <table>
 * <caption>The steps, each of which a second run repeats without harm</caption>
 * <tr><td>1</td><td>notes the new name, which stops the old one, holds the new one back, and tells a second run from a taken name</td></tr>
 * <tr><td>2</td><td>hands over the rows, in one transaction for each source; from here the new name repeats no event</td></tr>
 * <tr><td>3</td><td>hands over the enrollment and the offsets; the new name keeps the address, which the unread records have</td></tr>
 * <tr><td>4</td><td>sends the pending and dead rows again, because the router keeps them under the old name</td></tr>
 * <tr><td>5</td><td>forgets the old name, whose enrollment has kept the routers addressing until here, and notes the end</td></tr>
 * </table>
 */
public final class SubscriptionRenamer {

    private static final String PREFIX = OperationsKey.RENAMED.prefix();
    private static final String DONE = Renames.DONE;
    private static final long PROGRESS_ROWS = 100_000;

    /**
     * What the new name has taken over.
     *
     * @param topicsLeft the old name's topics, which the operator can delete
     * @param wasDone whether an earlier run had finished, so that this one did nothing
     */
    public record Result(long pending, long dead, long pauses, List<String> topicsLeft, boolean wasDone) {}

    private final TailraceConfig config;
    private final String from;
    private final String to;
    private final Clock clock;
    private final Consumer<String> progress;

    /**
     * @param config with all sources
     * @throws StartRefused if a name is invalid, or the old one is still configured
     */
    public SubscriptionRenamer(TailraceConfig config, String from, String to, Clock clock, Consumer<String> progress) {
        SubscriptionCleaner.requireValidName(from);
        SubscriptionCleaner.requireValidName(to);
        if (from.equals(to)) {
            throw new StartRefused("the new name is the same as the old one");
        }
        if (config.subscriptionNames().contains(from)) {
            throw new StartRefused("subscription %s is still configured: first change its name to %s in 'subscriptions'"
                    .formatted(from, to));
        }
        this.config = config;
        this.from = from;
        this.to = to;
        this.clock = clock;
        this.progress = progress;
    }

    /**
     * @throws StartRefused before any change, if an event could be lost or repeated
     * @throws io.tailrace.operations.OperationFailedException if a step fails; repeat the call
     */
    public Result rename(Replay.OperatorRequest request) {
        OperationsTopic operations = new OperationsTopic(config);
        Map<String, String> renames = operations.read(PREFIX);
        String noted = renames.getOrDefault(from, "");
        if (noted.equals(to + DONE) && !wasUndoneByRestore()) {
            return new Result(0, 0, 0, List.of(), true);
        }
        if (!noted.isEmpty() && !noted.replace(DONE, "").equals(to)) {
            String other = noted.replace(DONE, "");
            throw new StartRefused("subscription %s was renamed to %s: %srename that one"
                    .formatted(from, other, noted.endsWith(DONE) ? "" : "repeat that interrupted run, and then "));
        }
        renames.forEach((old, next) -> {
            if (!old.equals(from) && (next.equals(from) || next.equals(to))) {
                throw new StartRefused("another rename has not finished: first run tailrace subscriptions rename %s %s"
                        .formatted(old, next));
            }
        });
        SubscriptionCleaner cleaner = new SubscriptionCleaner(config, from);
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            config.eachSource().forEach(one -> requireStoppedAndPermitted(one, admin));
            if (noted.isEmpty()) {
                requireOnlyTheOldName(admin);
                requireRowsOfWaitingEvents();
            }
            config.eachSource().forEach(this::requirePayloads);
            List<String> topics = cleaner.forget(new Replay.OperatorRequest(request.id(), request.operator(), true))
                    .topics();
            Open open = countOpen(from).plus(countOpen(to));
            if (!request.dryRun()) {
                createTopics(admin);
                if (noted.isEmpty()) {
                    // The checks take time, and only the note keeps an executor from beginning the new name.
                    requireOnlyTheOldName(admin);
                }
                operations.write(PREFIX, Map.of(from, to));
                config.eachSource().forEach(one -> handOver(one, admin));
                recordNewName();
                cleaner.forget(request);
                operations.write(PREFIX, Map.of(from, to + DONE));
            }
            return new Result(open.pending(), open.dead(), open.pauses(), topics, false);
        }
    }

    /** The old name's start is deleted with the handover of its rows, and no executor stores it again. */
    private boolean wasUndoneByRestore() {
        return config.sources().stream()
                .anyMatch(source -> new OperatorDatabase(source)
                        .call(
                                "looking for subscription " + from,
                                connection -> new SubscriptionRows(connection, source.tables(), from).hasStart()));
    }

    private void requireStoppedAndPermitted(TailraceConfig one, Admin admin) {
        String group = new SubscriptionRecords(one, from).group();
        if (!AdminCalls.isKnownToBeIdle(admin, group)) {
            throw new StartRefused(
                    ("an executor still runs subscription %s, or ACLs hide its group %s: stop its executors first."
                                    + " One that was killed stays in the group until its session times out")
                            .formatted(from, group));
        }
        if (!new OperatorDatabase(one.source())
                .call(
                        "looking for the subscriptions' starts",
                        connection -> new SubscriptionStartTable(
                                        connection, one.source().tables())
                                .isUsable())) {
            throw new StartRefused(
                    "this role may not write the table subscription_start: grant what tailrace config print grants lists");
        }
    }

    /** Merging two subscriptions would mark events as handled that one of them still owes. */
    private void requireOnlyTheOldName(Admin admin) {
        if (!isKnown(from, admin, SubscriptionRows::exist)) {
            throw new StartRefused(
                    "no subscription %s has ever run: check the name with tailrace status".formatted(from));
        }
        if (isKnown(to, admin, SubscriptionRows::existBeyondFastPath)) {
            throw new StartRefused(
                    "the name %s is or was in use, so it cannot take over from %s: choose another name. %s"
                            .formatted(to, from, Renames.adviceAfterEarlyStart(from)));
        }
    }

    private interface RowCheck {
        boolean test(SubscriptionRows rows) throws SQLException;
    }

    private boolean isKnown(String name, Admin admin, RowCheck check) {
        return config.eachSource().stream()
                .anyMatch(one -> isInKafka(one, name, admin)
                        || new OperatorDatabase(one.source())
                                .call(
                                        "looking for subscription " + name,
                                        connection -> check.test(new SubscriptionRows(
                                                connection, one.source().tables(), name))));
    }

    /** A subscription is enrolled before it begins to read, unless its executors read the destinations. */
    private static boolean isInKafka(TailraceConfig one, String name, Admin admin) {
        return new SubscriptionRecords(one, name).hasBegun(admin)
                || new Enrollments(one).read(name).isPresent();
    }

    /** Only inbox rows are handed over, and the offsets are past the events that wait in the router. */
    private void requireRowsOfWaitingEvents() {
        LaneView<Optional<UUID>> lanes = new LaneView<>(
                StoredValues::changelogKey,
                (lane, _) -> lane.channel().equals(from),
                record -> StoredValues.changelogValue(record, StoredRow::read)
                        .record()
                        .headers()
                        .text(HeaderName.CE_ID)
                        .flatMap(OperatorDatabase::parseUuid),
                Integer.MAX_VALUE);
        try {
            new CompactedTopicReader(config.kafka(), StoredRowPrefix.changelog(config.namespace()))
                    .scan(_ -> true, TopicScanner.READ_TIMEOUT, lanes::apply);
        } catch (UnknownTopicOrPartitionException noRouterHasRun) {
            return;
        }
        for (TailraceConfig one : config.eachSource()) {
            List<UUID> waiting = lanes.lanes().entrySet().stream()
                    .filter(lane -> lane.getKey().source().equals(one.ceSource()))
                    .flatMap(lane -> lane.getValue().values().stream().flatMap(Optional::stream))
                    .toList();
            List<UUID> lost = new OperatorDatabase(one.source())
                    .call(
                            "looking for the rows of waiting events",
                            connection -> new SubscriptionRows(
                                            connection, one.source().tables(), from)
                                    .lacking(waiting));
            if (!lost.isEmpty()) {
                throw new StartRefused(
                        ("the inbox has lost the rows of %d of the waiting events of %s, such as %s. Under the old name,"
                                        + " run tailrace reconcile --since, or let them finish, and then rename it")
                                .formatted(lost.size(), from, lost.getFirst()));
            }
        }
    }

    /** The old name's dead letters and waiting rows may be the last copies of their payloads. */
    private void requirePayloads(TailraceConfig one) {
        List<UUID> lost = new Reconciliation(one, clock).withoutPayload(named(from));
        if (!lost.isEmpty()) {
            throw new StartRefused(
                    ("the raw topic and the outbox no longer have %d of the waiting and dead events of %s, such as %s."
                                    + " Under the old name, let them finish, or replay or discard them, and then rename it")
                            .formatted(lost.size(), from, lost.getFirst()));
        }
    }

    private Open countOpen(String name) {
        return config.sources().stream()
                .map(source -> new OperatorDatabase(source)
                        .call(
                                "counting rows of subscription " + name,
                                connection -> new SubscriptionRows(connection, source.tables(), name).countOpen()))
                .reduce(Open.NONE, Open::plus);
    }

    private void createTopics(Admin admin) {
        // The partitions are fitted first, because a failure there must not leave the default count.
        TailraceConfig fitted = TopicDefaults.fitted(config.with(TopicDefaults.fitPartitions(admin, config)));
        new TopicProvisioner(
                        admin,
                        config.kafka().bootstrapServers(),
                        config.topics().autoCreate())
                .ensure(new TopicCatalog(fitted).restorableTopics(to));
    }

    private void handOver(TailraceConfig one, Admin admin) {
        new OperatorDatabase(one.source()).call("renaming subscription " + from, connection -> {
            connection.setAutoCommit(false);
            new SubscriptionRows(connection, one.source().tables(), from).handOverTo(to, rows -> {
                if (rows % PROGRESS_ROWS == 0) {
                    progress.accept("copied %d inbox rows".formatted(rows));
                }
            });
            Commits.commit(connection);
            return true;
        });
        SubscriptionRecords successor = new SubscriptionRecords(one, to);
        // Once the new name counts as begun, its enrollment and its offsets may have moved on.
        if (isInKafka(one, from, admin) && !successor.hasBegun(admin)) {
            Enrollments enrollments = new Enrollments(one);
            enrollments.read(from).ifPresent(enrollment -> enrollments.write(to, enrollment));
            new SubscriptionRecords(one, from).handOverTo(successor, admin);
        }
        new Reconciliation(one, clock).run(named(to), Optional.empty(), false);
    }

    /** Only handlers may declare the subscription, and its inbox rows need no patterns. */
    private static SubscriptionConfig named(String name) {
        return new SubscriptionConfig(name, List.of(RoutePattern.ALL));
    }

    /** Without this record, the secrets of events that the new name still owes could be scrubbed before it starts. */
    private void recordNewName() {
        RecordedSubscriptions recorded = new RecordedSubscriptions(config);
        Map<String, SubscriptionConfig> all = recorded.read();
        SubscriptionConfig old = all.get(from);
        if (old != null && !all.containsKey(to)) {
            recorded.write(new SubscriptionConfig(to, old.events(), old.from(), old.workers(), old.retry()));
        }
    }
}
