package io.tailrace.kafka.topic;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import java.util.Collection;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/**
 * Checks at startup that the partition counts of Tailrace's own topics still map each key to the same partition.
 *
 * <p>Added partitions are accepted, because {@link KeyPartitions} keeps them empty. A changed {@code topics.partitions}
 * would move keys, so the router stores the original count in the operations topic. Stateless.
 *
 * @param admin closed by the caller
 */
public record PartitionCountCheck(Admin admin, TailraceConfig config) {

    /**
     * Calls {@link TopicProvisioner#ensure(Collection, Collection)}, accepting added partitions if they are empty.
     *
     * @throws StartRefused also if the namespace is not {@linkplain PartitionHistory#requireReady ready}
     */
    public void ensureTopics(TopicProvisioner provisioner, List<TopicSpec> specs, List<TopicSpec> verifyOnly) {
        ensureTopics(provisioner, specs, verifyOnly, List.of());
    }

    /**
     * Like the other method, for the router.
     *
     * @param changelogs created here at the first start, because Kafka Streams would meet a refusal only after the count is
     *     stored. Later they are only verified.
     */
    public void ensureTopics(
            TopicProvisioner provisioner,
            List<TopicSpec> specs,
            List<TopicSpec> verifyOnly,
            List<TopicSpec> changelogs) {
        List<TopicSpec> all =
                Stream.of(specs, verifyOnly, changelogs).flatMap(List::stream).toList();
        Map<String, TopicSpec.ActualTopic> found = provisioner.describe(
                all.stream().filter(spec -> !spec.allowsMorePartitions()).toList());
        IntSummaryStatistics counts = found.values().stream()
                .mapToInt(TopicSpec.ActualTopic::partitions)
                .summaryStatistics();
        int configured = config.topics().partitions();
        boolean hasAdded = counts.getMax() > configured;
        Optional<StoredCount> stored =
                PartitionHistory.readIfAllowed(config).requireReady().stored();
        FirstStart first = new FirstStart(admin, config);
        // The provisioner reports a topic that has too few partitions.
        if (hasAdded || counts.getMin() >= configured) {
            stored.map(StoredCount::count)
                    .or(() -> unstoredCount(counts.getMin(), () -> mayLower(first, all)))
                    .ifPresent(count -> requireConfigured(config, count));
        }
        if (hasAdded && stored.isEmpty()) {
            // A part that began with the default while Kafka was down must not map a key before it is replaced.
            requireConfigured(
                    config,
                    Math.max(
                            configured,
                            TopicDefaults.fitPartitions(admin, config).partitions()));
        }
        if (hasAdded) {
            requireEmpty(found.keySet());
            if (stored.isEmpty()) {
                MisplacedRows.findCount(config, found, () -> first.isUnused(all))
                        .ifPresent(used -> requireConfigured(config, used));
            }
        }
        List<TopicSpec> wanted = allowingMore(RawCompression.fit(specs, config.kafka(), found));
        if (stored.isPresent() || changelogs.isEmpty()) {
            provisioner.ensure(wanted, allowingMore(all.subList(specs.size(), all.size())));
            return;
        }
        if (hasAdded) {
            first.requireNoExecutorWithMorePartitions();
        }
        first.ensureTopics(provisioner, wanted, allowingMore(verifyOnly), allowingMore(changelogs));
    }

    /** A default yields to existing topics, because they may have been created for this namespace by hand. */
    private boolean mayLower(FirstStart first, List<TopicSpec> specs) {
        return !config.stated().omitsTopics("partitions") && first.isUnused(specs);
    }

    private static List<TopicSpec> allowingMore(List<TopicSpec> specs) {
        return specs.stream().map(TopicSpec::allowingMorePartitions).toList();
    }

    /**
     * Stores the configured partition count, unless one is stored. The router calls this after it has verified its topics.
     *
     * @throws StartRefused if the namespace has begun to grow since then
     */
    public void storeCount() {
        PartitionHistory history = requireUnchanged(config);
        if (history.stored().isEmpty()) {
            PartitionHistory.store(config, StoredCount.ready(history.count()));
        }
    }

    /**
     * Checks again, for a part that joins its group some time after its start.
     *
     * @throws StartRefused if the namespace is growing or has grown
     */
    public static PartitionHistory requireUnchanged(TailraceConfig config) {
        PartitionHistory history = PartitionHistory.read(config).requireReady();
        requireConfigured(config, history.count());
        return history;
    }

    private static void requireConfigured(TailraceConfig config, int original) {
        int configured = config.topics().partitions();
        if (original != configured) {
            throw new StartRefused(("topics.partitions is %1$d, but this installation maps keys to %2$d partitions."
                            + " Another count breaks the order of keys. Set topics.partitions to %2$d, or raise the count with: tailrace topics grow")
                    .formatted(configured, original));
        }
    }

    /**
     * Returns the count of the smallest topic, for a namespace without a stored count. Empty if that is only the surplus of a
     * refused start, or if the user may not describe the topics, as with an engine.
     */
    private Optional<Integer> unstoredCount(int smallest, BooleanSupplier mayLower) {
        List<String> commands = List.of(config.topicNames().commands());
        try {
            return AdminCalls.describeExisting(admin, commands).values().stream()
                    .map(topic -> Math.min(smallest, topic.partitions().size()))
                    .filter(count -> count <= config.topics().partitions() || !mayLower.getAsBoolean())
                    .findAny();
        } catch (TopicAuthorizationException _) {
            return Optional.empty();
        }
    }

    /** @throws StartRefused if an added partition was written to */
    public void requireEmpty(Collection<String> topics) {
        int used = config.topics().partitions();
        List<TopicPartition> added = AdminCalls.listPartitions(admin, topics).stream()
                .filter(each -> each.partition() >= used)
                .toList();
        Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, added, OffsetSpec.latest());
        ends.values().removeIf(end -> end == 0);
        if (!ends.isEmpty()) {
            throw new StartRefused(("partitions %s hold records that are not read, because topics.partitions is %d."
                            + " If it was lowered, set it back. Otherwise release 0.1.0 or another program wrote them:"
                            + " stop all parts and delete those topics. For a raw topic, then run tailrace engine recover"
                            + " --from-table, which repeats the outbox's delivered events and cannot restore unread ones"
                            + " of emit. For other deleted topics, see docs/run/kafka.md")
                    .formatted(ends.keySet(), used));
        }
    }
}
