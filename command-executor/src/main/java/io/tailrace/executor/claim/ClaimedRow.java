package io.tailrace.executor.claim;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The content and retry state of a command or event that a worker has locked. A command's content comes from its table,
 * never from Kafka. An event's content comes from its {@link EventContent}.
 *
 * @param payload null if there is none, or if the verdict did not require reading it
 * @param headersJson the application's headers, as a JSON object
 * @param lagMillis the time from due to claimed
 */
public record ClaimedRow(
        String name,
        @Nullable String orderingKey,
        @Nullable Bytes payload,
        String contentType,
        @Nullable String headersJson,
        Origin origin,
        Progress progress,
        long lagMillis) {

    /**
     * The retry state stored on the row. Times are epoch milliseconds.
     *
     * @param status {@code PENDING}, {@code COMPLETED}, {@code DEAD} or {@code CANCELLED}
     * @param revision incremented by every stamp
     * @param attempts the attempts used so far
     * @param maxAttempts the row's own limit; empty if the retry policy applies
     * @param place assigned once, by the first stamp
     * @param reason the most recent dead-letter reason
     * @param error the most recent error
     */
    public record Progress(
            String status,
            int revision,
            int attempts,
            OptionalInt maxAttempts,
            @Nullable Place place,
            @Nullable Long notBeforeMillis,
            @Nullable Long firstFailedMillis,
            @Nullable Long failedMillis,
            @Nullable String reason,
            @Nullable String error) {

        static Progress unstamped(OptionalInt maxAttempts) {
            return new Progress("PENDING", 0, 0, maxAttempts, null, null, null, null, null, null);
        }
    }

    static ClaimedRow ofEvent(ClaimRequest request, Progress progress, long lagMillis) {
        EventContent event = request.requireEvent();
        return new ClaimedRow(
                event.name(),
                request.orderingKey(),
                event.payload(),
                event.contentType(),
                event.headersJson(),
                event.origin(),
                progress,
                lagMillis);
    }

    public ClaimedRow withPayload(Bytes other, String otherType) {
        return new ClaimedRow(name, orderingKey, other, otherType, headersJson, origin, progress, lagMillis);
    }

    public boolean isDead() {
        return progress.status().equals("DEAD");
    }
}
