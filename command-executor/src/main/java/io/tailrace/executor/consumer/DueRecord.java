package io.tailrace.executor.consumer;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.claim.ClaimRequest;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A decoded Kafka record that asks the executor to run one command or event.
 *
 * @param key the record key, reused for every reply
 * @param value the payload; null if the record carries none
 * @param row identifies the database row to claim
 */
public record DueRecord(
        TopicPartition partition,
        long offset,
        Bytes key,
        @Nullable Bytes value,
        Headers headers,
        Arrival arrival,
        ClaimRequest row) {

    /** Estimated heap overhead of a record with about twenty short headers. */
    private static final int OVERHEAD_BYTES = 2048;

    /** How a record reached an executor. */
    public enum Arrival {
        /** On the due or routed topic. */
        DIRECT,
        /** From a lane of the router, on the redelivery topic. */
        REDELIVERED,
        /** From a lane, through an executor that lacks the handler. */
        FORWARDED
    }

    /** Whether a lane of the router dispatched this record, and so expects a reply for every outcome. */
    public boolean isFromLane() {
        return arrival != Arrival.DIRECT;
    }

    /** Returns the name in the record's header. The name in the database row takes precedence. */
    public String name() {
        return headers.text(HeaderName.CE_TYPE).orElse("");
    }

    /**
     * Returns a value that is equal for rows that must run in order: source and ordering key, or the offset for an
     * unkeyed row.
     */
    Object queueKey() {
        String orderingKey = row.orderingKey();
        return orderingKey == null ? (Object) offset : new SourceKey(row.source(), orderingKey);
    }

    /** Estimates the heap size of this record while it is queued. */
    long heapBytes() {
        long bytes = OVERHEAD_BYTES + key.length() + (value == null ? 0 : value.length());
        for (Headers.Entry header : headers.entries()) {
            bytes += header.value() == null ? 0 : header.value().length();
        }
        return bytes;
    }

    private record SourceKey(String source, String key) {}

    /** Omits payload and headers, so the result is safe to log. */
    @Override
    public String toString() {
        return "%s@%d rowId=%s turn=%d".formatted(partition, offset, row.id(), row.revision());
    }
}
