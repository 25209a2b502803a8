package io.tailrace.kafka.client;

import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Blocking wrappers for Kafka admin calls, which throw the unwrapped {@link KafkaException}. */
public final class AdminCalls {

    /** A fallback in case a client's own timeout does not fire. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private AdminCalls() {}

    /**
     * Waits for the result of a Kafka call.
     *
     * @throws KafkaException if the call fails, times out or is interrupted
     */
    public static <T> T await(Future<T> future) {
        try {
            return future.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof KafkaException cause ? cause : new KafkaException(e.getCause());
        } catch (java.util.concurrent.TimeoutException late) {
            throw new TimeoutException("Kafka gave no answer within " + TIMEOUT.toSeconds() + " s", late);
        } catch (InterruptedException interrupted) {
            throw new InterruptException(interrupted);
        }
    }

    /** Describes the given topics, omitting those that do not exist. */
    public static Map<String, TopicDescription> describeExisting(Admin admin, Collection<String> topics) {
        Map<String, TopicDescription> found = new HashMap<>();
        admin.describeTopics(Set.copyOf(topics)).topicNameValues().forEach((name, future) -> {
            try {
                awaitIfTopicExists(future).ifPresent(topic -> found.put(name, topic));
            } catch (TopicAuthorizationException withoutName) {
                throw new TopicAuthorizationException(Set.of(name));
            }
        });
        return found;
    }

    /** Returns a numeric topic setting; empty if the topic is missing or the cluster does not report the setting. */
    public static Optional<Long> topicSetting(Admin admin, String topic, String name) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return awaitIfTopicExists(admin.describeConfigs(List.of(resource)).all())
                .map(all -> all.get(resource))
                .map(config -> config.get(name))
                .map(ConfigEntry::value)
                .map(Long::valueOf);
    }

    /** Lists all partitions of the topics. Fails if a topic is missing. */
    public static List<TopicPartition> listPartitions(Admin admin, Collection<String> topics) {
        List<TopicPartition> all = new ArrayList<>();
        for (TopicDescription topic :
                await(admin.describeTopics(topics).allTopicNames()).values()) {
            topic.partitions().forEach(each -> all.add(new TopicPartition(topic.name(), each.partition())));
        }
        return all;
    }

    /** Lists offsets. The latest is the high watermark, so it includes open transactions. */
    public static Map<TopicPartition, Long> listOffsets(
            Admin admin, Collection<TopicPartition> partitions, OffsetSpec spec) {
        return listOffsets(admin, partitions, spec, IsolationLevel.READ_UNCOMMITTED);
    }

    /** Lists offsets as a consumer with this isolation sees them. */
    public static Map<TopicPartition, Long> listOffsets(
            Admin admin, Collection<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation) {
        Map<TopicPartition, OffsetSpec> request = new HashMap<>();
        partitions.forEach(partition -> request.put(partition, spec));
        Map<TopicPartition, Long> offsets = new HashMap<>();
        await(admin.listOffsets(request, new ListOffsetsOptions(isolation)).all())
                .forEach((partition, found) -> offsets.put(partition, found.offset()));
        return offsets;
    }

    /** Lists the high watermarks with an admin client of its own. */
    public static Map<TopicPartition, Long> highWatermarks(KafkaConfig kafka, Collection<TopicPartition> partitions) {
        try (Admin admin = KafkaClients.admin(kafka)) {
            return listOffsets(admin, partitions, OffsetSpec.latest());
        }
    }

    public static Map<TopicPartition, OffsetAndMetadata> committedOffsets(Admin admin, String group) {
        var committed =
                new HashMap<>(await(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata()));
        committed.values().removeIf(Objects::isNull);
        return committed;
    }

    /** Whether the consumer group has no member. False if ACLs hide the group. */
    public static boolean isKnownToBeIdle(Admin admin, String group) {
        return knownToBeIdle(admin, List.of(group)).contains(group);
    }

    /** Returns those of the groups that {@link #isKnownToBeIdle} holds for, with one call. */
    public static Set<String> knownToBeIdle(Admin admin, Collection<String> groups) {
        return admin.describeConsumerGroups(groups).describedGroups().entrySet().stream()
                .filter(group -> hasNoMember(group.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    private static boolean hasNoMember(Future<ConsumerGroupDescription> group) {
        try {
            return await(group).members().isEmpty();
        } catch (GroupIdNotFoundException _) {
            return true;
        } catch (GroupAuthorizationException _) {
            return false;
        }
    }

    /** Returns the {@code client.id} of each member of a consumer group; none if the group does not exist. */
    public static List<String> clientIds(Admin admin, String group) {
        try {
            return await(admin.describeConsumerGroups(List.of(group)).all()).values().stream()
                    .flatMap(described -> described.members().stream())
                    .map(MemberDescription::clientId)
                    .toList();
        } catch (GroupIdNotFoundException _) {
            return List.of();
        }
    }

    private static <T> Optional<T> awaitIfTopicExists(Future<T> future) {
        try {
            return Optional.of(await(future));
        } catch (UnknownTopicOrPartitionException _) {
            return Optional.empty();
        }
    }
}
