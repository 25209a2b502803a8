package io.tailrace.router.topology;

import io.tailrace.broker.Clients;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.broker.OffsetJournal;
import io.tailrace.contract.config.TailraceConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.KafkaClientSupplier;
import org.apache.kafka.streams.processor.internals.StreamsPartitionAssignor;

/**
 * Supplies Kafka Streams with the router's customized producers, consumers and admin client.
 *
 * @param gate pauses the consumers during outages
 * @param refusals receives the producers' send failures
 * @param outages delays a replacement thread before it joins the group
 * @param firstOffsets initializes topics that are added while the group has members
 */
record StreamClients(
        IntakeGate gate, Refusals refusals, Outages outages, FirstOffsets firstOffsets, TailraceConfig config)
        implements KafkaClientSupplier {

    @Override
    public Admin getAdmin(Map<String, Object> settings) {
        return Clients.streamsAdmin(settings, config.topics().partitions());
    }

    @Override
    public Producer<byte[], byte[]> getProducer(Map<String, Object> settings) {
        Refusals.Sender sender = refusals.sender();
        Map<String, Object> own = new HashMap<>(settings);
        if (sender.alone()) {
            own.put(ProducerConfig.BATCH_SIZE_CONFIG, 0);
            // The size of a compressed batch is only estimated, so it could still take several records.
            own.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "none");
        }
        return new HeardProducer(own, sender, new KeyPartitions(config), firstOffsets.journal());
    }

    @Override
    public Consumer<byte[], byte[]> getConsumer(Map<String, Object> settings) {
        Map<String, Object> own = new HashMap<>(settings);
        KeyPartitions.useAssignor(own, config, Assignor.class);
        return new GatedConsumer(own, gate::isShut, outages::beforeJoining, firstOffsets);
    }

    @Override
    public Consumer<byte[], byte[]> getRestoreConsumer(Map<String, Object> settings) {
        return Clients.consumer(settings);
    }

    @Override
    public Consumer<byte[], byte[]> getGlobalConsumer(Map<String, Object> settings) {
        throw new UnsupportedOperationException("the router has no global stores");
    }

    /**
     * A producer that avoids added partitions, journals committed offsets and reports send failures before they end the
     * stream thread.
     */
    private static final class HeardProducer extends Clients.ByteProducer {

        private final Refusals.Sender sender;
        private final KeyPartitions partitions;
        private final OffsetJournal journal;

        HeardProducer(
                Map<String, Object> settings, Refusals.Sender sender, KeyPartitions partitions, OffsetJournal journal) {
            super(settings);
            this.sender = sender;
            this.partitions = partitions;
            this.journal = journal;
        }

        @Override
        public void sendOffsetsToTransaction(
                Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group) {
            super.sendOffsetsToTransaction(offsets, group);
            journal.write(this, offsets);
        }

        @Override
        public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, Callback callback) {
            return super.send(partitions.assign(record, this), (written, error) -> {
                if (error != null) {
                    sender.failed(record, error);
                }
                callback.onCompletion(written, error);
            });
        }
    }

    /** The Kafka Streams assignor, ignoring added partitions. Public because Kafka instantiates it. */
    public static final class Assignor extends StreamsPartitionAssignor {
        private Map<String, ?> settings = Map.of();

        @Override
        public void configure(Map<String, ?> configs) {
            super.configure(configs);
            settings = configs;
        }

        @Override
        public GroupAssignment assign(Cluster cluster, GroupSubscription members) {
            return super.assign(KeyPartitions.withoutAdded(cluster, settings), members);
        }
    }
}
