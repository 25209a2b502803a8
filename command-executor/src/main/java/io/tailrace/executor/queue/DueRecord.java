package io.tailrace.executor.queue;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.ClaimRequest;
import java.util.Objects;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A decoded Kafka record that asks the executor to run one command or event.
 *
 * @param key the record key, reused for every reply
 * @param value the payload; null if the record carries none
 * @param isFromLane whether a lane of the router dispatched the row, directly or through an executor that lacks the
 *     handler; the lane expects a reply for every outcome
 * @param row identifies the database row to claim
 */
public record DueRecord(
        TopicPartition partition,
        long offset,
        Bytes key,
        @Nullable Bytes value,
        Headers headers,
        boolean isFromLane,
        ClaimRequest row)
        implements QueuedRecord {

    /** Estimated heap overhead of a record with about twenty short headers. */
    private static final int OVERHEAD_BYTES = 2048;

    /** Returns the name in the record's header. The name in the database row takes precedence. */
    public String name() {
        return headers.text(HeaderName.CE_TYPE).orElse("");
    }

    /**
     * Returns when the row became due, in epoch milliseconds. A resume makes a paused row due anew, so the claim's lag
     * leaves out the pause.
     */
    public long dueSince(long nowMillis, long lagMillis) {
        long byTable = nowMillis - lagMillis;
        return Math.min(byTable, headers.longValue(HeaderName.DUE_SINCE).orElse(byTable));
    }

    /** Returns a copy whose row has another place. */
    public DueRecord at(Place place) {
        return new DueRecord(partition, offset, key, value, headers, isFromLane, row.withPlace(place));
    }

    @Override
    public Flow flow() {
        return new Flow(name(), headers.text(HeaderName.CE_TENANTID).orElse(null));
    }

    @Override
    public int userHash() {
        return Objects.hash(headers.textOrNull(HeaderName.CE_USERID), headers.textOrNull(HeaderName.CE_USERROLES));
    }

    @Override
    public int payloadBytes() {
        return value == null ? 0 : value.length();
    }

    @Override
    public DueRecord unpack() {
        return this;
    }

    @Override
    public Object queueKey() {
        return Objects.requireNonNullElse(row.orderingKey(), offset);
    }

    @Override
    public long heapBytes() {
        long bytes = (long) OVERHEAD_BYTES + key.length() + (value == null ? 0 : value.length());
        for (Headers.Entry header : headers.entries()) {
            bytes += header.value() == null ? 0 : header.value().length();
        }
        return bytes;
    }

    /** Omits payload and headers, so the result is safe to log. */
    @Override
    public String toString() {
        return "%s@%d rowId=%s turn=%d".formatted(partition, offset, row.id(), row.revision());
    }
}
