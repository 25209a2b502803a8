package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.RowNumber;
import io.tailrace.embedded.harness.TopicScan;
import io.tailrace.embedded.harness.Wait;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;

/** The topics of a run: made anew for each contender, and read to see what it delivered. */
public final class KafkaTopics implements AutoCloseable {

    /** As many as Tailrace makes by default. */
    private static final int PARTITIONS = 12;

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final String bootstrapServers;
    private final Admin admin;

    KafkaTopics(String bootstrapServers) {
        this.bootstrapServers = bootstrapServers;
        this.admin = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers));
    }

    /** What was delivered of rows 0 to {@code wanted} - 1, and how often more than once. */
    public record Delivery(int distinct, int repeated) {}

    /** Removes all topics but those to keep, and every group that read them; then makes others. */
    public void reset(Set<String> kept, List<String> topics) throws Exception {
        removeGroups();
        admin.deleteTopics(others(kept)).all().get();
        if (!Wait.until(PATIENCE, 50, () -> others(kept).isEmpty())) {
            throw new IllegalStateException("topics do not go away: " + others(kept));
        }
        admin.createTopics(topics.stream()
                        .map(topic -> new NewTopic(topic, PARTITIONS, (short) 1))
                        .toList())
                .all()
                .get();
    }

    /** Reads a topic from its beginning to its end, as of now, committed records only. */
    public Delivery read(String topic, int wanted) {
        BitSet seen = new BitSet(wanted);
        AtomicInteger records = new AtomicInteger();
        try (TopicScan scan = scan(topic)) {
            scan.readToEnd(PATIENCE, row -> {
                int number = RowNumber.find(row.value());
                if (number < 0 || number >= wanted) {
                    throw new IllegalStateException("%s has a record that is no row of this run".formatted(topic));
                }
                seen.set(number);
                records.incrementAndGet();
            });
        }
        return new Delivery(seen.cardinality(), records.get() - seen.cardinality());
    }

    TopicScan scan(String topic) {
        return new TopicScan(bootstrapServers, List.of(topic));
    }

    /** Static members are members until their session is over, whether or not their JVM has ended. */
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

    private Set<String> others(Set<String> kept) throws InterruptedException, ExecutionException {
        Set<String> names = new HashSet<>(admin.listTopics().names().get());
        names.removeAll(kept);
        return names;
    }

    @Override
    public void close() {
        admin.close();
    }
}
