package io.tailrace.proof.router;

import static io.tailrace.kafka.client.AdminCalls.await;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.offsets.RouterGroup;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.RouterChildSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
final class RouterProofAdmin {

    private static final int SMALL_BYTES = 2_500;
    private static final Duration STALL_TIME = Duration.ofMillis(80);

    private final Testbed testbed;
    private final Admin admin;
    private final TailraceConfig config;
    private final TopicCatalog catalog;

    RouterProofAdmin(Testbed testbed) {
        this.testbed = testbed;
        this.config = testbed.config;
        this.catalog = new TopicCatalog(config.topicNames(), config.topics());
        this.admin = testbed.admin;
    }

    /** Creates all topics that the router uses. One destination accepts only small records. */
    void createTopics() {
        List<TopicSpec> all = new ArrayList<>(catalog.routerTopics(List.of()));
        for (String segment : List.of(
                RouterChildSettings.SHOP,
                RouterChildSettings.SMALL,
                RouterChildSettings.LEGACY,
                RouterChildSettings.DELETED)) {
            all.add(catalog.destination(RouterChildSettings.topic(segment)));
        }
        testbed.createTopics(all);
        setMaxMessageBytes(RouterChildSettings.topic(RouterChildSettings.SMALL), SMALL_BYTES);
    }

    void raiseSizeLimit() {
        setMaxMessageBytes(
                RouterChildSettings.topic(RouterChildSettings.SMALL),
                config.topics().maxMessageBytes());
    }

    void deleteDestination() {
        await(admin.deleteTopics(List.of(RouterChildSettings.topic(RouterChildSettings.DELETED)))
                .all());
    }

    void recreateDestination() {
        testbed.createTopics(List.of(catalog.destination(RouterChildSettings.topic(RouterChildSettings.DELETED))));
    }

    Set<TopicPartition> ownedPartitions(String instance) {
        String group = config.namespace().routerApplicationId();
        return testbed.members(group).stream()
                .filter(member -> member.groupInstanceId()
                        .map(id -> id.replace(RouterGroup.INSTANCE_SUFFIX, ""))
                        .filter(id -> id.startsWith(group + "." + instance + "-"))
                        .isPresent())
                .flatMap(member -> member.assignment().topicPartitions().stream())
                .collect(Collectors.toSet());
    }

    /** Waits until one instance owns partitions and the second, unless its name is empty, owns none. */
    void awaitOwned(String instance, String formerOwner) {
        boolean moved = Wait.until(
                testbed.timeout,
                20,
                () -> !ownedPartitions(instance).isEmpty()
                        && (formerOwner.isEmpty()
                                || ownedPartitions(formerOwner).isEmpty()));
        testbed.requireInTime(moved, "no partitions were reassigned to router " + instance);
    }

    /**
     * Whether a destination has uncommitted records and its last stable offset does not advance, as when the producer
     * is paused.
     */
    boolean isTransactionOpen() {
        Map<TopicPartition, Long> committed = endOffsets(IsolationLevel.READ_COMMITTED);
        List<TopicPartition> open = uncommittedPartitions(committed);
        if (open.isEmpty()) {
            return false;
        }
        LockSupport.parkNanos(STALL_TIME.toNanos());
        Map<TopicPartition, Long> later = endOffsets(IsolationLevel.READ_COMMITTED);
        return uncommittedPartitions(later).stream()
                .anyMatch(each -> open.contains(each) && end(later, each) == end(committed, each));
    }

    private List<TopicPartition> uncommittedPartitions(Map<TopicPartition, Long> committed) {
        Map<TopicPartition, Long> written = endOffsets(IsolationLevel.READ_UNCOMMITTED);
        return written.keySet().stream()
                .filter(each -> end(written, each) > end(committed, each))
                .toList();
    }

    private static long end(Map<TopicPartition, Long> ends, TopicPartition partition) {
        return ends.getOrDefault(partition, 0L);
    }

    private Map<TopicPartition, Long> endOffsets(IsolationLevel isolation) {
        Map<TopicPartition, OffsetSpec> latest = IntStream.range(
                        0, config.topics().partitions())
                .mapToObj(
                        partition -> new TopicPartition(RouterChildSettings.topic(RouterChildSettings.SHOP), partition))
                .collect(Collectors.toMap(Function.identity(), _ -> OffsetSpec.latest()));
        Map<TopicPartition, Long> ends = new HashMap<>();
        await(admin.listOffsets(latest, new ListOffsetsOptions(isolation)).all())
                .forEach((partition, end) -> ends.put(partition, end.offset()));
        return ends;
    }

    private void setMaxMessageBytes(String topic, int maxMessageBytes) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        ConfigEntry entry = new ConfigEntry(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, Integer.toString(maxMessageBytes));
        await(admin.incrementalAlterConfigs(
                        Map.of(resource, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
                .all());
    }
}
