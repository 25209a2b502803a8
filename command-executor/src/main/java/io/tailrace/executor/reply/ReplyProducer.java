package io.tailrace.executor.reply;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.broker.LoginRetryingProducer;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.metrics.ExecutorMetrics;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Produces the executor's replies to Kafka, in order per key and acknowledged by all in-sync replicas. Thread-safe. */
public final class ReplyProducer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReplyProducer.class);

    /** A send blocks a worker for at most the session timeout divided by this. */
    private static final int MAX_BLOCK_DIVISOR = 4;

    /** The delivery timeout is the session timeout divided by this. A reply that times out is rebuilt from its row. */
    private static final int DELIVERY_TIMEOUT_DIVISOR = 2;

    private final LoginRetryingProducer producer;
    private final String topic;
    private final int partitions;
    private final ExecutorMetrics metrics;
    private boolean failing;

    /**
     * Connects in the background.
     *
     * @param topic the channel's retry topic
     * @param sessionTimeout the consumer's session timeout, which bounds delivery so that a reply cannot arrive after the next
     *     owner's; see {@link ReplySender}
     */
    public ReplyProducer(TailraceConfig config, String topic, ExecutorMetrics metrics, Duration sessionTimeout) {
        this.topic = topic;
        this.partitions = config.topics().partitions();
        this.metrics = metrics;
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        int deliveryTimeoutMillis = Math.toIntExact(sessionTimeout.toMillis() / DELIVERY_TIMEOUT_DIVISOR);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, deliveryTimeoutMillis);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, deliveryTimeoutMillis);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, sessionTimeout.toMillis() / MAX_BLOCK_DIVISOR);
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        // A new partition may reject the first batch and accept the second, leaving the first permanently out of
        // sequence.
        settings.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, config.topics().maxRequestBytes());
        this.producer = new LoginRetryingProducer(settings);
    }

    /**
     * Sends a reply. Exactly one callback runs, on any thread, possibly before this method returns.
     *
     * @param onFailure runs if delivery failed or is uncertain
     */
    public void send(ExecutorReply reply, Runnable onAcknowledged, Runnable onFailure) {
        try {
            producer.send(toRecord(reply), (written, failure) -> {
                if (failure == null) {
                    if (reply.peer() == null) {
                        metrics.recordReply(reply.kind());
                    }
                    logStateChange(null);
                    onAcknowledged.run();
                } else {
                    handleFailure(reply, failure, onAcknowledged, onFailure);
                }
            });
        } catch (KafkaException | IllegalStateException failure) {
            handleFailure(reply, failure, onAcknowledged, onFailure);
        }
    }

    /** Waits briefly for pending sends. The partition's next owner repeats unacknowledged replies. */
    @Override
    public void close() {
        producer.close(Duration.ofSeconds(3));
    }

    private void handleFailure(ExecutorReply reply, Exception failure, Runnable onAcknowledged, Runnable onFailure) {
        if (failure instanceof RecordTooLargeException && reply.value() != null) {
            // An oversized payload must not block its key. Omit it: the row still has it.
            send(
                    new ExecutorReply(
                            reply.kind(),
                            reply.key(),
                            null,
                            reply.headers().with(HeaderName.PAYLOAD, "omitted"),
                            reply.peer()),
                    onAcknowledged,
                    onFailure);
            return;
        }
        metrics.recordFailedReply();
        logStateChange(failure);
        onFailure.run();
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
