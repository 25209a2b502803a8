package io.tailrace.operations.upkeep;

import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/** What of a database its engine has read for certain, by what its slot has confirmed: that is in Kafka. */
public final class EngineRead {

    /** An engine that runs confirms with every heartbeat. */
    private static final Duration LOOK_AGAIN = Duration.ofMillis(500);

    /** The snapshot is taken before the position is: whatever it sees had committed in front of the position. */
    private static final String MARK = """
            SELECT pg_snapshot_xmin(pg_current_snapshot())::text::bigint & 4294967295, pg_current_wal_insert_lsn()::text""";

    private static final String CONFIRMED = """
            SELECT confirmed_flush_lsn >= ?::pg_lsn FROM pg_replication_slots
            WHERE slot_name = ? AND database = current_database()""";

    private final String slot;

    /** @param slot of the engine */
    public EngineRead(String slot) {
        this.slot = Objects.requireNonNull(slot);
    }

    /**
     * A moment, up to which all is read.
     *
     * @param xmin of its snapshot, 32 bits: every transaction older than that had ended
     */
    public record Mark(long xmin) {}

    /**
     * Waits until the engine has read all that has committed by now.
     *
     * @return this moment; empty when that takes too long, when there is no slot, or when a stop comes
     */
    public Optional<Mark> all(Connection connection, Duration patience, Waiting waiting) throws SQLException {
        record Now(long xmin, String lsn) {}
        Now now = Sql.one(connection, MARK, row -> new Now(row.getLong(1), row.getString(2)));
        long deadline = System.nanoTime() + patience.toNanos();
        while (!Sql.isTrue(connection, CONFIRMED, now.lsn(), slot)) {
            if (System.nanoTime() - deadline > 0 || !waiting.forTime(LOOK_AGAIN)) {
                return Optional.empty();
            }
        }
        return Optional.of(new Mark(now.xmin()));
    }

    /**
     * As {@link #all}, for rows that a recovery may need. A slot that is created during the wait confirms the mark although no engine has
     * read it, so the slot must confirm a second mark.
     */
    public Optional<Mark> allConfirmedTwice(Connection connection, Duration patience, Waiting waiting)
            throws SQLException {
        Optional<Mark> first = all(connection, patience, waiting);
        if (first.isEmpty()) {
            return first;
        }

        // Writes a commit record, so that the second mark lies after the start of a new slot.
        Sql.run(connection, "SELECT pg_current_xact_id()");
        return all(connection, patience, waiting).isPresent() ? first : Optional.empty();
    }
}
