package io.tailrace.benchmarks.harness;

import io.tailrace.localservers.harness.Wait;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.common.TopicPartition;

/** Creates the destination topics, on a cluster that it first empties. */
public final class BenchmarkTopics implements AutoCloseable {

    /** Tailrace's default for a destination. */
    private static final int PARTITIONS = 12;

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final short replicas;
    private final Admin admin;

    public BenchmarkTopics(String bootstrapServers, int replicas) {
        this.replicas = (short) replicas;
        this.admin = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers));
    }

    /** Deletes all consumer groups and all topics except {@code kept}, then creates {@code topics}. */
    public void reset(Set<String> kept, List<String> topics) throws Exception {
        removeGroups();
        admin.deleteTopics(topicsExcept(kept)).all().get();
        if (!Wait.until(TIMEOUT, 50, () -> topicsExcept(kept).isEmpty())) {
            throw new IllegalStateException("timed out deleting topics: " + topicsExcept(kept));
        }
        admin.createTopics(topics.stream()
                        .map(topic -> new NewTopic(topic, PARTITIONS, replicas))
                        .toList())
                .all()
                .get();
        // The controller answers before the broker knows the topics, and a reader may ask for them at once.
        if (!Wait.until(TIMEOUT, 50, () -> topicsExcept(Set.of()).containsAll(topics))) {
            throw new IllegalStateException("timed out creating topics: " + topics);
        }
        awaitPartitions(topics);
    }

    /**
     * A broker that is still creating a partition can refuse a producer's first batch and accept its second. It then
     * refuses the first for good (KAFKA-15591). The admin client repeats this request until each partition answers.
     */
    private void awaitPartitions(List<String> topics) throws InterruptedException, ExecutionException {
        Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
        for (String topic : topics) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                ends.put(new TopicPartition(topic, partition), OffsetSpec.latest());
            }
        }
        admin.listOffsets(ends).all().get();
    }

    /** Removes members explicitly, because static members outlive their JVM until the session expires. */
    private void removeGroups() throws InterruptedException, ExecutionException {
        List<String> groups = admin.listGroups().all().get().stream()
                .map(GroupListing::groupId)
                .toList();
        var described = admin.describeConsumerGroups(groups).all().get();
        for (ConsumerGroupDescription group : described.values()) {
            if (!group.members().isEmpty()) {
                admin.removeMembersFromConsumerGroup(group.groupId(), new RemoveMembersFromConsumerGroupOptions())
                        .all()
                        .get();
            }
        }
        admin.deleteConsumerGroups(groups).all().get();
    }

    private Set<String> topicsExcept(Set<String> kept) throws InterruptedException, ExecutionException {
        Set<String> names = new HashSet<>(admin.listTopics().names().get());
        names.removeAll(kept);
        return names;
    }

    @Override
    public void close() {
        admin.close();
    }
}
