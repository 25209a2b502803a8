package io.tailrace.proof.router;

import static io.tailrace.broker.Ask.await;

import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicSpec;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.RouterSite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Kafka admin operations for the router's crash test: changes topics, and inspects assignments and open transactions.
 * Not thread-safe.
 */
final class Cluster {

    private static final int SMALL_BYTES = 2_500;
    private static final Duration STANDS_STILL = Duration.ofMillis(80);

    private final Testbed bed;
    private final Admin admin;
    private final TailraceConfig config;
    private final TopicCatalog catalog;

    Cluster(Testbed bed) {
        this.bed = bed;
        this.config = bed.config;
        this.catalog = new TopicCatalog(config.topicNames(), config.topics());
        this.admin = bed.admin;
    }

    /** Creates all topics that the router uses. One destination accepts only small records. */
    void createTopics() {
        List<TopicSpec> all = new ArrayList<>(catalog.router(List.of()));
        for (String segment : List.of(RouterSite.SHOP, RouterSite.SMALL, RouterSite.OLD, RouterSite.AWAY)) {
            all.add(catalog.destination(RouterSite.topic(segment)));
        }
        bed.createTopics(all);
        set(RouterSite.topic(RouterSite.SMALL), SMALL_BYTES);
    }

    void mend() {
        set(RouterSite.topic(RouterSite.SMALL), config.topics().maxMessageBytes());
    }

    void deleteAway() {
        await(admin.deleteTopics(List.of(RouterSite.topic(RouterSite.AWAY))).all());
    }

    void createAway() {
        bed.createTopics(List.of(catalog.destination(RouterSite.topic(RouterSite.AWAY))));
    }

    /** Counts the partitions assigned to a router instance. */
    int owned(String instance) {
        String group = config.namespace().routerApplicationId();
        return bed.members(group).stream()
                .filter(member -> member.groupInstanceId()
                        .filter(id -> id.startsWith(group + "." + instance + "-"))
                        .isPresent())
                .mapToInt(member -> member.assignment().topicPartitions().size())
                .sum();
    }

    /** Waits until one instance owns partitions and the second, unless its name is empty, owns none. */
    void awaitOwned(String instance, String nobody) {
        boolean moved =
                Wait.until(bed.timeout, 20, () -> owned(instance) > 0 && (nobody.isEmpty() || owned(nobody) == 0));
        bed.require(moved, "no partitions were reassigned to router " + instance);
    }

    /**
     * Whether a destination has uncommitted records and its last stable offset does not advance, as when the producer
     * is paused.
     */
    boolean isTransactionOpen() {
        Map<TopicPartition, Long> committed = ends(IsolationLevel.READ_COMMITTED);
        List<TopicPartition> open = open(committed);
        if (open.isEmpty()) {
            return false;
        }
        LockSupport.parkNanos(STANDS_STILL.toNanos());
        Map<TopicPartition, Long> later = ends(IsolationLevel.READ_COMMITTED);
        return open(later).stream().anyMatch(each -> open.contains(each) && end(later, each) == end(committed, each));
    }

    private List<TopicPartition> open(Map<TopicPartition, Long> committed) {
        Map<TopicPartition, Long> written = ends(IsolationLevel.READ_UNCOMMITTED);
        return written.keySet().stream()
                .filter(each -> end(written, each) > end(committed, each))
                .toList();
    }

    private static long end(Map<TopicPartition, Long> ends, TopicPartition partition) {
        return ends.getOrDefault(partition, 0L);
    }

    private Map<TopicPartition, Long> ends(IsolationLevel isolation) {
        Map<TopicPartition, OffsetSpec> latest = IntStream.range(
                        0, config.topics().partitions())
                .mapToObj(partition -> new TopicPartition(RouterSite.topic(RouterSite.SHOP), partition))
                .collect(Collectors.toMap(Function.identity(), partition -> OffsetSpec.latest()));
        Map<TopicPartition, Long> ends = new HashMap<>();
        await(admin.listOffsets(latest, new ListOffsetsOptions(isolation)).all())
                .forEach((partition, end) -> ends.put(partition, end.offset()));
        return ends;
    }

    private void set(String topic, int maxMessageBytes) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        ConfigEntry entry = new ConfigEntry(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, Integer.toString(maxMessageBytes));
        await(admin.incrementalAlterConfigs(
                        Map.of(resource, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
                .all());
    }
}
