package io.tailrace.executor.intake;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The consumer group, topics and record decoder that an {@link Intake} uses.
 *
 * <p>The topic list may grow. Every partition of a topic must have a committed offset before the topic is listed.
 * Immutable, apart from the live views of topics and topic ids.
 */
public final class Feed {

    private final String group;
    private final Supplier<List<String>> topics;
    private final RecordReader reader;
    private final Optional<String> clientId;
    private final Map<String, String> tags;

    private Feed(
            String group,
            Supplier<List<String>> topics,
            RecordReader reader,
            Map<String, String> tags,
            Optional<String> clientId) {
        this.tags = tags;
        this.clientId = clientId;
        this.group = group;
        this.topics = topics;
        this.reader = reader;
    }

    /**
     * Returns the settings for consuming due commands.
     *
     * @param generation of the commands topic, see {@link io.tailrace.broker.TopicGeneration}
     */
    public static Feed ofCommands(TailraceConfig config, int generation) {
        List<String> topics = Intake.topics(config);
        return new Feed(
                Intake.group(config),
                () -> topics,
                new DueDecoder(config.topicNames(), config.ceSource(), generation),
                Map.of(),
                Optional.empty());
    }

    /**
     * Returns the settings for consuming a subscription's events and their redeliveries.
     *
     * @param topics called before every poll
     * @param tags live view of the {@linkplain RoutedOffsets#tag id hash} of each routed topic
     */
    public static Feed ofSubscription(
            TailraceConfig config,
            SubscriptionConfig subscription,
            Supplier<List<String>> topics,
            Map<String, String> tags,
            String clientId) {
        return new Feed(
                config.namespace()
                        .executorGroup(subscription.name(), config.source().name()),
                topics,
                new EventDecoder(
                        subscription,
                        config.topicNames(),
                        config.ceSource(),
                        config.topics().partitions()),
                tags,
                Optional.of(clientId));
    }

    public String group() {
        return group;
    }

    List<String> topics() {
        return topics.get();
    }

    Map<String, String> tags() {
        return tags;
    }

    Optional<String> clientId() {
        return clientId;
    }

    RecordReader reader() {
        return reader;
    }
}
