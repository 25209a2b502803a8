package io.tailrace.broker;

import io.tailrace.contract.StartRefused;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/**
 * Verifies topics, and accepts empty partitions that were added to a raw topic. Kafka cannot remove them, and the engine does not write to
 * them. Stateless.
 *
 * @param admin the caller's
 * @param bootstrapServers for the commands in messages
 */
public record AddedPartitions(Admin admin, String bootstrapServers, TopicKeeper keeper, TopicCatalog catalog) {

    /**
     * Creates and verifies topics as {@link TopicKeeper} does.
     *
     * @param madeByOthers verified if they exist
     * @param changelogs of the router; Kafka Streams requires as many partitions of them as its largest input has
     */
    public void ensure(List<TopicSpec> specs, List<TopicSpec> madeByOthers, List<TopicSpec> changelogs) {
        Map<String, Integer> raised = new HashMap<>();
        keeper.find(List.of(catalog.rawEvents(), catalog.rawCommands())).forEach((topic, found) -> {
            if (found.partitions() > catalog.config().partitions()) {
                raised.put(topic, found.partitions());
            }
        });
        if (raised.isEmpty()) {
            keeper.ensure(
                    specs,
                    Stream.concat(madeByOthers.stream(), changelogs.stream()).toList());
            return;
        }
        // A topic that is not raw shows whether topics.partitions was lowered instead, which would move keys.
        keeper.ensure(List.of(), List.of(catalog.commands()));
        UnaryOperator<TopicSpec> asRaised =
                spec -> spec.withPartitions(raised.getOrDefault(spec.name(), spec.partitions()));
        keeper.ensure(
                specs.stream().map(asRaised).toList(),
                madeByOthers.stream().map(asRaised).toList());
        raised.forEach(this::requireEmpty);
        ensureChangelogs(
                changelogs, raised.values().stream().max(Integer::compare).orElseThrow());
    }

    private void requireEmpty(String topic, int partitions) {
        int used = catalog.config().partitions();
        Map<TopicPartition, OffsetSpec> added = new HashMap<>();
        for (int partition = used; partition < partitions; partition++) {
            added.put(new TopicPartition(topic, partition), OffsetSpec.latest());
        }
        if (Ask.await(admin.listOffsets(added).all()).values().stream().anyMatch(end -> end.offset() > 0)) {
            throw new StartRefused(("topic %s: partitions must be %d, is %d, and the additional ones were written to."
                            + " If topics.partitions was lowered, set it back. Otherwise stop engines and routers, delete the topic, and publish"
                            + " its unread rows again: tailrace engine recover --from-table --since <when the router stopped>")
                    .formatted(topic, used, partitions));
        }
    }

    private void ensureChangelogs(List<TopicSpec> changelogs, int partitions) {
        List<String> problems = new ArrayList<>();
        keeper.find(changelogs).forEach((topic, found) -> {
            if (found.partitions() < partitions) {
                problems.add(
                        ("topic %1$s needs %2$d partitions, because partitions were added to a raw topic. Keep topics.partitions,"
                                        + " and run: kafka-topics.sh --bootstrap-server %3$s --alter --topic %1$s --partitions %2$d")
                                .formatted(topic, partitions, bootstrapServers));
            }
        });
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        keeper.ensure(
                List.of(),
                changelogs.stream().map(spec -> spec.withPartitions(partitions)).toList());
    }
}
