package io.tailrace.kafka.topic;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.ClientSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.Partitioner;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;

/**
 * Maps record keys to partitions by the original partition count of Tailrace's own topics. Writers and consumer groups
 * ignore partitions that were added later, so no key moves and the router's inputs stay co-partitioned with its stores.
 * Immutable.
 */
public final class KeyPartitions {

    /** The client setting that carries Tailrace's configuration to the plug-ins below. */
    private static final String CONFIG_SETTING = "tailrace.key.partitions";

    private final int count;
    private final Set<String> configuredTopics;

    /** Includes the topics of subscriptions that only other processes know. */
    private final Pattern subscriptionTopicPattern;

    /** Uses the count in {@code topics.partitions}, which {@link PartitionCountCheck} verifies at each start. */
    public KeyPartitions(TailraceConfig config) {
        Topics topics = config.topicNames();
        this.count = config.topics().partitions();
        this.configuredTopics = new TopicCatalog(topics, config.topics())
                .routerTopics(config.subscriptionNames()).stream()
                        .map(TopicSpec::name)
                        .filter(name -> !name.equals(topics.auditFeed()) && !name.equals(topics.operations()))
                        .collect(Collectors.toSet());
        this.subscriptionTopicPattern = Pattern.compile(
                Pattern.quote(config.namespace().value()) + "\\.(?!(raw|events|audit)\\.)[^.]+\\.(retry|redelivery)");
    }

    /** Returns the partition that Kafka's default partitioner chooses among {@code count} partitions. */
    public static int partitionFor(byte[] key, int count) {
        return Utils.toPositive(Utils.murmur2(key)) % count;
    }

