package io.tailrace.executor;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.KafkaErrors;
import io.tailrace.broker.topic.HiddenTopicReporter;
import io.tailrace.broker.topic.RecordedDestinations;
import io.tailrace.contract.config.SubscribedTopics;
import io.tailrace.contract.config.TailraceConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the destinations of a subscription that its Kafka user may not describe. Kafka's listing omits them, so the
 * names come from the router's {@link RecordedDestinations}. One thread updates it, and any may read it.
 */
final class HiddenDestinations {

    private final TailraceConfig config;
    private final String subscription;
    private final HiddenTopicReporter reporter = new HiddenTopicReporter();
    private Set<String> recorded = Set.of();

    /** The end of the operations topic when it was last read. */
    private Map<TopicPartition, Long> readUpTo = Map.of();

    private volatile List<String> hidden = List.of();

    HiddenDestinations(TailraceConfig config, String subscription) {
        this.config = config;
        this.subscription = subscription;
    }

    /** @param listed the topics that the cluster lists */
    void update(Admin admin, SubscribedTopics wanted, Set<String> listed) {
        Map<TopicPartition, Long> end = AdminCalls.listOffsets(
                admin, List.of(new TopicPartition(config.topicNames().operations(), 0)), OffsetSpec.latest());
        if (!end.equals(readUpTo)) {
            recorded = new RecordedDestinations(config).read().keySet();
            readUpTo = end;
        }
        List<String> used = recorded.stream().filter(wanted::isRoutedTo).toList();
        // A topic without a record is only logged: it may not exist, since Kafka refuses before it looks.
        List<String> candidates = Stream.concat(
                        used.stream(), wanted.literalNames().stream().filter(wanted::isRoutedTo))
                .distinct()
                .toList();
        Set<String> refused = reporter.report(admin, config.kafka(), subscription, candidates, listed);
        hidden = used.stream().filter(refused::contains).toList();
    }

    int count() {
        return hidden.size();
    }

    /** Names the topics whose events are not handled, with the command that grants the first; empty if there are none. */
    Optional<String> problem() {
        List<String> topics = hidden;
        return topics.stream()
                .findFirst()
                .map(first -> "the events in %s wait, because this user may not describe these topics. %s"
                        .formatted(
                                String.join(", ", topics),
                                KafkaErrors.grantAdvice(
                                        config.kafka().bootstrapServers(), "Read", "--topic " + first)));
    }
}
