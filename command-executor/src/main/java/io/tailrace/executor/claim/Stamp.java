package io.tailrace.executor.claim;

import io.tailrace.contract.record.Place;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A row's retry state after an outcome was written to it. Instants are epoch milliseconds.
 *
 * @param revision the new revision
 * @param attempts the attempts used so far
 * @param waitMillis the time until the row is due again
 * @param notBeforeMillis null if the row is blocked or dead
 */
public record Stamp(
        UUID id,
        int revision,
        int attempts,
        Place place,
        long waitMillis,
        @Nullable Long notBeforeMillis,
        @Nullable Long firstFailedMillis,
        @Nullable Long failedMillis) {}
