package io.tailrace.operations.rename;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.SubscriptionRecords;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicDefaults;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.StoredValues;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.operations.subscription.SubscriptionCleaner;
import io.tailrace.postgres.SubscriptionStartTable;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** What a rename and a move check and prepare before they hand events to another subscription. Stateless. */
final class HandOverChecks {

    private HandOverChecks() {}

    static void requireDistinctNames(String from, String to) {
        SubscriptionCleaner.requireValidName(from);
        SubscriptionCleaner.requireValidName(to);
        if (from.equals(to)) {
            throw new StartRefused("the new name is the same as the old one");
        }
    }

    static void requireStoppedAndPermitted(TailraceConfig one, Admin admin, String name) {
        String group = new SubscriptionRecords(one, name).group();
        if (!AdminCalls.isKnownToBeIdle(admin, group)) {
            throw new StartRefused(
                    ("an executor still runs subscription %s, or ACLs hide its group %s: stop its executors first."
                                    + " One that was killed stays in the group until its session times out")
                            .formatted(name, group));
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

    /** Only inbox rows are handed over, and the offsets are past the events that wait in the router. */
    static void requireRowsOfWaitingEvents(TailraceConfig config, String from) {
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
                        ("the inbox has lost the rows of %d of the waiting events of %s, such as %s. Under that name,"
                                        + " run tailrace reconcile --since, or let them finish, and then repeat the command")
                                .formatted(lost.size(), from, lost.getFirst()));
            }
        }
    }

    /** The old subscription's dead letters and waiting rows may be the last copies of their payloads. */
    static void requirePayloads(TailraceConfig one, String from, Predicate<UUID> isHandedOver, Clock clock) {
        List<UUID> lost = new Reconciliation(one, clock)
                .withoutPayload(named(from)).stream().filter(isHandedOver).toList();
        if (!lost.isEmpty()) {
            throw new StartRefused(
                    ("the raw topic and the outbox no longer have %d of the waiting and dead events of %s, such as %s."
                                    + " Under that name, let them finish, or replay or discard them, and then repeat the command")
                            .formatted(lost.size(), from, lost.getFirst()));
        }
    }

    static void createTopics(TailraceConfig config, Admin admin, String to) {
        // The partitions are fitted first, because a failure there must not leave the default count.
        TailraceConfig fitted = TopicDefaults.fitted(config.with(TopicDefaults.fitPartitions(admin, config)));
        new TopicProvisioner(
                        admin,
                        config.kafka().bootstrapServers(),
                        config.topics().autoCreate())
                .ensure(new TopicCatalog(fitted).restorableTopics(to));
    }

    /** Only handlers may declare the subscription, and its inbox rows need no patterns. */
    static SubscriptionConfig named(String name) {
        return new SubscriptionConfig(name, List.of(RoutePattern.ALL));
    }
}
