package io.tailrace.router.background;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.BackgroundTasks;
import io.tailrace.kafka.client.MarkerBugCheck;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicSnapshot;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.router.topology.RouterTopology;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports a Kafka transaction that outlives every timeout in one of Tailrace's topics. It blocks all committed reads,
 * and no client gets an error. Brokers since 4.3.0 leave one if a partition has no leader when a transaction ends
 * (KAFKA-20734). It may have been committed or aborted. If its producer writes to the partition again, that
 * transaction decides for both and nothing stays open, so silence here does not show that no row was lost or doubled.
 */
public final class HangingTransactionMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(HangingTransactionMonitor.class);

    /** Longer than the timeout of any transaction that Tailrace starts, and the broker's delay in aborting it. */
    private static final Duration INTERVAL = Duration.ofMinutes(2);

    private final TailraceConfig config;

    /** The first offset of each open transaction at the last check. */
    private Map<TopicPartition, Long> open = Map.of();

    private volatile Optional<String> problem = Optional.empty();

    public HangingTransactionMonitor(TailraceConfig config) {
        this.config = config;
    }

    /** Warns about brokers with the bug, and starts the checks. The caller closes the task, and then the client. */
    public BackgroundLoop start(Admin admin) {
        MarkerBugCheck.logOnce(admin, config.kafka());
        Duration interval = INTERVAL.plus(config.router().commitInterval().orElse(Duration.ZERO));
        return BackgroundTasks.start("hanging transactions", interval, interval, () -> check(admin));
    }

    /** Describes the hanging transactions; empty if there are none. Thread-safe. */
    public Optional<String> problem() {
        return problem;
    }

    public void check(Admin admin) {
        Map<TopicPartition, Long> before = open;
        // A failed check starts the observation again, because an outage also keeps transactions open.
        open = Map.of();
        open = openTransactions(admin);
        List<String> hanging = open.entrySet().stream()
                .filter(before.entrySet()::contains)
                .map(each -> each.getKey() + " from offset " + each.getValue())
                .sorted()
                .toList();
        Optional<String> found = hanging.stream()
                .findFirst()
                .map(first ->
                        ("a hanging Kafka transaction blocks %s and %s other partitions. Aborting it can lose rows, and"
                                        + " writing on can double them: see 'Hanging transactions' in docs/run/outages.md")
                                .formatted(first, hanging.size() - 1));
        if (found.isPresent() && problem.isEmpty()) {
            LOG.error("Rows are not delivered: {}; partitions={}", found.get(), hanging);
        } else if (found.isEmpty() && problem.isPresent()) {
            LOG.info("The hanging Kafka transaction has ended");
        }
        problem = found;
    }

    private Map<TopicPartition, Long> openTransactions(Admin admin) {
        Set<String> topics = Stream.concat(
                        new TopicCatalog(config.topicNames(), config.topics())
                                .routerTopics(config.subscriptionNames()).stream(),
                        RouterTopology.changelogs(config).stream())
                .map(TopicSpec::name)
                .collect(Collectors.toSet());
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        TopicSnapshot.describeByNames(admin, topics)
                .existing()
                .forEach((topic, description) -> description
                        .partitions()
                        .forEach(each -> latest.put(new TopicPartition(topic, each.partition()), OffsetSpec.latest())));
        Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, latest.keySet(), OffsetSpec.latest());
        Map<TopicPartition, Long> found = new HashMap<>();
        AdminCalls.await(admin.listOffsets(latest, new ListOffsetsOptions(IsolationLevel.READ_COMMITTED))
                        .all())
                .forEach((partition, stable) -> {
                    if (stable.offset() < ends.getOrDefault(partition, 0L)) {
                        found.put(partition, stable.offset());
                    }
                });
        return found;
    }
}
