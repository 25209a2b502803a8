package io.tailrace.engine.source;

import java.time.Duration;
import java.util.Optional;

/**
 * Statistics of the replication slot at one moment, with the server's clock skew.
 *
 * @param endLsn the current end of the WAL
 * @param retainedBytes WAL kept on disk, from the slot's {@code restart_lsn} to the end
 * @param unconfirmedBytes WAL from {@code confirmed_flush_lsn} to the end
 * @param safeBytes {@code safe_wal_size}: WAL that can be written before the slot may be invalidated; empty if
 *     unlimited
 * @param walStatus {@code reserved}, {@code extended}, {@code unreserved} or {@code lost}
 * @param active whether a client streams from the slot
 * @param walSenderIdle whether the walsender waits for WAL or for its client; false if it is decoding or absent
 * @param failover whether the slot is synchronized to standbys; empty before PostgreSQL 17
 * @param clockAhead how far the server's clock is ahead of the local one; negative if it is behind
 */
public record SlotStats(
        long endLsn,
        long retainedBytes,
        long unconfirmedBytes,
        Optional<Long> safeBytes,
        String walStatus,
        boolean active,
        boolean walSenderIdle,
        Optional<Boolean> failover,
        Duration clockAhead) {

    /** Whether the server has removed WAL that the slot still needed. */
    public boolean isLost() {
        return walStatus.equals("lost");
    }
}
