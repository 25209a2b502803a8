package io.tailrace.kafka.offsets;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicGeneration;
import io.tailrace.kafka.topic.TopicSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Remembers that one of Tailrace's own topics was deleted, until {@code tailrace reconcile} has sent its rows again. Stateless.
 *
 * <p>Whoever recreates a topic, its id changes, which raises its {@link TopicGeneration}. The operations topic stores
 * the generation that was last reconciled under {@code reconciled/<topic>/<source>}. A higher one is an open loss.
 */
public record TopicLosses(TailraceConfig config) {

    private static final String PREFIX = OperationsKey.RECONCILED.prefix();

    /** A deleted topic whose rows of one source have not been sent again. */
    public record Loss(String topic, String source, int generation) {}

    /**
     * Stores the generations of those topics that exist, and returns them. The consumer groups of a recreated topic are
     * allowed to start at its first record, because the loss now explains their missing offsets.
     *
     * @param topics from {@link TopicCatalog#restorableTopics}, or topics that no group reads
     */
    public Map<String, TopicGeneration> observe(Admin admin, Collection<String> topics) {
        OperationsTopic operations = new OperationsTopic(config);
        return TopicGeneration.update(
                topics, admin, operations, topic -> GroupOffsetInitializer.startOver(topic, operations));
    }

    /** Returns the topics that have been {@linkplain #observe observed}, including those deleted since. */
    public Set<String> observedTopics() {
        return TopicGeneration.stored(new OperationsTopic(config)).keySet();
    }

    /** Returns the open losses of the channels' topics and of the router's changelogs, for each configured source. */
    public List<Loss> open(List<String> channels) {
        OperationsTopic operations = new OperationsTopic(config);
        Map<String, TopicGeneration> generations = recreated(operations);
        if (generations.isEmpty()) {
            return List.of();
        }
        Map<String, String> reconciled = operations.read(PREFIX);
        List<Loss> losses = new ArrayList<>();
        for (String topic : trackedTopics(channels, generations.keySet())) {
            TopicGeneration generation = generations.get(topic);
            for (SourceConfig source : config.sources()) {
                String moved = reconciled.getOrDefault(topic + "/", "0");
                int last = Integer.parseInt(reconciled.getOrDefault(topic + "/" + source.name(), moved));
                if (generation != null && generation.number() > last) {
                    losses.add(new Loss(topic, source.name(), generation.number()));
                }
            }
        }
        return losses;
    }

    /** Whether a topic of the channel or a changelog of the router has had a loss, even one that is closed. */
    public boolean wasEverLost(String channel) {
        Set<String> lost = recreated(new OperationsTopic(config)).keySet();
        return trackedTopics(List.of(channel), lost).stream().anyMatch(lost::contains);
    }

    private static Map<String, TopicGeneration> recreated(OperationsTopic operations) {
        try {
            Map<String, TopicGeneration> generations = TopicGeneration.stored(operations);
            generations.values().removeIf(each -> each.number() == 0);
            return generations;
        } catch (UnknownTopicOrPartitionException noPartHasStarted) {
            return Map.of();
        }
    }

    /** Closes losses. They must have been read before the reconciliation began, so that a later loss stays open. */
    public void markReconciled(List<Loss> losses) {
        Map<String, String> generations = new HashMap<>();
        losses.forEach(
                loss -> generations.put(loss.topic() + "/" + loss.source(), Integer.toString(loss.generation())));
        new OperationsTopic(config).write(PREFIX, generations);
    }

    /**
     * Declares that a generation, which a verb is about to store, is no loss. A mark without a source covers the sources
     * that are added later.
     */
    public void markMoved(String topic, int generation) {
        markReconciled(Stream.concat(config.sources().stream().map(SourceConfig::name), Stream.of(""))
                .map(source -> new Loss(topic, source, generation))
                .toList());
    }

    /** Includes the dead letters of events and the router's changelogs, although they cannot be restored whole. */
    private List<String> trackedTopics(List<String> channels, Set<String> observed) {
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        Stream<String> ofChannels = channels.stream()
                .flatMap(channel -> Stream.concat(
                        catalog.restorableTopics(channel).stream(), Stream.of(catalog.deadLetters(channel))))
                .map(TopicSpec::name);
        String routerPrefix = config.namespace().routerApplicationId() + "-";
        return Stream.concat(
                        ofChannels,
                        observed.stream()
                                .filter(topic -> topic.startsWith(routerPrefix))
                                .sorted())
                .distinct()
                .toList();
    }
}
