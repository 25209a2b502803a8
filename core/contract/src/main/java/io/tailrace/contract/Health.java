package io.tailrace.contract;

import java.util.Objects;

/**
 * The health of an engine, router or executor, as reported to readiness probes and operators.
 *
 * @param detail one line with the cause if the state is not {@link State#READY}; may be empty
 * @param canTakeOver whether the part is a standby that has passed the takeover checks
 */
public record Health(State state, String detail, boolean canTakeOver) {

    /** The lifecycle state of a part. */
    public enum State {
        /** Created but not started. */
        NEW,
        /** Starting up, possibly waiting for an unavailable dependency. */
        STARTING,
        /** Another instance holds the lease; this one takes over when the lease becomes free. */
        STANDBY,
        /** Running and making progress. */
        READY,
        /** A dependency is unavailable; the part resumes automatically. */
        WAITING,
        /** Failed permanently; an operator must fix the cause and restart the part. */
        FAILED,
        /** Closed. */
        STOPPED
    }

    public Health {
        Objects.requireNonNull(state, "state");
        Objects.requireNonNull(detail, "detail");
    }

    /** Creates a value with {@code canTakeOver} set to false. */
    public Health(State state, String detail) {
        this(state, detail, false);
    }

    /** Whether a rolling update may stop the previous instance: this one makes progress or can take over. */
    public boolean isAvailable() {
        return isReady() || canTakeOver;
    }

    public static Health ready() {
        return new Health(State.READY, "");
    }

    public boolean isReady() {
        return state == State.READY;
    }
}
