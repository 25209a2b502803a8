package io.tailrace.executor.reply;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.consumer.ExecutorConsumer;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.client.LoginRetryingProducer;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.client.Throttling;
import io.tailrace.kafka.client.Throttling.Traffic;
import io.tailrace.kafka.topic.KeyPartitions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a row's outcome to the router, and lets its offset be committed once Kafka acknowledges it. The channels
 * of a process share one producer. Thread-safe.
 *
 * <p>A reply about a waiting or dead row can become stale. A stalled process may lose its partition unnoticed; the next
 * owner replies, an operator replays the dead row, and it completes. The late reply would then make it a dead letter
 * again. So a reply older than a quarter of the session timeout is dropped and the row is claimed again. That age plus
 * the producer's timeouts does not exceed the session timeout.
 */
public final class ReplySender implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReplySender.class);

    /** The maximum age of an unsent reply is the session timeout divided by this. */
    private static final int MAX_AGE_DIVISOR = 4;

    /** A send blocks a worker for at most the session timeout divided by this. */
    private static final int MAX_BLOCK_DIVISOR = 4;

    /** The delivery timeout is the session timeout divided by this. A reply that times out is rebuilt from its row. */
    private static final int DELIVERY_TIMEOUT_DIVISOR = 2;

    /** Further acknowledgements of dead letters are dropped, for example during a database outage. */
    private static final int MAX_UNRECORDED = 10_000;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

    private record DeadRow(UUID id, int revision) {}

    private final Set<DeadRow> unrecorded = ConcurrentHashMap.newKeySet();
    private final Map<String, Object> settings;
    private final Throttling throttling = new Throttling("executor", System::nanoTime);
    private final String topic;
    private final int partitions;
    private final DataSource pool;
    private final RowTable table;
    private final ExecutorMetrics metrics;
    private final long maxAgeNanos;

    /** Written under this lock. */
    private volatile @Nullable Shared<LoginRetryingProducer> producer;

    // Guarded by this.
    private boolean failing;
    private boolean isClosed;

    /** The replies whose callback has not ended. */
    private int pending;

    /** Call {@link #connect} before the first send. */
    public ReplySender(
            TailraceConfig config, String channel, DataSource pool, RowTable table, ExecutorMetrics metrics) {
        Duration sessionTimeout = ExecutorConsumer.sessionTimeout(config);
        this.maxAgeNanos = sessionTimeout.toNanos() / MAX_AGE_DIVISOR;
        this.pool = pool;
        this.table = table;
        this.topic = config.topicNames().retry(channel);
        this.partitions = config.topics().partitions();
        this.metrics = metrics;
        this.settings = ClientSettings.producer(config.kafka());
        int deliveryTimeoutMillis = Math.toIntExact(sessionTimeout.toMillis() / DELIVERY_TIMEOUT_DIVISOR);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, deliveryTimeoutMillis);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, deliveryTimeoutMillis);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, sessionTimeout.toMillis() / MAX_BLOCK_DIVISOR);
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, config.topics().maxRequestBytes());
    }

    /**
     * Creates the producer, unless it exists. For one thread at a time.
     *
     * @throws KafkaException while Kafka's name does not resolve, or the login server is down
     */
    public void connect() {
        if (producer != null) {
            return;
        }
        // Outside the lock, so that a close does not wait for DNS or the login server.
        Shared<LoginRetryingProducer> created = SharedKafka.producer(settings);
        synchronized (this) {
            if (!isClosed) {
                producer = created;
                return;
            }
        }
        created.close();
    }

    private LoginRetryingProducer producer() {
        return Objects.requireNonNull(producer).get();
    }

    /**
     * If sending fails, the task is resubmitted and its claim rebuilds the reply. The acknowledgement of a dead letter
     * is recorded on its row, if that exists.
     *
     * @param asOfNanos a {@link System#nanoTime} taken before the row's transaction ended; empty if the reply cannot
     *     become stale
     */
    public void send(RowTask task, ExecutorReply reply, OptionalLong asOfNanos) {
        if (asOfNanos.isPresent() && (System.nanoTime() - asOfNanos.getAsLong() > maxAgeNanos || task.isRevoked())) {
            LOG.debug("An outcome may be stale and is not sent; its row is checked again: {}", task.record());
            metrics.recordOutdatedReply();
            task.resubmit();
        } else if (asOfNanos.isPresent() && reply.kind() == RecordKind.DEAD) {
            int revision = reply.headers().intValue(HeaderName.TURN).orElseThrow();
            produce(task, reply, () -> {
                if (unrecorded.size() < MAX_UNRECORDED) {
                    unrecorded.add(new DeadRow(task.record().row().id(), revision));
                }
                task.settle();
            });
        } else {
            produce(task, reply, task::settle);
        }
    }

    /**
     * Sets {@code announced_at} on the dead rows whose reply Kafka has acknowledged. After a crash before the reply, the
     * partition's next owner finds the row dead and replies again. If only this update is lost, upkeep has the dead
     * letter published again under the same key.
     */
    public void recordDeadLetters() {
        List<DeadRow> batch = List.copyOf(unrecorded);
        if (batch.isEmpty()) {
            return;
        }
        try (Connection connection = pool.getConnection()) {
            table.markDeadLettersPublished(
                    connection,
                    batch.stream().map(DeadRow::id).toList(),
                    batch.stream().map(DeadRow::revision).toList());
            connection.commit();
            batch.forEach(unrecorded::remove);
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Could not mark {} dead letters as published; retrying", batch.size(), e);
        }
    }

    /** Waits briefly for pending sends. The partition's next owner repeats unacknowledged replies. */
    @Override
    public void close() {
        awaitPendingSends();
        Optional.ofNullable(producer).ifPresent(Shared::close);
    }

    /** Closing the producer would not wait while another channel still has it. */
    private synchronized void awaitPendingSends() {
        Deadline deadline = Deadline.after(isClosed ? Duration.ZERO : CLOSE_TIMEOUT);
        isClosed = true;
        try {
            while (pending > 0 && !deadline.isExpired()) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline.remainingNanos());
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized boolean beginSend() {
        if (!isClosed) {
            pending++;
        }
        return !isClosed;
    }

    private synchronized void endSend() {
        pending--;
        notifyAll();
    }

    /** Runs the callback or resubmits the task, on any thread and possibly before this method returns. */
    private void produce(RowTask task, ExecutorReply reply, Runnable onAcknowledged) {
        ProducerRecord<byte[], byte[]> record = toRecord(reply);
        if (!beginSend()) {
            task.resubmit();
            return;
        }
        try {
            var _ = producer().send(record, (_, failure) -> onAnswer(task, reply, failure, onAcknowledged));
        } catch (KafkaException | IllegalStateException failure) {
            onAnswer(task, reply, failure, onAcknowledged);
        }
    }

    private void onAnswer(RowTask task, ExecutorReply reply, @Nullable Exception failure, Runnable onAcknowledged) {
        try {
            throttling.report(Traffic.WRITES, producer().throttleMillis());
            if (failure == null) {
                if (reply.peer() == null) {
                    metrics.recordReply(reply.kind());
                }
                logStateChange(null);
                onAcknowledged.run();
            } else {
                handleFailure(task, reply, failure, onAcknowledged);
            }
        } finally {
            endSend();
        }
    }

    private void handleFailure(RowTask task, ExecutorReply reply, Exception failure, Runnable onAcknowledged) {
        if (failure instanceof RecordTooLargeException && reply.value() != null) {
            // An oversized payload must not block its key. Omit it: the row still has it.
            Headers headers = reply.headers().with(PayloadForm.OMITTED);
            produce(task, new ExecutorReply(reply.key(), null, headers, reply.peer()), onAcknowledged);
            return;
        }
        metrics.recordFailedReply();
        logStateChange(failure);
        task.resubmit();
    }

    private synchronized void logStateChange(@Nullable Exception failure) {
        if (failure != null && !failing) {
            LOG.warn(
                    "Cannot send handler outcomes to the router through"
                            + " topic {}; retrying until they are delivered: {}",
                    topic,
                    failure + KafkaErrors.advice(failure));
        } else if (failure == null && failing) {
            LOG.info("Sending handler outcomes to the router through topic {} works again", topic);
        }
        failing = failure != null;
    }

    private ProducerRecord<byte[], byte[]> toRecord(ExecutorReply reply) {
        Bytes value = reply.value();
        TopicPartition peer = reply.peer();
        return new ProducerRecord<>(
                peer == null ? topic : peer.topic(),
                peer == null ? KeyPartitions.partitionFor(reply.key().array(), partitions) : peer.partition(),
                reply.key().array(),
                value == null ? null : value.array(),
                KafkaHeaders.toKafka(reply.headers()));
    }
}
