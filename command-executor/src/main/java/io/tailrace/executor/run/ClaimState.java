package io.tailrace.executor.run;

import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.queue.RowTask;
import org.jspecify.annotations.Nullable;

/** What a worker remembers about a row between two tries to lock it. A crash loses it, and the row runs again. One worker uses it at a time. */
final class ClaimState {

    /** Consecutive serialization failures, deadlocks and outages. */
    int conflicts;

    /** Consecutive backoffs, for any reason. */
    int backoffs;

    /** The result of a run that could not be stamped in its own transaction. */
    @Nullable
    RowDecision unstamped;

    /** An external run whose result is not written yet. */
    @Nullable
    ExternalRun external;

    /** The last provisional failure. The row keeps its revision after a refund; see {@link RowClaimer}. */
    @Nullable
    Stamp failure;

    /** The row's state before its provisional failure; null while the row has no such failure. */
    ClaimedRow.@Nullable Progress beforeFailure;

    static ClaimState of(RowTask task) {
        return task.attachment(ClaimState.class, ClaimState::new);
    }
}
