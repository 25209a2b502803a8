package io.tailrace.kafka.topic;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares a namespace in which no router has run, so that a refused start leaves nothing that blocks the next, which may
 * have fewer partitions. Stateless.
 *
 * <p>A dry run does not show whether all topics together fit a quota. So the topics that only routers write are created
 * first, and deleted again after a refusal; they include nearly all compacted ones. The others stay, because an engine or
 * an executor may be using them already. Their surplus partitions count as {@linkplain KeyPartitions added}.
 */
record FirstStart(Admin admin, TailraceConfig config) {

    private static final Logger LOG = LoggerFactory.getLogger(FirstStart.class);

    /** @param changelogs created even if {@code topics.auto-create} is off, as Kafka Streams would */
    void ensureTopics(
            TopicProvisioner provisioner,
            List<TopicSpec> specs,
            List<TopicSpec> verifyOnly,
            List<TopicSpec> changelogs) {
        List<String> created = new ArrayList<>();
        Set<String> removable = Stream.concat(
                        changelogs.stream().map(TopicSpec::name),
                        Stream.concat(
                                config.channels().stream().map(config.topicNames()::deadLetters),
                                Stream.of(config.topicNames().auditFeed())))
                .collect(Collectors.toSet());
        try {
            // Looks again, because another router may have been refused meanwhile, and deleted what this one found.
            for (List<TopicSpec> missing = provisioner.findMissing(specs, verifyOnly, changelogs);
                    !missing.isEmpty();
                    missing = provisioner.findMissing(specs, verifyOnly, changelogs)) {
                provisioner.requireCreatable(missing);
                Map<Boolean, List<TopicSpec>> byRemovable =
                        missing.stream().collect(Collectors.partitioningBy(spec -> removable.contains(spec.name())));
                provisioner.create(byRemovable.getOrDefault(true, List.of()), created::add);
                provisioner.create(byRemovable.getOrDefault(false, List.of()), _ -> {});
            }
        } catch (StartRefused refused) {
            if (created.isEmpty() || delete(provisioner, created)) {
                throw refused;
            }
            throw new StartRefused(List.of(
                    String.valueOf(refused.getMessage()),
                    ("This start created topics that it could not delete again. Unless a router has started since, delete"
                                    + " them with: kafka-topics.sh --bootstrap-server %s --delete --topic '%s'")
                            .formatted(config.kafka().bootstrapServers(), String.join("|", created))));
        }
    }

    /** Returns false if Kafka fails. Keeps the topics if another router has started meanwhile. */
    private boolean delete(TopicProvisioner provisioner, List<String> topics) {
        try {
            provisioner.awaitTopicIds(topics);
            if (wereNeverWritten(topics)
                    && PartitionHistory.read(config).stored().isEmpty()) {
                AdminCalls.await(admin.deleteTopics(topics).all());
                LOG.info("Deleted the empty topics that the refused start had created: topics={}", topics);
            }
            return true;
        } catch (KafkaException e) {
            LOG.debug("Cannot delete the topics of a refused start", e);
            return false;
        }
    }

    /**
     * Whether the topics show that no router has run, because a namespace in use may lack a stored count too. The raw topics show
     * nothing, because the engine may have started first.
     */
    boolean isUnused(List<TopicSpec> specs) {
        Topics names = config.topicNames();
        Set<String> others = Set.of(names.rawEvents(), names.rawCommands(), names.positions(), names.operations());
        List<String> routed = Stream.concat(specs.stream().map(TopicSpec::name), Stream.of(names.commands()))
                .filter(name -> !others.contains(name))
                .distinct()
                .toList();
        return wereNeverWritten(AdminCalls.describeExisting(admin, routed).keySet());
    }

    private boolean wereNeverWritten(Collection<String> topics) {
        return AdminCalls.listOffsets(admin, AdminCalls.listPartitions(admin, topics), OffsetSpec.latest())
                .values()
                .stream()
                .allMatch(end -> end == 0);
    }

    /** @throws StartRefused if an executor has started with a higher count, because no router would read its replies */
    void requireNoExecutorWithMorePartitions() {
        KeyPartitions partitions = new KeyPartitions(config);
        List<String> groups = config.channels().stream()
                .filter(channel -> !channel.equals(Topics.EVENTS))
                .flatMap(channel -> config.sources().stream()
                        .map(source -> config.namespace().executorGroup(channel, source.name())))
                .toList();
        admin.describeConsumerGroups(groups).describedGroups().forEach((group, described) -> {
            try {
                if (AdminCalls.await(described).members().stream()
                        .flatMap(member -> member.assignment().topicPartitions().stream())
                        .anyMatch(partition -> !partitions.isUsed(partition))) {
                    throw new StartRefused(("topics.partitions is %d, but an executor in group %s uses more partitions."
                                    + " Stop the executors, and start them again after the router")
                            .formatted(config.topics().partitions(), group));
                }
            } catch (GroupIdNotFoundException | GroupAuthorizationException e) {
                LOG.debug("Group {} is unknown", group, e);
            }
        });
    }
}
