package io.tailrace.operations.erase;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.RecordedDestinations;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * How long one topic can keep copies of erased rows, by its present settings.
 *
 * @param hasPayloads false if the topic has only ids, keys and error texts
 * @param until present for {@link Bound#DATE}
 */
public record RemainingCopies(String topic, boolean hasPayloads, Bound bound, Optional<Instant> until) {

    /** A longer time is somebody's way to say "never". */
    private static final Duration FOREVER = Duration.ofDays(36_500);

    /** A broker looks for expired segments every five minutes, and deletes the files a minute later. */
    private static final Duration DELETION_DELAY = Duration.ofMinutes(10);

    /** The routers look at a compacted topic at least every hour, and the brokers' cleaner may have other work first. */
    private static final Duration COMPACTION_DELAY = Duration.ofDays(1);

    /** What ends the copies in a topic. */
    public enum Bound {
        /** Retention or compaction deletes them. */
        DATE,
        /** The router trims them once they are a day old and every group has read them. */
        TRIMMED,
        /** Nothing does for sure. */
        NONE,
        /** The topic's settings cannot be read. */
        UNKNOWN
    }

    /** Reads the settings of the namespace's topics and of the destinations that routers have used. */
    static List<RemainingCopies> read(TailraceConfig config, Instant now) {
        Topics topics = config.topicNames();
        String router = config.namespace().routerApplicationId();
        Set<String> keysOnly =
                Set.of(topics.operations(), topics.history(), router + "-lane-changelog", router + "-past-changelog");
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            Set<String> names =
                    new TreeSet<>(AdminCalls.await(admin.listTopics().names()));
            names.removeIf(topic -> !topic.startsWith(config.namespace().value() + "."));
            names.removeAll(Set.of(topics.positions(), router + "-offsets"));
            if (names.contains(topics.operations())) {
                names.addAll(new RecordedDestinations(config).read().keySet());
            }
            Set<String> tended = tended(config, names);
            List<ConfigResource> resources = names.stream()
                    .map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic))
                    .toList();
            Map<ConfigResource, KafkaFuture<Config>> configs =
                    admin.describeConfigs(resources).values();
            List<RemainingCopies> all = new ArrayList<>();
            configs.forEach((resource, future) -> settings(future)
                    .ifPresent(settings -> all.add(of(
                            resource.name(),
                            !keysOnly.contains(resource.name()),
                            tended.contains(resource.name()),
                            settings,
                            now))));
            all.sort(Comparator.comparing(RemainingCopies::topic));
            return all;
        }
    }

    /**
     * The topics that routers trim, or whose quiet segments they end. Routers know a subscription by its retry topic. The
     * changelogs without payloads are left out, because a tombstone still has its key, and {@code past} may remember one.
     */
    private static Set<String> tended(TailraceConfig config, Set<String> existing) {
        Topics topics = config.topicNames();
        Set<String> tended = new HashSet<>();
        for (String suffix : List.of("-parked-changelog", "-due-changelog")) {
            tended.add(config.namespace().routerApplicationId() + suffix);
        }
        for (String channel : config.channels()) {
            if (existing.contains(topics.retry(channel))) {
                tended.addAll(List.of(topics.retry(channel), topics.deadLetters(channel)));
                if (!channel.equals(Topics.EVENTS)) {
                    tended.add(topics.redelivery(channel));
                }
            }
        }
        return tended;
    }

    /**
     * A record of now can share its segment with those of the next {@code segment.ms}, and expires with the last.
     *
     * @param isTended whether routers trim the topic, or end its quiet segments if it is compacted
     */
    static RemainingCopies of(
            String topic, boolean hasPayloads, boolean isTended, Map<String, String> settings, Instant now) {
        String policy = settings.get(TopicConfig.CLEANUP_POLICY_CONFIG);
        String retention = settings.get(TopicConfig.RETENTION_MS_CONFIG);
        String segment = settings.get(TopicConfig.SEGMENT_MS_CONFIG);
        boolean deletes = policy != null && policy.contains(TopicConfig.CLEANUP_POLICY_DELETE);
        Bound bound;
        if (policy != null && !deletes) {
            if (isTended) {
                return ofCompacted(topic, hasPayloads, settings, now);
            }
            bound = Bound.NONE;
        } else if (policy == null || retention == null) {
            bound = Bound.UNKNOWN;
        } else if (isUnlimited(retention) || (segment != null && isUnlimited(segment))) {
            bound = isTended && !policy.contains(TopicConfig.CLEANUP_POLICY_COMPACT) ? Bound.TRIMMED : Bound.NONE;
        } else if (segment == null) {
            bound = Bound.UNKNOWN;
        } else {
            Instant until = now.plusMillis(Long.parseLong(retention) + Long.parseLong(segment));
            return new RemainingCopies(topic, hasPayloads, Bound.DATE, Optional.of(until.plus(DELETION_DELAY)));
        }
        return new RemainingCopies(topic, hasPayloads, bound, Optional.empty());
    }

    /**
     * The segment with today's tombstone takes records for one more length of a segment. After its last record, a router
     * ends it within another length, and Kafka spares it for the minimum lag. Kafka then compacts it as soon as its first
     * record is older than the maximum lag.
     */
    private static RemainingCopies ofCompacted(
            String topic, boolean hasPayloads, Map<String, String> settings, Instant now) {
        String segment = settings.get(TopicConfig.SEGMENT_MS_CONFIG);
        String minLag = settings.get(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG);
        String maxLag = settings.get(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG);
        if (maxLag != null && isUnlimited(maxLag)) {
            return new RemainingCopies(topic, hasPayloads, Bound.NONE, Optional.empty());
        }
        if (segment == null || minLag == null || maxLag == null) {
            return new RemainingCopies(topic, hasPayloads, Bound.UNKNOWN, Optional.empty());
        }
        long length = Math.min(Long.parseLong(segment), Long.parseLong(maxLag));
        long millis = Math.max(length + Math.max(length, Long.parseLong(minLag)), Long.parseLong(maxLag));
        return new RemainingCopies(
                topic,
                hasPayloads,
                Bound.DATE,
                Optional.of(now.plusMillis(millis).plus(COMPACTION_DELAY)));
    }

    private static boolean isUnlimited(String millis) {
        return Long.parseLong(millis) < 0 || Long.parseLong(millis) > FOREVER.toMillis();
    }

    /** Empty for a deleted topic. One that ACLs hide has no settings. */
    private static Optional<Map<String, String>> settings(KafkaFuture<Config> future) {
        Map<String, String> settings = new HashMap<>();
        try {
            AdminCalls.await(future).entries().stream()
                    .filter(entry -> entry.value() != null)
                    .forEach(entry -> settings.put(entry.name(), entry.value()));
            return Optional.of(settings);
        } catch (UnknownTopicOrPartitionException _) {
            return Optional.empty();
        } catch (AuthorizationException _) {
            return Optional.of(settings);
        }
    }
}
