package io.tailrace.executor.subscription;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.executor.consumer.SubscriptionOffsets;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.topic.RecordedDestinations;
import io.tailrace.kafka.topic.RecordedRules;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Plans the catch-up of a subscription that has read the destinations under a release before 0.8. Stateless. */
record UnreadDestinations(SubscriptionOffsets offsets, SubscriptionConfig subscription) {

    private boolean isFromEarliest() {
        return subscription.from() == SubscriptionConfig.From.EARLIEST;
    }

    /**
     * Returns the unread ranges of the topics in which the group has offsets, and of those that it would have found next.
     *
     * @param begun the time at which the subscription began
     * @param oldestDeduplicated where to start in a topic whose events the subscription has read in another
     */
    List<CatchUp.Range> plan(List<String> patterns, Optional<Instant> begun, OffsetSpec oldestDeduplicated) {
        TailraceConfig config = offsets.config();
        Topics names = config.topicNames();
        Set<String> recorded = new RecordedDestinations(config).read().keySet();
        List<String> existing = AdminCalls.await(offsets.admin().listTopics().names()).stream()
                .filter(topic -> !names.isReserved(topic, List.of(subscription.name())))
                .toList();
        List<String> resumed = offsets.initializer().resumableTopics(existing);
        List<RoutesConfig.Rule> rules = Stream.concat(
                        Stream.of(config.router().routes()), new RecordedRules(config).routes().stream())
                .flatMap(routes -> routes.rules().stream())
                .filter(rule -> patterns.stream().anyMatch(new RoutePattern(rule.pattern())::overlaps))
                .toList();
        OffsetSpec first = begun.filter(_ -> !isFromEarliest())
                .map(time -> OffsetSpec.forTimestamp(time.toEpochMilli()))
                .orElseGet(OffsetSpec::earliest);
        Map<String, OffsetSpec> topics = new HashMap<>();
        for (String topic : existing) {
            List<RoutesConfig.Rule> leading = rules.stream()
                    .filter(rule -> leadsTo(rule, topic, recorded.contains(topic)))
                    .toList();
            boolean isCopy = !leading.isEmpty()
                    && leading.stream()
                            .allMatch(rule -> rule.legacyTopic().isPresent()
                                    && resumed.stream().anyMatch(other -> leadsTo(rule, other, true)));
            if (resumed.contains(topic) || !leading.isEmpty() || isDefaultOf(patterns, topic)) {
                topics.put(topic, isCopy ? oldestDeduplicated : first);
            }
        }
        topics.forEach((topic, start) -> offsets.ensure(List.of(topic), start));
        return ranges(topics.keySet());
    }

    /** A name with placeholders could also be that of another service's topic. */
    private static boolean leadsTo(RoutesConfig.Rule rule, String topic, boolean isRecorded) {
        return Stream.concat(rule.topic().stream(), rule.legacyTopic().stream())
                .anyMatch(template -> template.equals(topic)
                        || (isRecorded
                                && topic.matches(Stream.of(template.split("\\{[a-z]+}", -1))
                                        .map(Pattern::quote)
                                        .collect(Collectors.joining(".+")))));
    }

    private boolean isDefaultOf(List<String> patterns, String topic) {
        Topics names = offsets.config().topicNames();
        return topic.equals(names.inboundEvents())
                || patterns.stream()
                        .anyMatch(pattern -> pattern.equals(RoutePattern.ALL)
                                ? topic.startsWith(names.defaultDestination(""))
                                : topic.equals(names.defaultDestination(pattern.split("\\.", 2)[0])));
    }

    /** A partition that was added waits for all lower ones, from which its keys have come. */
    private List<CatchUp.Range> ranges(Set<String> topics) {
        Map<TopicPartition, OffsetAndMetadata> committed = offsets.initializer().committed();
        committed.keySet().removeIf(partition -> !topics.contains(partition.topic()));
        Map<TopicPartition, Long> ends =
                AdminCalls.listOffsets(offsets.admin(), committed.keySet(), OffsetSpec.latest());
        return committed.entrySet().stream()
                .filter(each -> each.getValue().offset() < ends.getOrDefault(each.getKey(), 0L))
                .map(each -> new CatchUp.Range(
                        each.getKey(),
                        ends.getOrDefault(each.getKey(), 0L),
                        SubscriptionOffsets.isAdded(each.getValue())
                                ? each.getKey().partition()
                                : 0))
                .toList();
    }
}
