package io.tailrace.engine.capture;

import io.tailrace.engine.log.LogPoint;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A WAL change after mapping: its type and the Kafka record to publish, if any.
 *
 * @param record empty for heartbeats, commit markers and ignored changes
 * @param oldestOpenXid for a heartbeat, the oldest transaction that was open when it was written
 */
public record Captured(LogPoint at, What what, Optional<RawRecord> record, OptionalLong oldestOpenXid) {

    public Captured(LogPoint at, What what, Optional<RawRecord> record) {
        this(at, what, record, OptionalLong.empty());
    }

    /** The type of a mapped change. */
    public enum What {
        /** An outbox row, a command row, or an event written as a WAL message. */
        ROW,
        /** A control message, which carries an action on a command to the router. */
        CONTROL,
        /** A heartbeat of this engine, which proves that the stream works. */
        HEARTBEAT,
        /** A commit marker, which only advances the position. */
        COMMIT,
        /** An ignored change: invalid, or not meant for this engine. */
        OTHER
    }
}
