package io.tailrace.operations.replay.job;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.read.TopicFollower;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.operations.StoredValues;
import java.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Stores dead letter replay jobs in Kafka's operations topic, under {@code replay/job/<id>} and
 * {@code replay/step/<id>}. Thread-safe.
 */
final class ReplayStore {

    private static final int TRANSACTION_TIMEOUT_MS = 60_000;
    private static final String JOB = OperationsKey.REPLAY.prefix("job");
    private static final String STEP = OperationsKey.REPLAY.prefix("step");

    private final TailraceConfig config;
    private final String topic;
    private final TopicFollower follower;
    private final Map<String, byte[]> values = new HashMap<>();

    ReplayStore(TailraceConfig config) {
        this.config = config;
        this.topic = config.topicNames().operations();
        this.follower = new TopicFollower(config.kafka(), topic, Clock.systemUTC());
    }

    /** Reads the committed jobs, newest first. */
    synchronized List<ReplayJob> jobs() {
        follower.catchUp(TopicScanner.READ_TIMEOUT, values::clear, record -> {
            String key = record.key() == null ? "" : Bytes.of(record.key()).utf8();
            if (key.startsWith(JOB) || key.startsWith(STEP)) {
                values.compute(key, (_, _) -> record.value());
            }
        });
        return values.entrySet().stream()
                .filter(each -> each.getKey().startsWith(JOB))
                .map(each -> decode(each.getKey().substring(JOB.length()), each.getValue(), ReplayCodec::job))
                .sorted(Comparator.comparing(ReplayJob::startedAt).reversed())
                .toList();
    }

    synchronized ReplayStep step(String id) {
        jobs();
        byte[] value = values.get(STEP + id);
        return value == null ? ReplayStep.NONE : decode(id, value, ReplayCodec::step);
    }

    /** The advice deletes the job for a corrupt step too, because the job's counts are wrong without its step. */
    private <T> T decode(String id, byte[] value, Function<ByteReader, T> decoder) {
        Supplier<String> corruptMessage = () -> "replay " + id + " is corrupt in topic " + topic
                + ". Delete it by writing a tombstone with the key " + JOB + id
                + " to partition 0, then start a new replay for the remaining dead letters";
        return StoredValues.decode(value, corruptMessage, decoder);
    }

    /** Fences the channel's previous writer, in any process. */
    Writer takeOver(String channel) {
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put(
                ProducerConfig.TRANSACTIONAL_ID_CONFIG, config.namespace().replayTransactionalId("job." + channel));
        settings.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, TRANSACTION_TIMEOUT_MS);
        // A full step must fit the smallest topics.max-message-bytes.
        settings.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "gzip");
        Writer writer = new Writer(KafkaClients.producer(settings));
        try {
            writer.producer.initTransactions();
            return writer;
        } catch (RuntimeException e) {
            writer.close();
            throw e;
        }
    }

    /** The only writer of a channel's jobs. Its calls throw once it is fenced. Not thread-safe. */
    final class Writer implements AutoCloseable {

        private final KafkaProducer<byte[], byte[]> producer;

        private Writer(KafkaProducer<byte[], byte[]> producer) {
            this.producer = producer;
        }

        /** @param step null if it is unchanged */
        void save(ReplayJob job, @Nullable ReplayStep step) {
            producer.beginTransaction();
            if (step != null) {
                send(STEP + job.id(), ReplayCodec.encode(step));
            }
            send(JOB + job.id(), ReplayCodec.encode(job));
            producer.commitTransaction();
        }

        void delete(ReplayJob job) {
            producer.beginTransaction();
            send(JOB + job.id(), null);
            send(STEP + job.id(), null);
            producer.commitTransaction();
        }

        private void send(String key, byte @Nullable [] value) {
            AdminCalls.await(
                    producer.send(new ProducerRecord<>(topic, 0, Bytes.utf8(key).array(), value)));
        }

        @Override
        public void close() {
            producer.close(Duration.ZERO);
        }
    }
}
