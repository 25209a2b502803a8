package io.tailrace.router.topology;

import io.tailrace.broker.Clients;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.streams.KafkaClientSupplier;

/**
 * Makes the Kafka clients of stream threads.
 *
 * @param gate while it is shut, no records are fetched
 * @param refusals hears of records that brokers refuse
 * @param outages keeps the successor of a dead thread out of the group until it may work
 * @param firstOffsets of topics that come while the group has members
 */
record StreamClients(
        IntakeGate gate, Refusals refusals, Outages outages, FirstOffsets firstOffsets, DeadLetterPartitions letters)
        implements KafkaClientSupplier {

    @Override
    public Admin getAdmin(Map<String, Object> settings) {
        return Clients.streamsAdmin(settings);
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
        return new HeardProducer(own, sender, letters);
    }

    @Override
    public Consumer<byte[], byte[]> getConsumer(Map<String, Object> settings) {
        return new GatedConsumer(settings, gate::isShut, outages::beforeJoining, firstOffsets);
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
        private final DeadLetterPartitions letters;

        HeardProducer(Map<String, Object> settings, Refusals.Sender sender, DeadLetterPartitions letters) {
            super(settings);
            this.sender = sender;
            this.letters = letters;
        }

        @Override
        public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, Callback callback) {
            return super.send(letters.assign(record), (written, error) -> {
                if (error != null) {
                    sender.failed(record, error);
                }
                callback.onCompletion(written, error);
            });
        }
    }
}
