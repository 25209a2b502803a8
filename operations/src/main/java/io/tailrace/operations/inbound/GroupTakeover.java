package io.tailrace.operations.inbound;

import io.tailrace.contract.StartRefused;
import io.tailrace.kafka.client.AdminCalls;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/** Finds the offsets at which a consumer group would go on. It never changes the group, and never guesses an offset. */
record GroupTakeover(Admin admin, String group, List<SenderTopic> topics) {

    /**
     * Returns an offset for each partition of the topics.
     *
     * @throws StartRefused if going on at the group's offsets could skip or repeat a record
     */
    Map<TopicPartition, Long> offsets() {
        try {
            requireStopped();
            // Waits for a transaction that has sent its offsets, but has not ended yet.
            Map<TopicPartition, OffsetAndMetadata> committed = AdminCalls.await(
                    admin.listConsumerGroupOffsets(group, new ListConsumerGroupOffsetsOptions().requireStable(true))
                            .partitionsToOffsetAndMetadata());
            requireStopped();
            return check(committed);
        } catch (GroupIdNotFoundException _) {
            throw noOffsets();
        } catch (GroupAuthorizationException _) {
            throw new StartRefused(
                    "Kafka hides the consumer group %s. Grant your user Describe on that group".formatted(group));
        }
    }

    /** Members may stay for other topics, because the listeners of an application often share a group. */
    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement of state().
    private void requireStopped() {
        for (ConsumerGroupDescription described : AdminCalls.await(
                        admin.describeConsumerGroups(List.of(group)).all())
                .values()) {
            for (MemberDescription member : described.members()) {
                if (!described.state().name().equals("STABLE")) {
                    throw new StartRefused(
                            "The consumer group %s is rebalancing, so it is unknown what its members read. Repeat the command"
                                    .formatted(group));
                }
                if (partitions().stream().anyMatch(member.assignment().topicPartitions()::contains)) {
                    throw new StartRefused(
                            ("The consumer group %s still reads these topics, so records would be handled"
                                            + " twice. Stop its members, such as %s on %s, and repeat the command")
                                    .formatted(group, member.clientId(), member.host()));
                }
            }
        }
    }

    private Map<TopicPartition, Long> check(Map<TopicPartition, OffsetAndMetadata> committed) {
        if (partitions().stream().allMatch(partition -> committed.get(partition) == null)) {
            throw noOffsets();
        }
        // Not the last stable offsets, which a consumer with Kafka's default isolation passes.
        Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, partitions(), OffsetSpec.latest());
        Map<TopicPartition, Long> offsets = new HashMap<>();
        List<String> problems = new ArrayList<>();
        for (SenderTopic topic : topics) {
            for (TopicPartition partition : topic.partitions()) {
                long start = topic.starts().getOrDefault(partition, 0L);
                long end = ends.getOrDefault(partition, 0L);
                OffsetAndMetadata commit = committed.get(partition);
                long offset = commit == null ? start : commit.offset();
                if (commit == null && start < end) {
                    problems.add(problem(partition, "has no offset in %s, which has records".formatted(partition)));
                } else if (offset < start || offset > end) {
                    problems.add(problem(
                            partition,
                            "is at offset %d of %s, which holds %d to %d".formatted(offset, partition, start, end)));
                }
                offsets.put(partition, offset);
            }
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        return offsets;
    }

    private String problem(TopicPartition partition, String cause) {
        return ("The consumer group %s %s. Choose where it goes on, and repeat the command: kafka-consumer-groups.sh"
                        + " --bootstrap-server <broker> --group %s --topic %s:%d --reset-offsets --execute, with"
                        + " --to-earliest, which loses nothing but repeats what the group has handled there")
                .formatted(group, cause, group, partition.topic(), partition.partition());
    }

    private StartRefused noOffsets() {
        return new StartRefused(
                ("The consumer group %s has no offsets for %s. Check its id with kafka-consumer-groups.sh"
                                + " --list. If Kafka has expired its offsets, seek to a time before its oldest unhandled"
                                + " record, which repeats what the group has handled since")
                        .formatted(group, topics.stream().map(SenderTopic::name).toList()));
    }

    private List<TopicPartition> partitions() {
        return topics.stream().flatMap(topic -> topic.partitions().stream()).toList();
    }
}
