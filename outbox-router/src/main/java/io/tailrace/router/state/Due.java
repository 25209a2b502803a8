package io.tailrace.router.state;

import io.tailrace.broker.store.LaneKey;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Place;
import io.tailrace.router.decode.RawRecord;

/** Something that waits for an instant. */
public sealed interface Due {

    /** Not before this instant, in milliseconds since the epoch. */
    long at();

    /**
     * A lane is to be looked at.
     *
     * @param at when
     * @param lane which
     */
    record Wake(long at, LaneKey lane) implements Due {}

    /**
     * A command is to be routed. It blocks nobody.
     *
     * @param at when
     * @param seq commands of one instant become due in this order: that of the row, or one for all carriers that were put back
     * @param turn that this record speaks of
     * @param rowId whose it is
     * @param record that carries it
     */
    record Command(long at, Place seq, int turn, String rowId, RawRecord record) implements Due {

        /** Of carriers that were put back: they wait for the rest of a time, and not until an instant that their row has. */
        public static final Place PUT_BACK = new Place(0, 0);

        /** The same with another record of the row. */
        public Command with(RawRecord changed) {
            return new Command(at, seq, turn, rowId, changed);
        }

        /** The same at another instant. */
        Command at(long instant) {
            return new Command(instant, seq, turn, rowId, record);
        }

        /** Database of the row. */
        String source() {
            return record.headers().text(HeaderName.CE_SOURCE).orElse("");
        }
    }
}
