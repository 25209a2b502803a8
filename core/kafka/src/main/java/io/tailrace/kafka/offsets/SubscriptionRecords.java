package io.tailrace.kafka.offsets;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.topic.OperationsTopic;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;

/**
 * What Kafka knows of where a subscription reads one source's events. Stateless.
 *
 * @param config restricted to one source
 */
public record SubscriptionRecords(TailraceConfig config, String name) {

    public String group() {
        return config.namespace().executorGroup(name, config.source().name());
    }

    /** Whether an executor resumes the subscription, instead of beginning it. */
    public boolean hasBegun(Admin admin) {
        return new GroupOffsetInitializer(admin, config, group()).hasStarted(redelivery());
    }

    /**
     * Lets a subscription that has not begun continue at this one's offsets. The offsets become the successor's
     * checkpoint, which does not expire and needs no right on its group. Repeatable.
     */
    public void handOverTo(SubscriptionRecords successor, Admin admin) {
        new OffsetCheckpoint(config, group()).copyTo(successor.group(), admin, redelivery());
        OperationsTopic operations = new OperationsTopic(config);
        operations.write(successor.patternStarts(), operations.read(patternStarts()));
        for (OperationsKey kind : List.of(OperationsKey.PATTERNS, OperationsKey.PARTITIONS, OperationsKey.BEGUN)) {
            Map<String, String> entries = new HashMap<>(operations.read(kind.prefix(group())));
            entries.remove(redelivery());
            operations.write(kind.prefix(successor.group()), entries);
        }
        // Must come last, because it makes the successor count as begun.
        operations.write(
                OperationsKey.BEGUN.prefix(successor.group()),
                Map.of(successor.redelivery(), GroupOffsetInitializer.INITIALIZING));
    }

    /** Only a subscription that has run without an enrollment has these entries. */
    private String patternStarts() {
        return OperationsKey.PATTERN_CHANGE.prefix(name + "/" + config.source().name());
    }

    private String redelivery() {
        return config.topicNames().redelivery(name);
    }
}
