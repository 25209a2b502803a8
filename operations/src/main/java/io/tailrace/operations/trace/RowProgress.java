package io.tailrace.operations.trace;

import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.work.Runs;
import java.time.Instant;
import java.util.Optional;

/**
 * How far one event or command has got in one channel, such as waiting, done or dead, with its attempts and last error.
 *
 * @param detail the reason of a dead row, the kind of a pause, the limits, a lease, or the unavailable topic; otherwise empty
 * @param until when the wait ends; empty if no time is set
 * @param error the last error, without secrets; empty if there is none
 * @param isAnswerLost whether the row is leased for a webhook's request that has ended without its answer
 */
public record RowProgress(
        RowState state,
        String detail,
        Optional<Instant> until,
        int attempts,
        String error,
        Runs runs,
        boolean isAnswerLost) {

    /** The detail of an unknown state if the raw topic was read to its end without finding the event. */
    public static final String NOT_CAPTURED = "not in Kafka";

    /** The detail of an unknown state if only Kafka has the command. */
    static final String NOT_IN_TABLE = "deleted, erased or purged from its table";

    /** The detail of a cancelled row that had run. Only the writes in a row's own transaction are rolled back. */
    static final String EFFECT_UNKNOWN = "an earlier run may have had an effect in another system";

    /** For a row whose runs are not stored. */
    public RowProgress(RowState state, String detail, Optional<Instant> until, int attempts, String error) {
        this(state, detail, until, attempts, error, Runs.ofAttempts(attempts), false);
    }

    /** Whether the row takes long because its work does: it is leased or snoozed, and does not keep failing. */
    public boolean isLongJob() {
        return switch (state) {
            case RUNNING -> until.isPresent() && !runsAfterFailures() && !awaitsLostAnswer();
            case RETRYING -> runs.isSnoozing();
            default -> false;
        };
    }

    /** Whether the row is running after several failures, the last of which ended its previous run. A replay starts afresh. */
    public boolean runsAfterFailures() {
        return state == RowState.RUNNING
                && runs.isFailing()
                && (attempts > 0 || runs.usesNoAttempts())
                && attempts + runs.unavailable() > 1;
    }

    /** Whether the row waits for the time limit of a webhook's request that has ended without its answer. */
    public boolean awaitsLostAnswer() {
        return state == RowState.RUNNING && isAnswerLost;
    }

    /** Whether the row was cancelled after a run whose outcome is not known. */
    public boolean mayHaveHadEffect() {
        return state == RowState.CANCELLED && detail.equals(EFFECT_UNKNOWN);
    }

    static RowProgress of(RowState state) {
        return new RowProgress(state, "", Optional.empty(), 0, "");
    }

    RowProgress with(RowState other) {
        return new RowProgress(other, detail, until, attempts, error, runs, isAnswerLost);
    }

    RowProgress with(RowState other, String otherDetail) {
        return new RowProgress(other, otherDetail, until, attempts, error, runs, isAnswerLost);
    }

    RowProgress withError(String other) {
        return new RowProgress(state, detail, until, attempts, other, runs, isAnswerLost);
    }

    /** Takes the runs from a table, unless it has none. */
    RowProgress withRuns(Runs stored) {
        return stored.count() == 0
                ? this
                : new RowProgress(state, detail, until, attempts, error, stored, isAnswerLost);
    }

    /** Keeps only the start of the error, because later lines often quote the row. */
    RowProgress withShortError() {
        return withError(DeadLetter.summarize(error));
    }

    /** Describes the state for an operator. */
    public String summary() {
        if (state == RowState.RETRYING && runs.isSnoozing()) {
            return "Snoozed by its handler";
        }
        return detail.isEmpty() ? state.description() : state.description() + " (" + detail + ")";
    }
}
