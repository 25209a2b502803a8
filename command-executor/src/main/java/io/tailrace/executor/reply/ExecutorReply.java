package io.tailrace.executor.reply;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka record that reports a row's outcome to the router, or forwards the row to another executor.
 *
 * @param key the key of the due record
 * @param value the row's payload; null if it has none or it is omitted
 * @param peer the partition to forward to; null for the router's retry topic
 */
public record ExecutorReply(
        RecordKind kind,
        Bytes key,
        @Nullable Bytes value,
        Headers headers,
        @Nullable TopicPartition peer) {

    /** Creates a reply to the router. */
    public ExecutorReply(RecordKind kind, Bytes key, @Nullable Bytes value, Headers headers) {
        this(kind, key, value, headers, null);
    }

    /** Returns a copy that tells the router to stop the key if this row becomes a dead letter. */
    public ExecutorReply withStopsKey() {
        return new ExecutorReply(kind, key, value, headers.with(HeaderName.HALTS, "true"));
    }
}
