package io.tailrace.router.state;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import org.jspecify.annotations.Nullable;

/** An entry in the router's index of due times: a scheduled command, or the timer of a key's queue of waiting rows. */
public sealed interface DueEntry {

    /** The due time in epoch milliseconds. */
    long at();

    /** A timer at which a lane is checked for due rows. */
    record LaneTimer(long at, LaneKey lane) implements DueEntry {}

    /**
     * A command that is dispatched at its due time. It does not block its key while it waits.
     *
     * @param seq orders commands with the same due time: the row's own place, or {@link #DEFERRED_SEQ}
     */
    record Command(long at, Place seq, int revision, String rowId, RawRecord record) implements DueEntry {

        /**
         * The {@code seq} of a command that was rescheduled after an {@code early} reply. Its due time comes from a
         * relative delay, not from its row.
         */
        public static final Place DEFERRED_SEQ = new Place(0, 0);

        public Command with(RawRecord changed) {
            return new Command(at, seq, revision, rowId, changed);
        }

        Command at(long instant) {
            return new Command(instant, seq, revision, rowId, record);
        }

        /** The source by whose clock the command falls due; null for the router's clock, as without a key. */
        @Nullable
        String orderedBy() {
            return record.has(HeaderName.CE_PARTITIONKEY) && !seq.equals(DEFERRED_SEQ) ? source() : null;
        }

        String source() {
            return record.headers().text(HeaderName.CE_SOURCE).orElse("");
        }
    }
}
