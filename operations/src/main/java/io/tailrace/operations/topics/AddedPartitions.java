package io.tailrace.operations.topics;

import io.tailrace.contract.StartRefused;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.MetadataLag;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Adds partitions to topics. The parts ignore them until the namespace's count is raised, so a refusal halfway does no
 * harm. Stateless.
 *
 * @param counts the present count of each topic
 */
public record AddedPartitions(Admin admin, Map<String, Integer> counts, int to) {

    /** Returns how many partitions are missing. */
    public int total() {
        return counts.values().stream()
                .mapToInt(count -> Math.max(0, to - count))
                .sum();
    }

    /** Returns what the cluster objects in a dry run. That cannot show a limit on the total. */
    public List<String> obstacles() {
        return request(true);
    }

    /** @throws StartRefused with each topic that the cluster has refused */
    public void add() {
        List<String> refused = request(false);
        if (!refused.isEmpty()) {
            throw new StartRefused(refused);
        }
        MetadataLag.outlast(() -> {
            if (AdminCalls.describeExisting(admin, counts.keySet()).values().stream()
                    .anyMatch(topic -> topic.partitions().size() < to)) {
                throw new UnknownTopicOrPartitionException("a broker has not heard of the new partitions");
            }
            return true;
        });
    }

    private List<String> request(boolean isDryRun) {
        Map<String, NewPartitions> missing = counts.entrySet().stream()
                .filter(count -> count.getValue() < to)
                .collect(Collectors.toMap(Map.Entry::getKey, _ -> NewPartitions.increaseTo(to)));
        Map<String, List<String>> topicsByReason = new TreeMap<>();
        new TreeMap<>(admin.createPartitions(missing, new CreatePartitionsOptions().validateOnly(isDryRun))
                        .values())
                .forEach((topic, result) -> refusal(result)
                        .ifPresent(reason -> topicsByReason
                                .computeIfAbsent(reason, _ -> new ArrayList<>())
                                .add(topic)));
        return topicsByReason.entrySet().stream()
                .map(each -> "Kafka refuses %d partitions for %s. The parts can go on with the present count. %s"
                        .formatted(to, String.join(", ", each.getValue()), each.getKey()))
                .toList();
    }

    private static Optional<String> refusal(KafkaFuture<Void> result) {
        try {
            AdminCalls.await(result);
            return Optional.empty();
        } catch (RetriableException outage) {
            throw outage;
        } catch (TopicAuthorizationException _) {
            return Optional.of("This user lacks the right Alter; see: tailrace config print acls --topics-verbs");
        } catch (ApiException refused) {
            return Optional.of(String.valueOf(refused.getMessage()));
        }
    }
}
