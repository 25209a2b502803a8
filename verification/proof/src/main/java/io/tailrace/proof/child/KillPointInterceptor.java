package io.tailrace.proof.child;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.KafkaHeaders;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Kafka interceptor that blocks an executor at a kill point between the database and Kafka. Interceptors see each
 * record and acknowledgement before the executor does, so the executor needs no test hook. Thread-safe.
 */
public final class KillPointInterceptor
        implements ProducerInterceptor<byte[], byte[]>, ConsumerInterceptor<byte[], byte[]> {

    /** The steps at which an executor can be blocked. */
    public enum ExecutorStep {
        /** Due rows have been polled, and none is claimed yet. */
        BEFORE_CLAIM,
        /** The handler has written its effect, which is not committed yet. */
        IN_HANDLER,
        /** At least two handlers have written their effects in one transaction, which is not committed yet. */
        IN_SHARED_TRANSACTION,
        /** The same for the events of a subscription. */
        IN_SHARED_EVENT_TRANSACTION,
        /** The row is stamped as waiting, and its retry record is not sent yet. */
        BEFORE_RETRY_RECORD,
        /** A row dispatched from a lane is complete, and the reply to the router is not sent yet. */
        BEFORE_DONE,
        /** Kafka has acknowledged the reply, and the row's offset is not committed yet. */
        BEFORE_OFFSET
    }

    /** Static, because Kafka instantiates the interceptors. */
    private static final AtomicReference<@Nullable ParentChannel> PARENT = new AtomicReference<>();

    /** Called by Kafka, once for each client. */
    public KillPointInterceptor() {}

    static void setParent(ParentChannel parent) {
        PARENT.set(parent);
    }

    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
        for (TopicPartition partition : records.partitions()) {
            if (records.records(partition).stream().anyMatch(record -> isDue(record.headers()))) {
                onStep(ExecutorStep.BEFORE_CLAIM);
                break;
            }
        }
        return records;
    }

    @Override
    public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
        kind(record.headers()).ifPresent(kind -> {
            if (kind == RecordKind.FAILED) {
                onStep(ExecutorStep.BEFORE_RETRY_RECORD);
            } else if (kind == RecordKind.DONE) {
                onStep(ExecutorStep.BEFORE_DONE);
            }
        });
        return record;
    }

    @Override
    public void onAcknowledgement(RecordMetadata metadata, @Nullable Exception failure, Headers headers) {
        if (failure == null && kind(headers).isPresent()) {
            onStep(ExecutorStep.BEFORE_OFFSET);
        }
    }

    @Override
    public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

    @Override
    public void close() {}

    private static boolean isDue(Headers headers) {
        return kind(headers)
                .filter(kind -> kind == RecordKind.COMMAND || kind == RecordKind.REDELIVERY)
                .isPresent();
    }

    /** Empty for an event, which must not take a kill from the commands. */
    private static Optional<RecordKind> kind(Headers headers) {
        var decoded = KafkaHeaders.fromKafka(headers);
        String name = decoded.text(HeaderName.CE_TYPE).orElse("");
        boolean isEvent = ScriptedEventHandler.names(".").stream().anyMatch(name::startsWith);
        return isEvent ? Optional.empty() : decoded.kind();
    }

    private static void onStep(ExecutorStep step) {
        ParentChannel parent = PARENT.get();
        if (parent != null) {
            parent.onStep(step);
        }
    }
}
