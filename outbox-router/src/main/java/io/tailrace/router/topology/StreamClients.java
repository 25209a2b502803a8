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
 * Makes the Kafka clients of stream threads.
 *
 * @param gate while it is shut, no records are fetched
 * @param refusals hears of records that brokers refuse
 * @param outages keeps the successor of a dead thread out of the group until it may work
 * @param firstOffsets of topics that come while the group has members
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
            // How much fits a compressed batch is only guessed.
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

    /** Tells of what is refused, before the stream thread hears of it and dies. */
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

    /** Makes no tasks for added partitions. Public because Kafka instantiates it. */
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
