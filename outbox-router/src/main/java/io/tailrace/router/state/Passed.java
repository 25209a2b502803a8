package io.tailrace.router.state;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.ByteWriter;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.contract.record.Place;
import io.tailrace.router.lane.ByteStore;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether newer events of a key were delivered after one became a dead letter, so that its replay can be marked
 * as late. Destination offsets cannot tell this, because compaction and retention remove records.
 *
 * <p>Only keys with dead letters have an entry. Rows of a key are delivered in order, so the entry is written once per
 * dead letter and once for the first newer delivery. Other rows cost one read, or none while the task has no entries.
 * For use by one stream thread at a time.
 */
public final class Passed {

    /**
     * @param deadLetters the key's known dead letters; may be too high, because an older release did not report expired ones
     * @param lastDead the highest place of a dead letter
     * @param delivered the highest recorded place delivered since; null if none
     */
    private record Note(
            int deadLetters, Place lastDead, @Nullable Place delivered) {}

    private final Notes notes;
    private boolean isEmpty;

    public Passed(ByteStore store) {
        this.notes = new Notes(store, Notes.Section.KEYS_WITH_DEAD_LETTERS);
        this.isEmpty = notes.isEmpty();
    }

    /** @param again true if a replayed row failed again; its dead letter is then already counted */
    public void died(LaneKey key, Place place, boolean again) {
        Note before = read(key);
        if (again) {
            // Do not create a missing entry either: the deliveries in between are unknown.
            return;
        }
        write(
                key,
                before == null
                        ? new Note(1, place, null)
                        : new Note(before.deadLetters() + 1, later(before.lastDead(), place), before.delivered()));
        isEmpty = false;
    }

    public void delivered(LaneKey key, Place place) {
        if (isEmpty) {
            return;
        }
        Note note = read(key);
        if (note == null) {
            return;
        }
        Place before = note.delivered();
        boolean isNews = before == null || (before.compareTo(note.lastDead()) < 0 && before.compareTo(place) < 0);
        if (isNews) {
            write(key, new Note(note.deadLetters(), note.lastDead(), place));
        }
    }

    /** Whether newer rows of the key were delivered since this one became a dead letter; true if unknown. */
    public boolean isLate(LaneKey key, Place place) {
        Note note = read(key);
        if (note == null) {
            return true;
        }
        Place delivered = note.delivered();
        return delivered != null && place.compareTo(delivered) < 0;
    }

    /**
     * Records that a dead letter was delivered by a replay, discarded or expired. The entry is deleted with the key's
     * last dead letter.
     */
    public void redeemed(LaneKey key) {
        Note note = read(key);
        if (note == null) {
            return;
        }
        if (note.deadLetters() > 1) {
            write(key, new Note(note.deadLetters() - 1, note.lastDead(), note.delivered()));
        } else {
            notes.delete(at(key));
        }
    }

    private static Place later(Place one, Place other) {
        return one.compareTo(other) < 0 ? other : one;
    }

    private @Nullable Note read(LaneKey key) {
        ByteReader in = notes.get(at(key));
        if (in == null) {
            return null;
        }
        int deadLetters = in.int4();
        Place lastDead = Place.unpacked(in.varint());
        return new Note(deadLetters, lastDead, in.byte1() == 0 ? null : Place.unpacked(in.varint()));
    }

    private void write(LaneKey key, Note note) {
        ByteWriter out =
                notes.value().varint(note.deadLetters()).varint(note.lastDead().packed());
        Place delivered = note.delivered();
        notes.put(at(key), delivered == null ? out.byte1(0) : out.byte1(1).varint(delivered.packed()));
    }

    private ByteWriter at(LaneKey key) {
        return key.writeTo(notes.key());
    }
}
