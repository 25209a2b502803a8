package io.tailrace.executor;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.KafkaErrors;
import io.tailrace.broker.topic.HiddenTopicReporter;
import io.tailrace.broker.topic.RecordedDestinations;
import io.tailrace.broker.topic.TopicSnapshot;
import io.tailrace.broker.topic.TopicView;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SubscribedTopics;
import io.tailrace.contract.config.TailraceConfig;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;

/**
 * Finds out which of a subscription's topics exist, and which its Kafka user may not describe.
 *
 * <p>It asks for topics by name, because a listing grows with other services' topics. Where a name depends on the event, it
 * comes from the router's {@link RecordedDestinations}. One thread looks, and any may read the hidden topics.
 */
final class SubscriptionTopics implements AutoCloseable {

    private static final Duration INTERVAL = Duration.ofSeconds(3);

    /** The subscriptions of a process look at about the same time, and share one read. */
    private static final Duration RECORDS_MAX_AGE = Duration.ofSeconds(1);

    /** For destinations that no router has recorded, and for topics whose refusal concerns nobody yet. */
    private static final Duration RARE_INTERVAL = Duration.ofMinutes(1);

    private final TailraceConfig config;
    private final String subscription;
    private final TopicView view;
    private final HiddenTopicReporter reporter = new HiddenTopicReporter();

    /** The topics that Kafka has refused. Brokers log each refusal, so only those that routes lead to are asked for often. */
    private final Set<String> forbidden = new HashSet<>();

    private Deadline nextTryOfForbidden = Deadline.after(RARE_INTERVAL);
    private volatile List<String> hidden = List.of();

    SubscriptionTopics(TailraceConfig config, String subscription) {
        this.config = config;
        this.subscription = subscription;
        this.view = new TopicView(config.kafka(), INTERVAL);
    }

    /** Returns the ids of all topics that the user may describe, by name. */
    static Map<String, Uuid> listAll(Admin admin) {
        Map<String, Uuid> ids = new HashMap<>();
        AdminCalls.await(admin.listTopics().listings()).forEach(topic -> ids.put(topic.name(), topic.topicId()));
        return ids;
    }

    /** Returns the ids of the existing ones among the wanted and the further topics, by name. */
    Map<String, Uuid> look(SubscribedTopics wanted, Collection<String> further) {
        Set<String> names = new HashSet<>(wanted.literalNames());
        if (wanted.hasWildcards() || !forbidden.isEmpty()) {
            names.addAll(recordedDestinations(wanted));
        }
        List<String> expected = names.stream().filter(wanted::isRoutedTo).toList();
        if (wanted.hasWildcards()) {
            view.listAll(RARE_INTERVAL).stream().filter(wanted::contains).forEach(names::add);
        }
        names.add(config.topicNames().inboundEvents());
        names.addAll(further);
        if (nextTryOfForbidden.isExpired()) {
            forbidden.clear();
            nextTryOfForbidden = Deadline.after(RARE_INTERVAL);
        }
        expected.forEach(forbidden::remove);
        names.removeAll(forbidden);

        TopicSnapshot found = view.look(names);
        forbidden.addAll(found.hidden());
        reportHidden(found.hidden(), wanted);
        Map<String, Uuid> ids = new HashMap<>();
        found.existing().forEach((name, topic) -> ids.put(name, topic.topicId()));
        return ids;
    }

    /** A topic without a record is only logged: it may not exist, since Kafka refuses before it looks. */
    private void reportHidden(Set<String> refused, SubscribedTopics wanted) {
        List<String> routed =
                refused.stream().filter(wanted::isRoutedTo).sorted().toList();
        List<String> used = routed.isEmpty() ? List.of() : recordedDestinations(wanted);
        hidden = routed.stream().filter(used::contains).toList();
        List<String> toLog = routed.stream()
                .filter(topic -> used.contains(topic) || wanted.literalNames().contains(topic))
                .toList();
        reporter.report(config.kafka(), subscription, toLog);
    }

    private List<String> recordedDestinations(SubscribedTopics wanted) {
        return new RecordedDestinations(config)
                .readRecent(RECORDS_MAX_AGE).keySet().stream()
                        .filter(wanted::contains)
                        .toList();
    }

    Duration untilNextLook() {
        return view.untilNextLook();
    }

    int hiddenCount() {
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

    @Override
    public void close() {
        view.close();
    }
}
