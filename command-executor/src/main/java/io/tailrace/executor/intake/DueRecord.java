package io.tailrace.executor.intake;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.claim.ClaimRequest;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A record that says: this command is due.
 *
 * @param partition where it was read
 * @param offset where it was read
 * @param key of the record, and so of every answer to it
 * @param value of the record, absent when it carries no payload
 * @param headers as read
 * @param arrival how it reached this executor
 * @param row what it says of its row
 */
public record DueRecord(
        TopicPartition partition,
        long offset,
        Bytes key,
        @Nullable Bytes value,
        Headers headers,
        Arrival arrival,
        ClaimRequest row) {

    /** Of the record, its row and its headers, which are some twenty short ones. */
    private static final int OBJECTS = 2048;

    /** How a record reached an executor. */
    public enum Arrival {
        /** On the due or routed topic. */
        DIRECT,
        /** From a lane of the router, on the redelivery topic. */
        REDELIVERED,
        /** From a lane, through an executor that lacks the handler. */
        FORWARDED
    }

    /** Whether a lane waits for an answer, whatever becomes of the row. */
    public boolean released() {
        return arrival != Arrival.DIRECT;
    }

    /** The command's name as the record has it; the row's is the true one. */
    public String name() {
        return headers.text(HeaderName.CE_TYPE).orElse("");
    }

    /** Equal for the rows of its partition that run one after the other: a source's key, or this very record if it has none. */
    Object queueKey() {
        String ordering = row.orderingKey();
        return ordering == null ? (Object) offset : new SourceKey(row.source(), ordering);
    }

    /** About what it takes of the heap while it is queued. */
    long heapBytes() {
        long bytes = OBJECTS + key.length() + (value == null ? 0 : value.length());
        for (Headers.Entry header : headers.entries()) {
            bytes += header.value() == null ? 0 : header.value().length();
        }
        return bytes;
    }

    private record SourceKey(String source, String key) {}

    /** For logs: where it was read, which row, and no more. */
    @Override
    public String toString() {
        return "%s@%d rowId=%s turn=%d".formatted(partition, offset, row.id(), row.turn());
    }
}
