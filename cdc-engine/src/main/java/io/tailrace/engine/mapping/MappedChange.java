package io.tailrace.engine.mapping;

import io.tailrace.engine.debezium.WalLocation;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A WAL change after mapping: its type and the Kafka record to publish, if any.
 *
 * @param record empty for heartbeats, commit markers and ignored changes
 * @param oldestOpenXid for a heartbeat, the oldest transaction that was open when it was written
 */
public record MappedChange(
        WalLocation location, ChangeType type, Optional<CapturedRecord> record, OptionalLong oldestOpenXid) {

    public MappedChange(WalLocation location, ChangeType type, Optional<CapturedRecord> record) {
        this(location, type, record, OptionalLong.empty());
    }

    /** The type of a mapped change. */
    public enum ChangeType {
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
