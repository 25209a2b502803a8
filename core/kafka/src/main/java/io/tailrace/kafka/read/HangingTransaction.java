package io.tailrace.kafka.read;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeProducersResult;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records that a partition still holds in an open transaction, although the coordinator has ended it. The next marker
 * of the same producer commits or aborts them, whatever their own outcome was.
 *
 * @param lastTimestamp of the last of these records, in epoch milliseconds
 */
public record HangingTransaction(
        String transactionalId, TopicPartition partition, long firstOffset, long lastTimestamp) {

    private static final Logger LOG = LoggerFactory.getLogger(HangingTransaction.class);

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

    private static final Set<TransactionState> ENDED =
            Set.of(TransactionState.EMPTY, TransactionState.COMPLETE_COMMIT, TransactionState.COMPLETE_ABORT);

    /**
     * Finds the hanging transactions of producers that are not writing. Waits for a leader of each partition. Finds
     * none if the cluster lacks or refuses the calls, as it does if the principal may not read the partitions.
     */
    public static List<HangingTransaction> find(
            Admin admin, Collection<String> transactionalIds, Collection<TopicPartition> partitions) {
        try {
            if (openProducers(admin, partitions).isEmpty()) {
                return List.of();
            }
            Map<Long, String> ended = endedProducers(admin, transactionalIds);
            List<HangingTransaction> found = new ArrayList<>();
            // Asked again, because a marker may have been under way the first time.
            for (Map.Entry<TopicPartition, ProducerState> open : openProducers(admin, partitions)) {
                ProducerState producer = open.getValue();
                String id = ended.get(producer.producerId());
                if (id != null) {
                    long offset = producer.currentTransactionStartOffset().orElseThrow();
                    found.add(new HangingTransaction(id, open.getKey(), offset, producer.lastTimestamp()));
                }
            }
            return found;
        } catch (RetriableException | AuthenticationException outage) {
            throw outage;
        } catch (ApiException e) {
            LOG.info("Cannot look for hanging Kafka transactions: {}", e.getMessage());
            return List.of();
        }
    }

    /** Returns the transactional ids without a running transaction, by their producer id. */
    private static Map<Long, String> endedProducers(Admin admin, Collection<String> transactionalIds) {
        Map<Long, String> ended = new HashMap<>();
        for (String id : transactionalIds) {
            try {
                TransactionDescription transaction =
                        AdminCalls.await(admin.describeTransactions(List.of(id)).description(id));
                if (ENDED.contains(transaction.state())) {
                    ended.put(transaction.producerId(), id);
                }
            } catch (TransactionalIdNotFoundException expired) {
                // It gets a new producer id, whose markers decide nothing for the old one.
            }
        }
        return ended;
    }

    private static List<Map.Entry<TopicPartition, ProducerState>> openProducers(
            Admin admin, Collection<TopicPartition> partitions) {
        Map<TopicPartition, DescribeProducersResult.PartitionProducerState> states =
                AdminCalls.await(admin.describeProducers(partitions).all());
        return states.entrySet().stream()
                .flatMap(state -> state.getValue().activeProducers().stream()
                        .filter(producer ->
                                producer.currentTransactionStartOffset().isPresent())
                        .map(producer -> Map.entry(state.getKey(), producer)))
                .toList();
    }

    /** Reads the timestamp of the first record; empty if that record has been deleted. */
    public OptionalLong firstTimestamp(KafkaConfig kafka) {
        List<ConsumerRecord<byte[], byte[]>> read = new ArrayList<>();
        try (TopicScanner scan = TopicScanner.uncommitted(kafka)) {
            scan.read(Map.of(partition, firstOffset), Map.of(partition, firstOffset + 1), READ_TIMEOUT, read::add);
        }
        return read.stream()
                .filter(record -> record.offset() == firstOffset)
                .mapToLong(ConsumerRecord::timestamp)
                .findFirst();
    }

    @Override
    public String toString() {
        return "%s from offset %s".formatted(partition, firstOffset);
    }
}
