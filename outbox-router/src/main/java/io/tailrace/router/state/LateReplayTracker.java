package io.tailrace.router.state;

import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.lane.KeyFilter;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether newer events of a key were delivered after one became a dead letter, so that its replay can be marked
 * as late. Destination offsets cannot tell this, because compaction and retention remove records.
 *
 * <p>Only keys with dead letters have an entry. Rows of a key are delivered in order, so the entry is written once per
 * dead letter and once for the first newer delivery. A {@link KeyFilter} holds the keys that still await that
 * delivery, so other rows cost no read. For use by one stream thread at a time.
 */
public final class LateReplayTracker {

    /**
     * @param deadLetters the key's known dead letters; may be too high, because an older release did not report expired ones
     * @param lastDead the highest place of a dead letter
     * @param delivered the highest recorded place delivered since; null if none
     */
    private record KeyHistory(
            int deadLetters, Place lastDead, @Nullable Place delivered) {

        static KeyHistory read(ByteReader in) {
            int deadLetters = in.readVarint();
            Place lastDead = Place.unpacked(in.readVarlong());
            return new KeyHistory(deadLetters, lastDead, in.readByte() == 0 ? null : Place.unpacked(in.readVarlong()));
        }

        /** Whether a delivery can still change this entry. */
        boolean awaitsDelivery() {
            return delivered == null || delivered.compareTo(lastDead) < 0;
        }
    }

    private final HistorySection section;
    private final KeyFilter awaitingDelivery = new KeyFilter();

    public LateReplayTracker(ByteStore store) {
        this.section = new HistorySection(store, HistorySection.Section.KEYS_WITH_DEAD_LETTERS);
        section.forEach((key, value) -> {
            if (KeyHistory.read(value).awaitsDelivery()) {
                awaitingDelivery.add(key);
            }
        });
    }

    /** @param isReplay true if a replayed row failed again; its dead letter is then already counted */
    public void recordDeadLetter(LaneKey key, Place place, boolean isReplay) {
        KeyHistory before = read(key);
        if (isReplay) {
            // Do not create a missing entry either: the deliveries in between are unknown.
            return;
        }
        replace(
                key,
                before,
                before == null
                        ? new KeyHistory(1, place, null)
                        : new KeyHistory(before.deadLetters() + 1, max(before.lastDead(), place), before.delivered()));
    }

    public void delivered(LaneKey key, Place place) {
        if (awaitingDelivery.isEmpty()
                || !awaitingDelivery.mayContain(storeKey(key).toBytes())) {
            return;
        }
        KeyHistory history = read(key);
        if (history == null) {
            return;
        }
        Place before = history.delivered();
        if (history.awaitsDelivery() && (before == null || before.compareTo(place) < 0)) {
            replace(key, history, new KeyHistory(history.deadLetters(), history.lastDead(), place));
        }
    }

    /** Whether newer rows of the key were delivered since this one became a dead letter; true if unknown. */
    public boolean isLate(LaneKey key, Place place) {
        KeyHistory history = read(key);
        if (history == null) {
            return true;
        }
        Place delivered = history.delivered();
        return delivered != null && place.compareTo(delivered) < 0;
    }

    /**
     * Records that a dead letter was delivered by a replay, discarded or expired. The entry is deleted with the key's
     * last dead letter.
     */
    public void recordDeadLetterRemoved(LaneKey key) {
        KeyHistory history = read(key);
        if (history == null) {
            return;
        }
        if (history.deadLetters() > 1) {
            replace(key, history, new KeyHistory(history.deadLetters() - 1, history.lastDead(), history.delivered()));
        } else {
            replace(key, history, null);
        }
    }

    private static Place max(Place one, Place other) {
        return one.compareTo(other) < 0 ? other : one;
    }

    private @Nullable KeyHistory read(LaneKey key) {
        ByteReader in = section.get(storeKey(key));
        return in == null ? null : KeyHistory.read(in);
    }

    /** Replaces the entry of a key. Null means that it has none. */
    private void replace(LaneKey key, @Nullable KeyHistory before, @Nullable KeyHistory after) {
        if (after == null) {
            section.delete(storeKey(key));
        } else {
            write(key, after);
        }
        if (before != null && before.awaitsDelivery()) {
            awaitingDelivery.remove(storeKey(key).toBytes());
        }
        if (after != null && after.awaitsDelivery()) {
            awaitingDelivery.add(storeKey(key).toBytes());
        }
    }

    private void write(LaneKey key, KeyHistory history) {
        ByteWriter out = section.value()
                .writeVarlong(history.deadLetters())
                .writeVarlong(history.lastDead().packed());
        Place delivered = history.delivered();
        section.put(
                storeKey(key),
                delivered == null ? out.writeByte(0) : out.writeByte(1).writeVarlong(delivered.packed()));
    }

    private ByteWriter storeKey(LaneKey key) {
        return key.writeTo(section.key());
    }
}
