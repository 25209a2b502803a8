package io.tailrace.cli.scripts;

import io.tailrace.contract.Plural;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.history.HistoryTopic;
import io.tailrace.kafka.offsets.OffsetJournal;
import io.tailrace.kafka.topic.RawCompression;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.router.topology.RouterTopology;
import java.util.ArrayList;
import java.util.List;

/** Writes the commands that create an installation's topics, below the totals that a cluster must have room for. */
public final class TopicScript {

    private TopicScript() {}

    /** @param subscriptions all names, also of those that only an application declares */
    public static String of(TailraceConfig config, List<String> subscriptions) {
        TopicCatalog catalog = new TopicCatalog(config);
        List<TopicSpec> created = new ArrayList<>(RawCompression.fit(catalog.all(subscriptions), config.kafka()));
        created.add(new HistoryTopic(config).spec());
        if (!subscriptions.isEmpty() || InboundConfig.isConfigured(config)) {
            created.add(catalog.subscriptionStream(catalog.destinationPartitions()));
        }
        List<TopicSpec> routersOwn = new ArrayList<>(RouterTopology.changelogs(config));
        routersOwn.add(OffsetJournal.spec(config));
        StringBuilder unknown = new StringBuilder();
        for (String name : Destinations.of(config)) {
            TopicSpec topic = catalog.destination(name);
            if (name.endsWith(Destinations.ANY)) {
                unknown.append("# Each destination %s adds %s.\n".formatted(name, size(List.of(topic))));
            } else {
                created.add(topic);
            }
        }
        List<TopicSpec> all = new ArrayList<>(created);
        all.addAll(routersOwn);

        StringBuilder script = new StringBuilder("# Namespace %s has %s, with %s.\n"
                .formatted(config.namespace(), Plural.of(all.size(), "topic"), size(all)));
        script.append(unknown);
        if (config.stated().omitsTopics("partitions")) {
            script.append(
                    "# This is for a new namespace. For an existing one, state its count in topics.partitions.\n");
        }
        script.append(Shell.preamble(config)).append('\n');
        created.forEach(
                topic -> script.append(topic.createCommand(Shell.CONNECTION)).append(" --if-not-exists\n"));
        script.append("\n# The router always creates these itself:\n");
        routersOwn.forEach(topic -> script.append("# %s, with %s\n".formatted(topic.name(), size(List.of(topic)))));
        return script.toString();
    }

    private static String size(List<TopicSpec> topics) {
        long partitions = topics.stream().mapToLong(TopicSpec::partitions).sum();
        long replicas = topics.stream()
                .mapToLong(topic -> (long) topic.partitions() * topic.replication())
                .sum();
        return Plural.of(partitions, "partition") + " and " + Plural.of(replicas, "replica");
    }
}
