package io.tailrace.router.decode;

import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.store.RawRecord;
import org.jspecify.annotations.Nullable;

/**
 * A record that cannot be processed and becomes a dead letter without retries.
 *
 * @param rowId the row's id; if it has none, its topic, partition and offset, so that the dead letter has a unique key
 * @param reason {@code malformed}, the engine's reason, or {@code timer-error} for a router bug
 * @param stage {@code capture} if the engine rejected the row, {@code route} for a router bug, otherwise {@code decode}
 * @param seq the row's place in its raw topic; null if unreadable
 */
public record MalformedRecord(
        RawRecord record,
        String rowId,
        Reason reason,
        ErrorDetails error,
        String stage,
        @Nullable Place seq) implements DecodeResult {}
