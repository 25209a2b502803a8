package io.tailrace.kafka.client;

import io.tailrace.contract.Daemons;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Tailrace's Kafka producer, which commits a transaction only after Kafka has answered for all its records.
 *
 * <p>Kafka's own producer does not ensure that. Its network thread first looks for unsent records, and then for a
 * commit request. If it is descheduled in between, it commits without the records that were added meanwhile, and
 * reports success.
 *
 * <p>A producer that has aborted a transaction fails every later flush and begins no transaction. Its caller may have
 * gone on in memory as if the records were written, so it must start again from its last commit, with a new producer.
 */
public class ByteProducer extends KafkaProducer<byte[], byte[]> {

    private final long maxBlockMillis;
    private final boolean isTransactional;
    private final Optional<BrokerWatch> watch;

    /**
     * A flush has no timeout, and records do not expire while the producer looks for its coordinator. The thread ends
     * when it is idle.
     */
    private final ExecutorService flusher = new ThreadPoolExecutor(
            0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> Daemons.thread("kafka-flush", task));

    private volatile boolean hasAborted;

    protected ByteProducer(Map<String, Object> settings) {
        super(
                KafkaTimeouts.closingIdleConnections(keepingOrder(settings)),
                new ByteArraySerializer(),
                new ByteArraySerializer());
        RefusedLogins.install(settings, this, "sender", "client");
        this.isTransactional = settings.get(ProducerConfig.TRANSACTIONAL_ID_CONFIG) != null;
        Object maxBlock = settings.getOrDefault(
                ProducerConfig.MAX_BLOCK_MS_CONFIG,
                ProducerConfig.configDef().defaultValues().get(ProducerConfig.MAX_BLOCK_MS_CONFIG));
        this.maxBlockMillis = Long.parseLong(String.valueOf(maxBlock).strip());
        this.watch = BrokerWatch.start(this);
    }

    /**
     * Allows a producer without transactions only one request at a time. A broker that is still creating a partition can
     * refuse the first batch and accept the second, and then refuses the first for good (KAFKA-15591). In a transaction,
     * readers never see such a batch, because the commit fails.
     */
    static Map<String, Object> keepingOrder(Map<String, Object> settings) {
        Map<String, Object> effective = new HashMap<>(settings);
        if (settings.get(ProducerConfig.TRANSACTIONAL_ID_CONFIG) == null) {
            effective.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        }
        return effective;
    }

    @Override
    public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, Callback callback) {
        return super.send(TraceKeepingRecord.ifNeeded(record), callback);
    }

    @Override
    public void beginTransaction() {
        requireNothingDropped();
        super.beginTransaction();
        dropFencedCoordinators();
    }

    /** Flush first, because a broker can be fenced while the records wait. */
    @Override
    public void sendOffsetsToTransaction(Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group) {
        dropFencedCoordinators();
        super.sendOffsetsToTransaction(offsets, group);
    }

    /** Empty if this version of Kafka's client cannot be watched. */
    Optional<BrokerWatch> brokerWatch() {
        return watch;
    }

    private void dropFencedCoordinators() {
        watch.ifPresent(each -> each.dropFencedCoordinators(each.cluster()));
    }

    @Override
    public void flush() {
        super.flush();
        requireNothingDropped();
    }

    @Override
    public void abortTransaction() {
        // First, because the broker also aborts the transaction if this call fails.
        hasAborted = true;
        super.abortTransaction();
    }

    /** @throws KafkaException if this producer has aborted a transaction */
    protected final void requireNothingDropped() {
        if (hasAborted) {
            throw new KafkaException("work since the last commit must be repeated: a transaction was aborted");
        }
    }

    /** The flush and the commit each wait for at most {@code max.block.ms}. */
    @Override
    public void commitTransaction() {
        flushWithTimeout();
        dropFencedCoordinators();
        try {
            super.commitTransaction();
        } catch (KafkaException e) {
            // Kafka hides a failure that precedes the commit behind a message about its "error state".
            throw e.getClass() == KafkaException.class && e.getCause() instanceof ApiException cause ? cause : e;
        }
    }

    /**
     * Waits for at most {@code max.block.ms} if there are transactions, whose requests Kafka retries without end, for
     * example for the offsets of a lost topic. The broker aborts what is left open. Other records expire by themselves.
     */
    @Override
    public void close() {
        close(Duration.ofMillis(isTransactional ? maxBlockMillis : Long.MAX_VALUE));
    }

    @Override
    public void close(Duration timeout) {
        try {
            super.close(timeout);
        } finally {
            watch.ifPresent(BrokerWatch::close);
        }
    }

    private void flushWithTimeout() {
        Future<?> flushed = flusher.submit(super::flush);
        try {
            flushed.get(maxBlockMillis, TimeUnit.MILLISECONDS);
        } catch (java.util.concurrent.TimeoutException _) {
            // Without the cause, which has no message: logs show the innermost one.
            throw new TimeoutException(
                    "Kafka did not acknowledge the records of a transaction within " + maxBlockMillis + " ms");
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } catch (ExecutionException e) {
            throw new KafkaException("failed to flush the records of a transaction", e);
        } finally {
            flushed.cancel(true);
        }
    }
}
