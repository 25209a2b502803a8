package io.tailrace.contract.history;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;

/**
 * Something that happened to a part or to a name.
 *
 * @param until when it was last seen; equal to {@code since} for a single moment
 */
public record Incident(Cause cause, Instant since, Instant until) {

    /** The kinds of incident. Their names are stored. */
    public enum Kind {
        STARTED,
        STOPPED,
        /** A standby began to work. */
        TOOK_OVER,
        /** A part's reports ended without a stop. The reader concludes this; no part writes it. */
        SILENT,
        /** A part lacked something. The detail is that of its health. */
        WAITING,
        /** A part gave up. The detail is that of its health. */
        FAILED,
        /** The detail is the text of a {@link io.tailrace.contract.record.PauseKind}. */
        PAUSED,
        /** Runs or deliveries failed. The detail is the error's class, because a message may quote a payload. */
        FAILING,
        /** Rows became dead letters. The detail is the reason. */
        DEAD_LETTERS,
        /** Overdue commands waited in a router for their source's engine. The detail is their {@code ce_source}. */
        AWAITS_SOURCE,
        /** A router's rules waited for another service's routers. The detail names the sources of both. */
        AWAITS_SERVICE;

        /** Whether the incident is a state that holds until it ends, rather than one or more moments. */
        public boolean isState() {
            return switch (this) {
                case WAITING, FAILED, PAUSED, AWAITS_SOURCE, AWAITS_SERVICE -> true;
                default -> false;
            };
        }

        /** How long a cause must be absent before its return is a new incident. */
        public Duration quietPeriod() {
            return this == FAILING || this == DEAD_LETTERS ? Duration.ofHours(1) : Duration.ZERO;
        }

        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** What happened, without its time. */
    public record Cause(Kind kind, Subject subject, String detail) {

        public static Cause ofPart(Kind kind, String detail) {
            return new Cause(kind, Subject.NONE, detail);
        }

        public Incident at(Instant time) {
            return new Incident(this, time, time);
        }
    }

    /** Whether both are views of one incident. */
    public boolean continues(Incident other) {
        Duration quiet = cause.kind().quietPeriod();
        return cause.equals(other.cause)
                && !since.isAfter(other.until.plus(quiet))
                && !other.since.isAfter(until.plus(quiet));
    }

    /** Returns an incident that spans both. */
    public Incident join(Incident other) {
        return new Incident(
                cause,
                since.isBefore(other.since) ? since : other.since,
                until.isAfter(other.until) ? until : other.until);
    }
}
