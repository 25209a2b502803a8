package io.tailrace.router.state;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.ByteWriter;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.contract.record.Place;
import io.tailrace.router.lane.ByteStore;
import org.jspecify.annotations.Nullable;

/**
 * What a key has delivered since one of its rows died: whether the row, replayed, comes late. Only a key with dead letters has a note.
 * Rows of a key are delivered in their order, so nothing newer than a row was delivered before it died, and once something newer than
 * the last of its dead was, no more need be known: a note is written once for each dead letter, once for what passes it, and no other
 * row costs more than a look, or nothing while no key of the task has one. For use by one stream thread at a time.
 */
public final class Passed {

    /**
     * The note of a key.
     *
     * @param out dead letters that are there, as far as the router knows: a release before did not tell it of those that expired
     * @param lastDead largest place among those that died
     * @param delivered largest place that was delivered since, null when none was
     */
    private record Note(int out, Place lastDead, @Nullable Place delivered) {}

    private final Notes notes;
    private boolean isEmpty;

    public Passed(ByteStore store) {
        this.notes = new Notes(store, Notes.Section.KEYS_WITH_DEAD_LETTERS);
        this.isEmpty = notes.isEmpty();
    }

    /**
     * A row of the key died.
     *
     * @param again whether it had died before: then its dead letter is counted
     */
    public void died(LaneKey key, Place place, boolean again) {
        Note before = read(key);
        if (again) {
            // Without a note nobody knows what was delivered meanwhile, and it stays so.
            return;
        }
        write(
                key,
                before == null
                        ? new Note(1, place, null)
                        : new Note(before.out() + 1, later(before.lastDead(), place), before.delivered()));
        isEmpty = false;
    }

    /** A row of the key was delivered. */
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
            write(key, new Note(note.out(), note.lastDead(), place));
        }
    }

    /** Whether newer rows of the key were delivered since this one died; when nobody knows, they may have been. */
    public boolean isLate(LaneKey key, Place place) {
        Note note = read(key);
        if (note == null) {
            return true;
        }
        Place delivered = note.delivered();
        return delivered != null && place.compareTo(delivered) < 0;
    }

    /** The dead letter of a row is gone: it was replayed and delivered, discarded, or has expired. The last of a key takes the note with it. */
    public void redeemed(LaneKey key) {
        Note note = read(key);
        if (note == null) {
            return;
        }
        if (note.out() > 1) {
            write(key, new Note(note.out() - 1, note.lastDead(), note.delivered()));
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
        int out = in.int4();
        Place lastDead = Place.unpacked(in.varint());
        return new Note(out, lastDead, in.byte1() == 0 ? null : Place.unpacked(in.varint()));
    }

    private void write(LaneKey key, Note note) {
        ByteWriter out = notes.value().varint(note.out()).varint(note.lastDead().packed());
        Place delivered = note.delivered();
        notes.put(at(key), delivered == null ? out.byte1(0) : out.byte1(1).varint(delivered.packed()));
    }

    private ByteWriter at(LaneKey key) {
        return key.writeTo(notes.key());
    }
}
