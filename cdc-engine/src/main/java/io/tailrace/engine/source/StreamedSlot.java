package io.tailrace.engine.source;

import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The last look at the slot, over the very connection that is about to stream. Between the pre-flight and this moment the slot may have
 * been dropped, or the address may lead to another server since a switch-over. {@code START_REPLICATION} reports neither: it begins
 * where the slot begins, whatever position it is given.
 */
public final class StreamedSlot {

    private StreamedSlot() {}

    /** @throws IllegalStateException when the stream would not begin at the position; the next run's pre-flight names the way out */
    public static void verify(Connection replication, Position from) throws SQLException {
        if (!Source.identify(replication).equals(new Source.Identity(from.systemId(), from.timeline()))) {
            throw new IllegalStateException(
                    "the database is another server, or on another timeline, than a moment ago");
        }
        // A walsender takes SQL, but no parameters; the name of a slot has nothing to quote.
        String query = "SELECT confirmed_flush_lsn::text FROM pg_replication_slots"
                + " WHERE slot_name = '%s' AND confirmed_flush_lsn IS NOT NULL".formatted(from.slot());
        String confirmed =
                Sql.first(replication, query, row -> row.getString(1)).orElseThrow(() -> missing(from.slot()));
        if (Lsn.compare(Lsn.parse(confirmed), from.commitLsn()) > 0) {
            throw new IllegalStateException(
                    "slot %s was moved or made again a moment ago: it begins at %s, after the position %s"
                            .formatted(from.slot(), confirmed, Lsn.text(from.commitLsn())));
        }
    }

    /** The slot was dropped since the pre-flight. */
    public static IllegalStateException missing(String slot) {
        return new IllegalStateException("slot " + slot + " is gone since a moment ago");
    }
}
