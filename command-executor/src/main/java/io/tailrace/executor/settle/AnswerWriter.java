package io.tailrace.executor.settle;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.broker.LastingProducer;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.metric.ExecutorMetrics;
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
public final class AnswerWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(AnswerWriter.class);

    /** A send blocks a worker for at most the session timeout divided by this. */
    private static final int BLOCK_PART = 4;

    /** The delivery timeout is the session timeout divided by this. A reply that times out is rebuilt from its row. */
    private static final int DELIVERY_PART = 2;

    private final LastingProducer producer;
    private final String topic;
    private final int partitions;
    private final ExecutorMetrics metrics;
    private boolean failing;

    /**
     * Connects in the background.
     *
     * @param topic the channel's retry topic
     * @param session the consumer's session timeout, which bounds delivery so that a reply cannot arrive after the next
     *     owner's; see {@link Replies}
     */
    public AnswerWriter(TailraceConfig config, String topic, ExecutorMetrics metrics, Duration session) {
        this.topic = topic;
        this.partitions = config.topics().partitions();
        this.metrics = metrics;
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        int delivery = Math.toIntExact(session.toMillis() / DELIVERY_PART);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, delivery);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, delivery);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, session.toMillis() / BLOCK_PART);
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        // A new partition may reject the first batch and accept the second, leaving the first permanently out of
        // sequence.
        settings.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, config.topics().maxRequestBytes());
        this.producer = new LastingProducer(settings);
    }

    /**
     * Sends a reply. Exactly one callback runs, on any thread, possibly before this method returns.
     *
     * @param lost runs if delivery failed or is uncertain
     */
    public void send(Answer answer, Runnable acknowledged, Runnable lost) {
        try {
            producer.send(record(answer), (written, failure) -> {
                if (failure == null) {
                    if (answer.peer() == null) {
                        metrics.answered(answer.kind());
                    }
                    edge(null);
                    acknowledged.run();
                } else {
                    failed(answer, failure, acknowledged, lost);
                }
            });
        } catch (KafkaException | IllegalStateException failure) {
            failed(answer, failure, acknowledged, lost);
        }
    }

    /** Waits briefly for pending sends. The partition's next owner repeats unacknowledged replies. */
    @Override
    public void close() {
        producer.close(Duration.ofSeconds(3));
    }

    private void failed(Answer answer, Exception failure, Runnable acknowledged, Runnable lost) {
        if (failure instanceof RecordTooLargeException && answer.value() != null) {
            // An oversized payload must not block its key. Omit it: the row still has it.
            send(
                    new Answer(
                            answer.kind(),
                            answer.key(),
                            null,
                            answer.headers().with(HeaderName.PAYLOAD, "omitted"),
                            answer.peer()),
                    acknowledged,
                    lost);
            return;
        }
        metrics.answerFailed();
        edge(failure);
        lost.run();
    }

    private synchronized void edge(@Nullable Exception failure) {
        if (failure != null && !failing) {
            LOG.warn(
                    "Cannot send replies to {}; retrying until they are delivered: {}",
                    topic,
                    failure + KafkaErrors.advice(failure));
        } else if (failure == null && failing) {
            LOG.info("Sending replies to {} works again", topic);
        }
        failing = failure != null;
    }

    private ProducerRecord<byte[], byte[]> record(Answer answer) {
        Bytes value = answer.value();
        TopicPartition peer = answer.peer();
        return new ProducerRecord<>(
                peer == null ? topic : peer.topic(),
                peer == null ? KeyPartitions.of(answer.key().array(), partitions) : peer.partition(),
                answer.key().array(),
                value == null ? null : value.array(),
                KafkaHeaders.to(answer.headers()));
    }
}
