package io.tailrace.contract;

import java.util.Objects;

/**
 * The state of a part, for readiness and for people.
 *
 * @param state what it is doing
 * @param detail one line that names the culprit when the state is not {@link State#READY}; empty when there is nothing to say
 * @param canTakeOver whether it is a standby that has passed the checks of a takeover
 */
public record Health(State state, String detail, boolean canTakeOver) {

    /** What a part is doing. */
    public enum State {
        /** Made, not yet started. */
        NEW,
        /** On its way to {@link #READY}, or waiting for something that is down. */
        STARTING,
        /** Another one holds the lease; this one takes over when it goes. */
        STANDBY,
        /** It makes progress. */
        READY,
        /** Something it needs is down; it resumes by itself. */
        WAITING,
        /** It has given up: only a restart, after somebody mended the cause, helps. */
        FAILED,
        /** Closed. */
        STOPPED
    }

    public Health {
        Objects.requireNonNull(state, "state");
        Objects.requireNonNull(detail, "detail");
    }

    /** Any state but that of a standby that can take over. */
    public Health(State state, String detail) {
        this(state, detail, false);
    }

    /** Whether a rolling update may stop the previous instance: this one makes progress or can take over. */
    public boolean isAvailable() {
        return isReady() || canTakeOver;
    }

    /** It makes progress. */
    public static Health ready() {
        return new Health(State.READY, "");
    }

    /** Whether it makes progress. */
    public boolean isReady() {
        return state == State.READY;
    }
}
