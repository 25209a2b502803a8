package io.tailrace.executor.inbound;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks Kafka about the sender's topics and the own subscriptions. It has a thread, so that no batch waits for it. Thread-safe. */
final class KafkaWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaWatch.class);

    private static final Duration INTERVAL = Duration.ofSeconds(2);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);

    /** A topic as Kafka describes it. */
    record Topic(String id, List<TopicPartition> partitions, Set<Integer> leaderless) {

        static Topic of(TopicDescription topic) {
            return new Topic(
                    topic.topicId().toString(),
                    IntStream.range(0, topic.partitions().size())
                            .mapToObj(number -> new TopicPartition(topic.name(), number))
                            .toList(),
                    topic.partitions().stream()
                            .filter(each ->
                                    each.leader() == null || each.leader().isEmpty())
                            .map(TopicPartitionInfo::partition)
                            .collect(Collectors.toSet()));
        }

        Stream<TopicPartition> withLeader() {
            return partitions.stream().filter(each -> !leaderless.contains(each.partition()));
        }
    }

    /**
     * What Kafka said a moment ago.
     *
     * @param problems by topic, why it is not among {@code topics}
     * @param missing the topics that are known not to exist
     * @param ends the high watermarks that are known
     * @param obstacle why no event may be inserted now
     */
    record View(
            Map<String, Topic> topics,
            Map<String, String> problems,
            Set<String> missing,
            Map<TopicPartition, Long> ends,
            Optional<String> obstacle) {}

    private final TailraceConfig config;
    private final Set<String> topics;
    private final Admin admin;
    private final BackgroundLoop loop;
    private volatile @Nullable View latest;

    /** These would skip the events that arrive before their first start. Used only by the loop's thread. */
    private final List<String> unstarted = new ArrayList<>();

    KafkaWatch(TailraceConfig config, Set<String> topics) {
        this.config = config;
        this.topics = topics;
        config.subscriptions().stream()
                .filter(subscription -> subscription.from() == SubscriptionConfig.From.LATEST)
                .forEach(subscription -> unstarted.add(subscription.name()));
        this.admin = KafkaClients.admin(ClientSettings.withShortTimeouts(config.kafka(), CALL_TIMEOUT));
        this.loop = BackgroundLoop.every("tailrace-receiver-watch", INTERVAL, this::look, this::fail);
    }

    void start() {
        loop.start();
    }

    /** Empty until Kafka has first answered or failed. */
    Optional<View> latest() {
        return Optional.ofNullable(latest);
    }

    /** Asks Kafka now, on the caller's thread. Empty if the topic does not exist. */
    Optional<Topic> describe(String topic) {
        return Optional.ofNullable(
                        AdminCalls.describeExisting(admin, List.of(topic)).get(topic))
                .map(Topic::of);
    }

    /** Asks Kafka now, on the caller's thread. */
    Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions, OffsetSpec spec) {
        return AdminCalls.listOffsets(admin, partitions, spec);
    }

    /** Asks Kafka now for the last stable offsets, after which the records of open transactions are still to come. */
    Map<TopicPartition, Long> stableEnds(Collection<TopicPartition> partitions) {
        return AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
    }

    private void look() {
        Map<String, Topic> found = new HashMap<>();
        Map<String, String> problems = new HashMap<>();
        Set<String> missing = new HashSet<>();
        admin.describeTopics(topics).topicNameValues().forEach((name, future) -> {
            try {
                found.put(name, Topic.of(AdminCalls.await(future)));
            } catch (UnknownTopicOrPartitionException _) {
                missing.add(name);
                problems.put(name, "the topic does not exist; check its name, or let its sender create it");
            } catch (KafkaException e) {
                problems.put(name, explain(e));
            }
        });
        latest = new View(found, problems, missing, ends(found.values()), obstacle());
    }

    /** They only serve the lag and the barriers, so an end that cannot be read keeps its last value. */
    private Map<TopicPartition, Long> ends(Collection<Topic> found) {
        Map<TopicPartition, Long> ends = new HashMap<>(latest().map(View::ends).orElse(Map.of()));
        ends.keySet()
                .retainAll(found.stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .collect(Collectors.toSet()));
        try {
            ends.putAll(offsets(found.stream().flatMap(Topic::withLeader).toList(), OffsetSpec.latest()));
        } catch (KafkaException e) {
            LOG.debug("The end offsets of the received topics cannot be read", e);
        }
        return ends;
    }

    private Optional<String> obstacle() {
        try {
            unstarted.removeIf(this::hasStarted);
            if (!unstarted.isEmpty()) {
                return Optional.of(
                        "subscription %s has from: latest and has never run, so it would skip these events; start an executor with its handlers"
                                .formatted(unstarted.getFirst()));
            }
            return Optional.empty();
        } catch (KafkaException e) {
            return Optional.of("the state of the subscriptions is unknown. " + explain(e));
        }
    }

    private boolean hasStarted(String subscription) {
        String group =
                config.namespace().executorGroup(subscription, config.source().name());
        return new GroupOffsetInitializer(admin, config, group)
                .hasStarted(config.topicNames().redelivery(subscription));
    }

    private String explain(KafkaException error) {
        if (error instanceof InterruptException) {
            throw error;
        }
        return KafkaErrors.describe(error, config.kafka(), "Describe");
    }

    /** An outdated view must not keep the way open. */
    private void fail(Throwable bug) {
        latest = new View(Map.of(), Map.of(), Set.of(), Map.of(), Optional.of("Kafka cannot be asked: " + bug));
        LOG.error("Unexpected error while looking at the received topics; will retry", bug);
    }

    @Override
    public void close() {
        loop.stopNow();
        admin.close(Duration.ZERO);
    }
}
