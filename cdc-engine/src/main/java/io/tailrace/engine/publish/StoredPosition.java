package io.tailrace.engine.publish;

import io.tailrace.engine.position.WalPosition;
import java.util.Optional;

/**
 * A record of the {@link PositionTopic}.
 *
 * @param writer the transactional id of an external producer, or empty
 * @param partitions the count to which its engine mapped keys; empty for release 0.1.0
 * @param timestampMs of the record
 */
public record StoredPosition(WalPosition position, String writer, Optional<Integer> partitions, long timestampMs) {

    /** The partition count of a position from which no engine may continue. */
    public static final int BLOCKED = 0;

    public boolean isBlocked() {
        return partitions.equals(Optional.of(BLOCKED));
    }
}
