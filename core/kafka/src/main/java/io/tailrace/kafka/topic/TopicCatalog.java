package io.tailrace.kafka.topic;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.topic.TopicSpec.Cleanup;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Lists the Kafka topics that each part of Tailrace needs, with their required settings.
 *
 * <p>Raw topics are limited to {@code topics.max-message-bytes}; the engine omits the payload of a larger row. Topics
 * that carry additional headers allow {@value TopicsConfig#OVERHEAD_BYTES} more bytes, so a record that fits a raw
 * topic fits them too. Retry and redelivery topics have unlimited retention and are trimmed only below committed
 * offsets. Only the raw topics are compressed, because some of the users' clients lack Kafka's codecs.
 *
 * <p>The {@code subscriptions} parameters must not include {@code commands}.
 */
public record TopicCatalog(Topics topics, TopicsConfig config, int destinationPartitions) {

    public TopicCatalog {
        Objects.requireNonNull(topics, "topics");
        Objects.requireNonNull(config, "config");
    }

    /** Gives destinations the count of the other topics, as a stated {@code topics.partitions} does. */
    public TopicCatalog(Topics topics, TopicsConfig config) {
        this(topics, config, config.partitions());
    }

    public TopicCatalog(TailraceConfig config) {
        this(config.topicNames(), config.topics(), TopicDefaults.destinationPartitions(config));
    }

    /** Returns the topics that the engine writes, and the operations topic. */
    public List<TopicSpec> engineTopics() {
        return List.of(rawEvents(), rawCommands(), positions(), operations());
    }

    /** Returns the topics that the router reads or writes, except destinations. */
    public List<TopicSpec> routerTopics(List<String> subscriptions) {
        List<TopicSpec> all = new ArrayList<>(List.of(rawEvents(), rawCommands(), operations(), auditFeed()));
        all.addAll(routerOutputTopics(subscriptions));
        return List.copyOf(all);
    }

    /**
     * Returns the topics that the router writes, except destinations, the audit feed and changelogs.
     */
    public List<TopicSpec> routerOutputTopics(List<String> subscriptions) {
        List<TopicSpec> all = new ArrayList<>(List.of(commands()));
        List.of(Topics.EVENTS, Topics.COMMANDS).forEach(channel -> all.addAll(channelTopics(channel)));
        subscriptions.forEach(channel -> all.addAll(channelTopics(channel)));
        return List.copyOf(all);
    }

    /**
     * Returns the topics of a channel that are recreated while the parts run. The tables hold their rows, so {@code
     * tailrace reconcile} can restore them. The retry topic of commands is not among them, because the router's
     * topology cannot run without it.
     */
    public List<TopicSpec> restorableTopics(String channel) {
        return switch (channel) {
            case Topics.EVENTS -> List.of();
            case Topics.COMMANDS -> List.of(commands(), redelivery(channel), deadLetters(channel));
            default -> channelTopics(channel);
        };
    }

    /** Returns the topics that the executor reads or writes, except destinations. */
    public List<TopicSpec> executorTopics(List<String> subscriptions) {
        List<TopicSpec> all = new ArrayList<>(List.of(commands(), operations()));
        Stream.concat(Stream.of(Topics.COMMANDS), subscriptions.stream())
                .forEach(channel -> all.addAll(List.of(retry(channel), redelivery(channel))));
        return List.copyOf(all);
    }

    /** Returns the topics of all parts. */
    public List<TopicSpec> all(List<String> subscriptions) {
        return Stream.of(engineTopics(), routerTopics(subscriptions), executorTopics(subscriptions))
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /**
     * Returns the spec for creating a destination, the subscriptions' stream or the audit feed. Do not verify against it: the topic's owner chooses the partition
     * count.
     */
    public TopicSpec destination(String topic) {
        if (topic.equals(topics.auditFeed())) {
            return auditFeed();
        }
        return new TopicSpec(
                topic,
                destinationPartitions,
                config.replication(),
                config.minInsyncReplicas(),
                Cleanup.DELETE,
                config.rawRetention().toMillis(),
                topic.equals(topics.subscriptionStream()) ? config.maxCarriedBytes() : config.maxMessageBytes());
    }

    /** The subscriptions' stream, which has at least so many partitions. */
    public TopicSpec subscriptionStream(int partitions) {
        return new TopicCatalog(topics, config, partitions)
                .destination(topics.subscriptionStream())
                .allowingMorePartitions();
    }

    /** The topic of captured outbox rows. */
    public TopicSpec rawEvents() {
        return retentionSpec(topics.rawEvents(), config.rawRetention().toMillis(), config.maxMessageBytes())
                .compressed(true);
    }

    /** The topic of captured command rows and control messages. */
    public TopicSpec rawCommands() {
        return retentionSpec(topics.rawCommands(), config.rawRetention().toMillis(), config.maxMessageBytes())
                .compressed(true);
    }

    /** The topic of commands that are due. */
    public TopicSpec commands() {
        return retentionSpec(topics.commands(), config.rawRetention().toMillis(), config.maxCarriedBytes());
    }

    /** The topic of a channel's executor replies, replays and notices of waiting rows. */
    public TopicSpec retry(String channel) {
        return retentionSpec(topics.retry(channel), TopicSpec.FOREVER, config.maxCarriedBytes());
    }

    /** The topic on which the router dispatches a channel's rows again. */
    public TopicSpec redelivery(String channel) {
        return retentionSpec(topics.redelivery(channel), TopicSpec.FOREVER, config.maxCarriedBytes());
    }

    /** The topic of a channel's dead letters, partitioned by row id. */
    public TopicSpec deadLetters(String channel) {
        return compactedSpec(
                        topics.deadLetters(channel),
                        Cleanup.COMPACT_DELAYED,
                        config.partitions(),
                        config.maxCarriedBytes())
                .allowingMorePartitions();
    }

    /** The topic of copies of delivered events. */
    public TopicSpec auditFeed() {
        return retentionSpec(topics.auditFeed(), config.rawRetention().toMillis(), config.maxCarriedBytes())
                .allowingMorePartitions();
    }

    /** The topic of the engines' WAL positions. */
    public TopicSpec positions() {
        return compactedSpec(topics.positions(), Cleanup.COMPACT, 1, config.maxMessageBytes())
                .allowingMorePartitions();
    }

    /** The topic of operator actions and internal state, such as offset checkpoints. Every start reads it. */
    public TopicSpec operations() {
        return compactedSpec(topics.operations(), Cleanup.COMPACT_SOON, 1, config.maxMessageBytes())
                .allowingMorePartitions();
    }

    private List<TopicSpec> channelTopics(String channel) {
        return channel.equals(Topics.EVENTS)
                ? List.of(retry(channel), deadLetters(channel))
                : List.of(retry(channel), redelivery(channel), deadLetters(channel));
    }

    private TopicSpec retentionSpec(String name, long retentionMs, int maxMessageBytes) {
        return new TopicSpec(
                name,
                config.partitions(),
                config.replication(),
                config.minInsyncReplicas(),
                Cleanup.DELETE,
                retentionMs,
                maxMessageBytes);
    }

    public TopicSpec compactedSpec(String name, Cleanup cleanup, int partitions, int maxMessageBytes) {
        return new TopicSpec(
                name,
                partitions,
                config.replication(),
                config.minInsyncReplicas(),
                cleanup,
                TopicSpec.FOREVER,
                maxMessageBytes);
    }
}
