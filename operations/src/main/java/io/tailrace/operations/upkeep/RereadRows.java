package io.tailrace.operations.upkeep;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.kafka.subscription.Enrollments;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/** An executor that reads a record again recognizes it by its finished row, so such rows must not be deleted. */
final class RereadRows {

    private RereadRows() {}

    /** Says until when the group needs its finished rows, and why; empty if it needs none. */
    static Optional<String> whyKept(OffsetCheckpoint checkpoint, Admin admin) {
        String until = "until consumer group " + checkpoint.group();
        Predicate<TopicPartition> isRead = inputsOf(checkpoint.config(), checkpoint.group());
        if (GroupProgress.read(admin, checkpoint.group()).only(isRead).hasUnlistedRows(admin)) {
            return Optional.of(until
                    + " has worked off its backlog: after a restart it would need them to recognize work already done");
        }
        // Last, because it needs the right to write.
        if (checkpoint.needsFinishedRows(admin, isRead)) {
            return Optional.of(
                    until + " has caught up: its offsets expired, so it needs them to recognize work already done");
        }
        return Optional.empty();
    }

    /** Leaves out the partitions in which a finished catch-up has left offsets. */
    private static Predicate<TopicPartition> inputsOf(TailraceConfig config, String group) {
        Topics topics = config.topicNames();
        for (var each : new Enrollments(config).readAll().entrySet()) {
            String name = each.getKey().subscription();
            if (group.equals(
                            config.namespace().executorGroup(name, each.getKey().source()))
                    && each.getValue().catchUp().isEmpty()) {
                return partition -> Set.of(topics.subscriptionStream(), topics.redelivery(name))
                        .contains(partition.topic());
            }
        }
        return _ -> true;
    }
}
