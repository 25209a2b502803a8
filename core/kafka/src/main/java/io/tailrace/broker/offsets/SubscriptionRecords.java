package io.tailrace.broker.offsets;

import io.tailrace.broker.topic.OperationsTopic;
import io.tailrace.broker.topic.PatternHistory;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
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
     * Lets another subscription continue at this one's offsets, unless it has begun. The offsets become the successor's
     * checkpoint, which does not expire and needs no right on its group. Repeatable.
     */
    public void handOverTo(SubscriptionRecords successor, Admin admin) {
        if (!hasBegun(admin) || successor.hasBegun(admin)) {
            return;
        }
        new OffsetCheckpoint(config, group()).copyTo(successor.group(), admin, redelivery());
        new PatternHistory(config, successor.name).write(new PatternHistory(config, name).read());
        OperationsTopic operations = new OperationsTopic(config);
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

    private String redelivery() {
        return config.topicNames().redelivery(name);
    }
}
