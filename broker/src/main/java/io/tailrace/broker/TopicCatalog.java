package io.tailrace.broker;

import io.tailrace.broker.TopicSpec.Cleanup;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.name.Topics;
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
 * offsets.
 *
 * <p>The {@code subscriptions} parameters must not include {@code commands}.
 */
public record TopicCatalog(Topics topics, TopicsConfig config) {

    public TopicCatalog {
        Objects.requireNonNull(topics, "topics");
        Objects.requireNonNull(config, "config");
    }

    /** Returns the topics that the engine writes, and the operations topic. */
    public List<TopicSpec> engine() {
        return List.of(rawEvents(), rawCommands(), positions(), operations());
    }

    /** Returns the topics that the router reads or writes, except destinations. */
    public List<TopicSpec> router(List<String> subscriptions) {
        List<TopicSpec> all = new ArrayList<>(List.of(rawEvents(), rawCommands(), operations()));
        all.addAll(routerWrites(subscriptions));
        return List.copyOf(all);
    }

    /**
     * Returns the topics that the router writes, except destinations and changelogs. The router consumes no rows while
     * any of them is unwritable.
     */
    public List<TopicSpec> routerWrites(List<String> subscriptions) {
        List<TopicSpec> all = new ArrayList<>(List.of(commands(), auditFeed()));
        List.of(Topics.EVENTS, Topics.COMMANDS).forEach(x -> all.addAll(of(x)));
        subscriptions.forEach(x -> all.addAll(of(x)));
        return List.copyOf(all);
    }

    /** Returns the topics that the executor reads or writes, except destinations. */
    public List<TopicSpec> executor(List<String> subscriptions) {
        List<TopicSpec> all = new ArrayList<>(List.of(commands(), operations()));
        Stream.concat(Stream.of(Topics.COMMANDS), subscriptions.stream())
                .forEach(x -> all.addAll(List.of(retry(x), redelivery(x))));
        return List.copyOf(all);
    }

    /** Returns the topics of all parts. */
    public List<TopicSpec> all(List<String> subscriptions) {
        return Stream.of(engine(), router(subscriptions), executor(subscriptions))
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /**
     * Returns the spec for creating a destination. Do not verify against it: the topic's owner chooses the partition
     * count.
     */
    public TopicSpec destination(String topic) {
        return delete(topic, config.rawRetention().toMillis(), config.maxMessageBytes());
    }

    /** The topic of captured outbox rows. */
    public TopicSpec rawEvents() {
        return delete(topics.rawEvents(), config.rawRetention().toMillis(), config.maxMessageBytes());
    }

    /** The topic of captured command rows and control messages. */
    public TopicSpec rawCommands() {
        return delete(topics.rawCommands(), config.rawRetention().toMillis(), config.maxMessageBytes());
    }

    /** The topic of commands that are due. */
    public TopicSpec commands() {
        return delete(topics.commands(), config.rawRetention().toMillis(), config.maxCarriedBytes());
    }

    /** The topic of a channel's executor replies, replays and notices of waiting rows. */
    public TopicSpec retry(String x) {
        return delete(topics.retry(x), TopicSpec.FOREVER, config.maxCarriedBytes());
    }

    /** The topic on which the router dispatches a channel's rows again. */
    public TopicSpec redelivery(String x) {
        return delete(topics.redelivery(x), TopicSpec.FOREVER, config.maxCarriedBytes());
    }

    /** The topic of a channel's dead letters, partitioned by row id. */
    public TopicSpec deadLetters(String x) {
        return compact(topics.deadLetters(x), Cleanup.COMPACT_DELAYED, config.partitions(), config.maxCarriedBytes())
                .growable();
    }

    /** The topic of copies of delivered events. */
    public TopicSpec auditFeed() {
        return delete(topics.auditFeed(), config.rawRetention().toMillis(), config.maxCarriedBytes())
                .growable();
    }

    /** The topic of the engines' WAL positions. */
    public TopicSpec positions() {
        return compact(topics.positions(), Cleanup.COMPACT, 1, config.maxMessageBytes())
                .growable();
    }

    /** The topic of operator actions and internal state, such as offset checkpoints. */
    public TopicSpec operations() {
        return compact(topics.operations(), Cleanup.COMPACT, 1, config.maxMessageBytes())
                .growable();
    }

    private List<TopicSpec> of(String x) {
        return x.equals(Topics.EVENTS)
                ? List.of(retry(x), deadLetters(x))
                : List.of(retry(x), redelivery(x), deadLetters(x));
    }

    private TopicSpec delete(String name, long retentionMs, int maxMessageBytes) {
        return new TopicSpec(
                name,
                config.partitions(),
                config.replication(),
                config.minInsyncReplicas(),
                Cleanup.DELETE,
                retentionMs,
                maxMessageBytes);
    }

    TopicSpec compact(String name, Cleanup cleanup, int partitions, int maxMessageBytes) {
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
