package io.tailrace.system.guarantees;

import io.tailrace.kafka.client.AdminCalls;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka interceptor that fences its producer just before a chosen record. Kafka then aborts the open transaction, as it
 * does after a crash. Consumers get the same setting, so the class also intercepts them, and does nothing there.
 * Thread-safe.
 */
public final class TransactionCutter
        implements ProducerInterceptor<Object, Object>, ConsumerInterceptor<Object, Object> {

    private record Cut(Admin admin, Deque<String> topics, CompletableFuture<Void> done) {}

    /** Static, because Kafka instantiates the interceptors. */
    private static volatile @Nullable Cut next;

    private @Nullable String transactionalId;

    /** Waits for one record to each topic in turn, and cuts before the last of them. */
    static CompletableFuture<Void> cutAt(Admin admin, String... topics) {
        Cut cut = new Cut(admin, new ArrayDeque<>(List.of(topics)), new CompletableFuture<>());
        next = cut;
        return cut.done();
    }

    @Override
    public void configure(Map<String, ?> settings) {
        transactionalId = (String) settings.get(ProducerConfig.TRANSACTIONAL_ID_CONFIG);
    }

    @Override
    public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
        Cut cut = next;
        if (cut != null && isLast(cut, record.topic())) {
            if (transactionalId == null) {
                cut.done()
                        .completeExceptionally(
                                new AssertionError(record.topic() + " is written without a transaction"));
            } else {
                AdminCalls.await(
                        cut.admin().fenceProducers(List.of(transactionalId)).all());
                cut.done().complete(null);
            }
        }
        return record;
    }

    private static synchronized boolean isLast(Cut cut, String topic) {
        if (!topic.equals(cut.topics().peek())) {
            return false;
        }
        cut.topics().remove();
        return cut.topics().isEmpty();
    }

    @Override
    public ConsumerRecords<Object, Object> onConsume(ConsumerRecords<Object, Object> records) {
        return records;
    }

    @Override
    public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

    @Override
    public void close() {}
}
