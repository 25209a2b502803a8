package io.tailrace.operations.topics;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.operations.rename.Renames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/**
 * The topics and consumer groups that a namespace has on a cluster. Subscriptions are found by their topics, because a
 * configuration may lack those that applications declare and those that were removed. Immutable.
 *
 * @param config has all sources, and the count to which keys are mapped
 * @param partitionCounts of those of Tailrace's own topics that exist and are partitioned by key, without the changelogs
 */
public record Inventory(TailraceConfig config, List<String> subscriptions, Map<String, Integer> partitionCounts) {

    /**
     * A group that takes the records of a topic between router and executors.
     *
     * @param source the {@code ce_source} of the records that it takes; empty if it takes all
     */
    public record Reader(String group, String topic, Optional<String> source) {}

    public static Inventory read(Admin admin, TailraceConfig config) {
        Topics topics = config.topicNames();
        String prefix = config.namespace().value() + ".";
        Set<String> visible = AdminCalls.await(admin.listTopics().names());
        // One such topic alone may be a destination that is only named like a subscription's.
        Stream<String> found = visible.stream()
                .filter(topic -> topic.startsWith(prefix))
                .map(topic -> topic.substring(prefix.length()).split("\\.", 2)[0])
                .filter(name -> Topics.isSubscriptionName(name)
                        && Stream.of(topics.retry(name), topics.redelivery(name), topics.deadLetters(name))
                                        .filter(visible::contains)
                                        .count()
                                > 1);
        List<String> subscriptions = Stream.concat(config.subscriptionNames().stream(), found)
                .distinct()
                .sorted()
                .toList();
        List<String> keyed = new TopicCatalog(topics, config.topics())
                .routerTopics(subscriptions).stream()
                        .map(TopicSpec::name)
                        .filter(topic -> !topic.equals(topics.operations()))
                        .toList();
        Map<String, Integer> counts = new TreeMap<>();
        AdminCalls.describeExisting(admin, keyed)
                .forEach((name, topic) -> counts.put(name, topic.partitions().size()));
        return new Inventory(config, subscriptions, counts);
    }

    /** Returns the subscriptions without their former names, whose topics may still exist. */
    public List<String> currentSubscriptions() {
        Renames renames = Renames.read(config);
        return subscriptions.stream()
                .filter(name -> !renames.isFormerName(name))
                .toList();
    }

    public List<String> channels() {
        return Stream.concat(Stream.of(Topics.EVENTS, Topics.COMMANDS), subscriptions.stream())
                .toList();
    }

    public List<String> rawTopics() {
        return List.of(config.topicNames().rawEvents(), config.topicNames().rawCommands());
    }

    public List<String> deadLetterTopics() {
        return channels().stream()
                .map(config.topicNames()::deadLetters)
                .filter(partitionCounts::containsKey)
                .toList();
    }

    /** Returns the partitions of a topic to which keys are mapped, without any that were added. */
    public List<TopicPartition> usedPartitions(String topic) {
        return partitions(topic, Math.min(config.topics().partitions(), partitionCounts.getOrDefault(topic, 0)));
    }

    public static List<TopicPartition> partitions(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
    }

    /** Returns the router for each retry topic, and each source's executors for the topics that dispatch rows. */
    public List<Reader> readers() {
        Topics topics = config.topicNames();
        List<Reader> readers = new ArrayList<>();
        for (String channel : channels()) {
            readers.add(new Reader(config.namespace().routerApplicationId(), topics.retry(channel), Optional.empty()));
            if (channel.equals(Topics.EVENTS)) {
                continue;
            }
            for (TailraceConfig source : config.eachSource()) {
                String group = config.namespace()
                        .executorGroup(channel, source.source().name());
                if (channel.equals(Topics.COMMANDS)) {
                    readers.add(new Reader(group, topics.commands(), Optional.of(source.ceSource())));
                }
                readers.add(new Reader(group, topics.redelivery(channel), Optional.of(source.ceSource())));
            }
        }
        readers.removeIf(reader -> !partitionCounts.containsKey(reader.topic()));
        return readers;
    }

    /** Returns the groups that read {@link Topics#doneNotes} to erase secrets. */
    public List<String> scrubGroups() {
        return config.sources().stream()
                .map(source -> config.namespace().scrubGroup(source.name()))
                .toList();
    }

    /** Returns all groups of the parts, also those that have never run. */
    public List<String> groups() {
        return Stream.concat(readers().stream().map(Reader::group), scrubGroups().stream())
                .distinct()
                .toList();
    }
}
