package io.tailrace.engine.publish;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.read.HangingTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a new run from committing the rows of an aborted one. Brokers since 4.3 drop the marker of a partition without
 * a leader (KAFKA-20734). The aborted rows then stay open, and the next commit would add them to their own repetition.
 *
 * <p>A transaction's position is sent after its rows. Rows that are newer than the last committed position were
 * therefore aborted, and the others were committed:
 *
 * <pre>
 * open in a partition            what follows
 * aborted rows                   the engine aborts them again, and starts anew
 * committed rows                 the engine goes on; its next commit in that partition releases them
 * both, a position, or unknown   the engine waits for an operator
 * </pre>
 *
 * <p>Stateless.
 */
record DroppedMarkers(KafkaConfig kafka, Topics names, int rawPartitions) {

    private static final Logger LOG = LoggerFactory.getLogger(DroppedMarkers.class);

    /**
     * Returns if the run may write. Call it after {@code initTransactions()}, before the first record.
     *
     * @param transactionalIds of all producers through which the run writes
     * @param lastPositionTime reads the timestamp of the last committed position's record
     * @throws KafkaException if the run must end, because its producer has aborted or an operator is needed
     */
    void resolve(ProducerSink own, Collection<String> transactionalIds, Supplier<Optional<Long>> lastPositionTime) {
        Admin admin = KafkaClients.admin(kafka);
        try {
            List<HangingTransaction> hanging = HangingTransaction.find(admin, transactionalIds, partitions());
            if (hanging.isEmpty()) {
                return;
            }
            boolean hasPosition =
                    hanging.stream().anyMatch(each -> each.partition().topic().equals(names.positions()));
            if (hasPosition || !keepsProducerTimestamps(admin)) {
                throw needsOperator(hanging);
            }
            resolve(own, hanging, lastPositionTime.get().orElseThrow(() -> needsOperator(hanging)));
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    private void resolve(ProducerSink own, List<HangingTransaction> hanging, long positionTime) {
        List<HangingTransaction> uncommitted = hanging.stream()
                .filter(each -> each.lastTimestamp() > positionTime)
                .toList();
        if (uncommitted.isEmpty()) {
            LOG.warn(
                    "Kafka has dropped a commit marker (KAFKA-20734). The rows are delivered with the next row of their"
                            + " partition: transactionalId={} partitions={}",
                    hanging.getFirst().transactionalId(),
                    hanging);
            return;
        }
        for (HangingTransaction each : uncommitted) {
            // Kafka Connect offers no abort without the task's records, and no other producer's marker counts.
            if (!each.transactionalId().equals(own.transactionalId())
                    || each.firstTimestamp(kafka).orElse(positionTime) <= positionTime) {
                throw needsOperator(uncommitted);
            }
        }
        own.abortIn(uncommitted.stream().map(HangingTransaction::partition).toList());
        throw new KafkaException(
                "Kafka had dropped the abort marker in %s (KAFKA-20734). The abort was repeated, so the next attempt can go on"
                        .formatted(uncommitted));
    }

    private static KafkaException needsOperator(List<HangingTransaction> hanging) {
        return new KafkaException(("a transaction of %s hangs in %s (KAFKA-20734), and writing on could double or lose"
                        + " its rows. See 'Hanging transactions' in docs/run/outages.md")
                .formatted(hanging.getFirst().transactionalId(), hanging));
    }

    /** The append times of different partitions say nothing about the order of the sends. */
    private boolean keepsProducerTimestamps(Admin admin) {
        List<ConfigResource> topics = Stream.of(names.rawEvents(), names.rawCommands(), names.positions())
                .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
                .toList();
        return AdminCalls.await(admin.describeConfigs(topics).all()).values().stream()
                .allMatch(settings -> Optional.ofNullable(settings.get(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG))
                        .map(ConfigEntry::value)
                        .equals(Optional.of("CreateTime")));
    }

    private List<TopicPartition> partitions() {
        List<TopicPartition> all = new ArrayList<>(List.of(new TopicPartition(names.positions(), 0)));
        for (int partition = 0; partition < rawPartitions; partition++) {
            all.add(new TopicPartition(names.rawEvents(), partition));
            all.add(new TopicPartition(names.rawCommands(), partition));
        }
        return all;
    }
}
