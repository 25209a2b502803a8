package io.tailrace.executor.run;

import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.queue.RowTask;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * What a worker remembers about a row between two tries to lock it. A crash loses it, and the row runs again. One worker
 * uses it at a time.
 *
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>by</th><th>to</th></tr>
 * <tr><td>{@link Due}</td><td>{@link #postponeStamp}</td><td>{@link Unstamped}</td></tr>
 * <tr><td>{@link Due}</td><td>{@link #lease}</td><td>{@link Leased}</td></tr>
 * <tr><td>{@link Leased}</td><td>{@link #recordCall}</td><td>{@link Called}</td></tr>
 * <tr><td>{@link Leased}, {@link Called}</td><td>{@link #dropLease}</td><td>{@link Due}</td></tr>
 * </table>
 */
final class ClaimState {

    /** How far the row's run has come. */
    sealed interface Phase {}

    /** The next claim decides what happens. */
    record Due() implements Phase {}

    /** The handler has run, but its result could not be stamped yet. The next claim that gets the row stamps it. */
    record Unstamped(RowDecision decision) implements Phase {}

    /** The row may carry this worker's lease, so the next transaction ends that instead of claiming. */
    sealed interface WithLease extends Phase {
        ExternalRun run();
    }

    /** The lease is written, and the external handler has not returned. */
    record Leased(ExternalRun run) implements WithLease {}

    /** The external handler has returned. */
    record Called(ExternalRun run, RowDecision decision) implements WithLease {}

    /**
     * A suspect's failure that was stamped in advance; see {@link RowClaimer}.
     *
     * @param before the state that a refund restores
     */
    record ProvisionalFailure(Stamp stamp, ClaimedRow.Progress before) {}

    private static final Phase DUE = new Due();

    private Phase phase = DUE;
    private @Nullable ProvisionalFailure provisionalFailure;

    /** That of the last provisional failure. The row keeps it after a refund. */
    private OptionalInt revision = OptionalInt.empty();

    private int conflicts;
    private int backoffs;
    private int lostRuns;

    static ClaimState of(RowTask task) {
        return task.attachment(ClaimState.class, ClaimState::new);
    }

    Phase phase() {
        return phase;
    }

    /** Whether the next claim decides what happens, so that the handler may run. */
    boolean isDue() {
        return switch (phase) {
            case Due _ -> true;
            case Unstamped _, Leased _, Called _ -> false;
        };
    }

    /** The decision that the next claim must stamp, if any. */
    @Nullable
    RowDecision postponedDecision() {
        return switch (phase) {
            case Unstamped(RowDecision decision) -> decision;
            case Due _, Leased _, Called _ -> null;
        };
    }

    void postponeStamp(RowDecision decision) {
        require(Due.class);
        phase = new Unstamped(decision);
    }

    void lease(ExternalRun run) {
        require(Due.class);
        phase = new Leased(run);
    }

    void recordCall(RowDecision decision) {
        phase = new Called(require(Leased.class).run(), decision);
    }

    void dropLease() {
        require(WithLease.class);
        phase = DUE;
    }

    /** Returns the phase, and throws if it is another. */
    <P extends Phase> P require(Class<P> expected) {
        if (!expected.isInstance(phase)) {
            throw new IllegalStateException("bug in the executor: a row is %s, not %s"
                    .formatted(phase.getClass().getSimpleName(), expected.getSimpleName()));
        }
        return expected.cast(phase);
    }

    /** Null unless the row may carry one. */
    @Nullable
    ProvisionalFailure provisionalFailure() {
        return provisionalFailure;
    }

    void charge(ProvisionalFailure failure) {
        provisionalFailure = failure;
        revision = OptionalInt.of(failure.stamp().revision());
    }

    void onRefundCommitted() {
        provisionalFailure = null;
    }

    /** Returns the request with the revision to which this worker has raised the row, if it has. */
    ClaimRequest atOwnRevision(ClaimRequest request) {
        return revision.isPresent() ? request.withRevision(revision.getAsInt()) : request;
    }

    /** Consecutive serialization failures, deadlocks and outages. */
    int conflicts() {
        return conflicts;
    }

    void countConflict() {
        conflicts++;
    }

    /** Counts a run that has lost its connection, and returns the number of such runs. */
    int countLostRun() {
        return ++lostRuns;
    }

    /** Consecutive backoffs, for any reason. */
    int backoffs() {
        return backoffs;
    }

    void countBackoff() {
        backoffs++;
    }
}