    /** Returns a key that begins with the prefix and belongs to the given one of {@code count} partitions. */
    public static byte[] keyFor(String prefix, int partition, int count) {
        return IntStream.iterate(0, n -> n + 1)
                .mapToObj(n -> Bytes.utf8(prefix + n).array())
                .filter(key -> partitionFor(key, count) == partition)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns the original partition count for operator commands, whose {@code topics.partitions} is not verified.
     *
     * @param actual the current partition count of one of Tailrace's own topics
     * @throws io.tailrace.contract.StartRefused while the namespace grows
     */
    public static int originalCount(TailraceConfig config, int actual) {
        return PartitionHistory.read(config)
                .requireReady()
                .stored()
                .map(stored -> Math.min(actual, stored.count()))
                .orElse(actual);
    }

    /** False for a partition that was added to one of Tailrace's own topics. */
    public boolean isUsed(TopicPartition partition) {
        return partition.partition() < count || !isInternalTopic(partition.topic());
    }

    /** Sets the partition of a record for one of Tailrace's own topics. Returns other records unchanged. */
    public ProducerRecord<byte[], byte[]> assign(ProducerRecord<byte[], byte[]> record, Producer<?, ?> producer) {
        String topic = record.topic();
        if (record.partition() != null || !isInternalTopic(topic)) {
            return record;
        }
        // A route may lead to a smaller topic that is only named like a subscription's.
        int used = configuredTopics.contains(topic)
                ? count
                : Math.min(count, producer.partitionsFor(topic).size());
        int partition = record.key() == null ? 0 : partitionFor(record.key(), used);
        return new ProducerRecord<>(
                topic, partition, record.timestamp(), record.key(), record.value(), record.headers());
    }

    private boolean isInternalTopic(String topic) {
        // Called for every record, and the suffix rules out nearly all destinations without the pattern.
        boolean hasSuffix = topic.endsWith(".retry") || topic.endsWith(".redelivery");
        return configuredTopics.contains(topic)
                || (hasSuffix && subscriptionTopicPattern.matcher(topic).matches());
    }

    /** Makes a consumer use an assignor that calls {@link #withoutAddedPartitions}. */
    public static void useAssignor(
            Map<String, Object> settings, TailraceConfig config, Class<? extends ConsumerPartitionAssignor> assignor) {
        settings.put(CONFIG_SETTING, config);
        settings.put(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG, assignor.getName());
    }

    /** Producer settings for an operator's command that writes keyed records to Tailrace's own topics. */
    public static Map<String, Object> producerSettings(TailraceConfig config) {
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put(CONFIG_SETTING, config);
        settings.put(ProducerConfig.PARTITIONER_CLASS_CONFIG, OriginalCountPartitioner.class);
        return settings;
    }

    /** Returns the cluster metadata without the partitions that were added to Tailrace's own topics. */
    public static Cluster withoutAddedPartitions(Cluster cluster, Map<String, ?> settings) {
        KeyPartitions partitions = new KeyPartitions(config(settings));
        return only(cluster, each -> partitions.isUsed(new TopicPartition(each.topic(), each.partition())));
    }

    private static Cluster only(Cluster cluster, Predicate<PartitionInfo> isKept) {
        List<PartitionInfo> used = cluster.topics().stream()
                .flatMap(topic -> cluster.partitionsForTopic(topic).stream())
                .filter(isKept)
                .toList();
        return new Cluster(
                cluster.clusterResource().clusterId(),
                cluster.nodes(),
                used,
                cluster.unauthorizedTopics(),
                cluster.internalTopics());
    }

    private static TailraceConfig config(Map<String, ?> settings) {
        return (TailraceConfig) Objects.requireNonNull(settings.get(CONFIG_SETTING));
    }

    /** Partitions records by key hash over a topic's original partition count. */
    public static final class OriginalCountPartitioner implements Partitioner {
        private final Map<Integer, Integer> originalByActual = new ConcurrentHashMap<>();
        private Map<String, ?> settings = Map.of();

        @Override
        public void configure(Map<String, ?> configs) {
            settings = configs;
        }

        @Override
        public int partition(String topic, Object key, byte[] keyBytes, Object value, byte[] bytes, Cluster cluster) {
            int used = originalByActual.computeIfAbsent(
                    cluster.partitionCountForTopic(topic), actual -> originalCount(config(settings), actual));
            return keyBytes == null ? 0 : partitionFor(keyBytes, used);
        }

        @Override
        public void close() {}
    }

    /**
     * Kafka's cooperative sticky assignor, ignoring added partitions. Keeps the protocol name, which the
     * members of the last release use.
     */
    public static final class OriginalCountStickyAssignor extends CooperativeStickyAssignor implements Configurable {
        private static final Pattern HANDLER_SET = Pattern.compile("-handlers-[0-9a-f]{8}");

        private Map<String, ?> settings = Map.of();

        @Override
        public void configure(Map<String, ?> configs) {
            settings = configs;
        }

        /**
         * Spreads a subscription's redelivery topic by itself, because events are forwarded through it. It has fewer
         * partitions than the stream, so the oldest member would otherwise keep them all.
         */
        @Override
        public GroupAssignment assign(Cluster cluster, GroupSubscription members) {
            Cluster used = withoutAddedPartitions(cluster, settings);
            String ofCommands = config(settings).topicNames().redelivery(Topics.COMMANDS);
            Predicate<PartitionInfo> isApart = each ->
                    each.topic().endsWith(".redelivery") && !each.topic().equals(ofCommands);
            Map<String, List<TopicPartition>> merged = new HashMap<>();
            members.groupSubscription().keySet().forEach(member -> merged.put(member, new ArrayList<>()));
            super.assign(only(used, isApart.negate()), members)
                    .groupAssignment()
                    .forEach((member, share) -> merged.computeIfAbsent(member, _ -> new ArrayList<>())
                            .addAll(share.partitions()));
            Cluster apart = only(used, isApart);
            Map<String, Subscription> others = new HashMap<>(members.groupSubscription());
            Map<String, Subscription> takers = ofEachHandlerSet(others, apart);
            others.keySet().removeAll(takers.keySet());
            // The protocol lets a partition change hands only after its owner has given it up, which causes another
            // rebalance.
            Set<TopicPartition> owned = others.values().stream()
                    .flatMap(other -> other.ownedPartitions().stream())
                    .collect(Collectors.toSet());
            super.assign(apart, new GroupSubscription(takers))
                    .groupAssignment()
                    .forEach((member, share) -> share.partitions().stream()
                            .filter(partition -> !owned.contains(partition))
                            .forEach(merged.computeIfAbsent(member, _ -> new ArrayList<>())::add));
            Map<String, Assignment> assignments = new HashMap<>();
            merged.forEach((member, partitions) -> assignments.put(member, new Assignment(partitions)));
            return new GroupAssignment(assignments);
        }

        /**
         * Returns no more members than there are partitions, taken in turn from each set of handlers, so that a canary
         * among many old executors gets one. A member's id begins with its client id, which names its handlers.
         */
        private static Map<String, Subscription> ofEachHandlerSet(Map<String, Subscription> members, Cluster apart) {
            Map<String, List<String>> bySet = members.keySet().stream()
                    .sorted()
                    .collect(Collectors.groupingBy(member -> HANDLER_SET
                            .matcher(member)
                            .results()
                            .map(MatchResult::group)
                            .findFirst()
                            .orElse("")));
            int partitions = apart.topics().stream()
                    .filter(topic -> members.values().stream()
                            .anyMatch(each -> each.topics().contains(topic)))
                    .mapToInt(apart::partitionCountForTopic)
                    .sum();
            if (bySet.size() == 1 || partitions == 0) {
                return Map.copyOf(members);
            }
            Map<String, Integer> turns = new TreeMap<>();
            bySet.values().forEach(set -> set.forEach(member -> turns.put(member, set.indexOf(member))));
            return turns.entrySet().stream()
                    .sorted(Map.Entry.comparingByValue())
                    .limit(partitions)
                    .collect(Collectors.toMap(
                            Map.Entry::getKey, turn -> Objects.requireNonNull(members.get(turn.getKey()))));
        }
    }

    /** Kafka's range assignor, ignoring added partitions. Keeps the protocol name, as the last release does. */
    public static final class OriginalCountRangeAssignor extends RangeAssignor implements Configurable {
        private Map<String, ?> settings = Map.of();

        @Override
        public void configure(Map<String, ?> configs) {
            settings = configs;
        }

        @Override
        public GroupAssignment assign(Cluster cluster, GroupSubscription members) {
            return super.assign(withoutAddedPartitions(cluster, settings), members);
        }
    }
}
