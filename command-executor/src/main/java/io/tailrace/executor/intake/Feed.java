package io.tailrace.executor.intake;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * What an {@link Intake} reads: as a member of which group, from which topics, and how.
 *
 * <p>Topics may come; every partition of one must have an offset before it is named. Immutable, as far as the supplier goes.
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
     * Commands that are due.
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
     * Events of a subscription, and those of them that are due again.
     *
     * @param topics asked again and again
     * @param tags live view of the {@linkplain RoutedOffsets#tag tag} of each routed topic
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

    /** Its group; commands have one like it. */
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
