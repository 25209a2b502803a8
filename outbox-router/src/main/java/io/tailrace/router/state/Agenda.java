package io.tailrace.router.state;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.ByteWriter;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.router.lane.Budget;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.lane.Wakes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What is due, and when. Two things are remembered beside the index, both lower bounds, both rebuilt when it is opened:
 *
 * <ul>
 *   <li>{@code cursor}: no entry stands before it. Deleted entries lie there in thousands, and a scan from the beginning would walk
 *       over each of them again.
 *   <li>{@code nextAt}: nothing is due before it. It may be too early by an entry that was taken away; then one scan finds out.
 * </ul>
 *
 * <p>For use by one stream thread at a time.
 */
public final class Agenda implements Wakes {

    /** Entries read at once: few enough to be thrown away when the budget ends, enough to make the seek cheap. */
    private static final int CHUNK = 64;

    /** Of {@link #nextAt()}: the index is empty. */
    public static final long NOTHING_DUE = Long.MAX_VALUE;

    private final ByteStore store;
    private final Notes notes;
    private final DueClock clock;
    private final LongConsumer counted;
    private final Scan all = new Scan();

    /** Used only while due commands are delayed; it skips them. */
    private final Scan wakes = new Scan();

    private long commands;

    /**
     * The position of a row's command, by which a change or a cancellation finds it. An older release adds and fires entries without
     * notes, so either may exist without the other.
     */
    private record Note(String source, Bytes position) {
        static Note read(ByteReader in) {
            return new Note(in.text(), in.bytes());
        }
    }

    private static final class Scan {
        Bytes cursor = ByteStore.START;
        long nextAt = Long.MIN_VALUE;

        void include(Bytes position, long at) {
            if (isBefore(position, cursor)) {
                cursor = position;
            }
            nextAt = Math.min(nextAt, at);
        }
    }

    /**
     * Opens the index; the first tick looks where it begins.
     *
     * @param past where commands stand in it
     * @param counted hears how many commands wait, each time that changes
     */
    public Agenda(ByteStore store, ByteStore past, LongConsumer counted) {
        this.store = store;
        this.notes = new Notes(past, Notes.Section.SCHEDULED_COMMANDS);
        notes.each(value -> commands++);
        this.counted = counted;
        this.clock = new DueClock(this, past);
        counted.accept(commands);
    }

    /**
     * Removes what a release before this one has left: commands that wait for ever, which only a change of their row can bring on, and
     * that brings an entry of its own; and notes whose entries it has fired. To be called once, before anything is fired.
     */
    public void begin() {
        Bytes from = DueCodec.first(NOTHING_DUE);
        for (List<ByteStore.Entry> found = store.from(from, CHUNK); !found.isEmpty(); found = store.from(from, CHUNK)) {
            found.forEach(entry -> store.delete(entry.key()));
            from = ByteStore.after(found.get(found.size() - 1).key());
        }
        List<ByteStore.Entry> first = store.from(all.cursor, 1);
        long earliest =
                first.isEmpty() ? NOTHING_DUE : DueCodec.instant(first.get(0).key());
        notesWhere(position -> position.at() < earliest).forEach(this::deleteNote);
        all.nextAt = earliest;
    }

    /** Decides up to which instant commands are fired. */
    public DueClock clock() {
        return clock;
    }

    /** Schedules a command. It replaces an entry of the same row. */
    public void add(Due.Command command) {
        String source = command.source();
        Bytes position = DueCodec.position(command);
        Bytes former = positionOf(source, command.rowId());
        if (former == null) {
            counted.accept(++commands);
        } else if (!former.equals(position)) {
            store.delete(former);
        }
        notes.put(noteKey(source, command.rowId()), notes.value().text(source).bytes(position));
        store.put(position, DueCodec.value(command.record()));
        all.include(position, command.at());
    }

    /** Forgets the command of a row, if one waits. */
    public void forget(String source, String rowId) {
        Bytes position = positionOf(source, rowId);
        if (position != null) {
            store.delete(position);
            deleteNote(new Note(source, position));
        }
    }

    /**
     * Whether a command need not be added, because one of its row waits that is no worse.
     *
     * @param isNews whether the row's table says when it is due; an executor that found it too early may have looked before the last change,
     *     and its answer never makes a command later
     */
    public boolean covers(Due.Command command, boolean isNews) {
        Bytes position = positionOf(command.source(), command.rowId());
        // A release before this one may have fired it and left the note.
        if (position == null || store.get(position) == null) {
            return false;
        }
        DueCodec.Position known = DueCodec.Position.of(position);
        return known.turn() > command.turn()
                || (!isNews && known.turn() == command.turn() && known.at() <= command.at());
    }

    /**
     * The clock was set back. Commands that wait for the rest of a time would wait longer by as much: they go now, and whoever finds them
     * too early says what is left.
     *
     * @param admit cuts a command that was stored under a higher limit: it is written again
     */
    public void clockWasSetBack(long now, UnaryOperator<Due.Command> admit) {
        for (Note note : notesWhere(each -> each.seq().equals(Due.Command.PUT_BACK) && each.at() > now)) {
            Bytes value = store.get(note.position());
            if (value != null && DueCodec.due(note.position(), value) instanceof Due.Command late) {
                add(admit.apply(late).at(now));
            }
        }
    }

    private @Nullable Bytes positionOf(String source, String rowId) {
        ByteReader value = notes.get(noteKey(source, rowId));
        return value == null ? null : Note.read(value).position();
    }

    /** Deletes the note of an entry that is gone. A later entry of the same row keeps its note. */
    private void deleteNote(Note note) {
        String rowId = DueCodec.Position.of(note.position()).rowId();
        if (Objects.equals(note.position(), positionOf(note.source(), rowId))) {
            notes.delete(noteKey(note.source(), rowId));
            counted.accept(--commands);
        }
    }

    private List<Note> notesWhere(Predicate<DueCodec.Position> wanted) {
        List<Note> found = new ArrayList<>();
        notes.each(value -> {
            Note note = Note.read(value);
            if (wanted.test(DueCodec.Position.of(note.position()))) {
                found.add(note);
            }
        });
        return found;
    }

    private ByteWriter noteKey(String source, String rowId) {
        return notes.key().text(source).text(rowId);
    }

    @Override
    public void add(LaneKey key, long at) {
        Bytes position = DueCodec.position(key, at);
        store.put(position, DueCodec.value(null));
        all.include(position, at);
        wakes.include(position, at);
    }

    @Override
    public void remove(LaneKey key, long at) {
        store.delete(DueCodec.position(key, at));
    }

    /** Nothing is due before; {@link #NOTHING_DUE} when nothing is at all. */
    public long nextAt() {
        return all.nextAt;
    }

    /** No lane is due before this instant. */
    long nextWakeAt() {
        return wakes.nextAt;
    }

    /** Whether something may be due: one comparison. */
    public boolean isDue(long now) {
        return all.nextAt <= now;
    }

    /**
     * Fires what is due, in order, as far as the budget goes. An entry is gone from the index before it is fired; what it adds may
     * be due in the same call.
     *
     * @param now milliseconds since the epoch
     */
    public void fire(long now, Budget budget, Consumer<Due> action) {
        fire(all, now, budget, action);
    }

    /** Like {@link #fire}, but leaves commands in the index. */
    void fireWakes(long now, Budget budget, Consumer<Due> action) {
        if (isBefore(wakes.cursor, all.cursor)) {
            wakes.cursor = all.cursor;
        }
        fire(wakes, now, budget, action);
    }

    private void fire(Scan scan, long now, Budget budget, Consumer<Due> action) {
        while (scan.nextAt <= now) {
            List<ByteStore.Entry> entries = store.from(scan.cursor, CHUNK);
            // From here on the bound is made anew: by the entry at which this ends, and by whatever the actions add.
            scan.nextAt = NOTHING_DUE;
            for (ByteStore.Entry entry : entries) {
                Due due = DueCodec.due(entry.key(), entry.value());
                if (due.at() > now || !budget.take()) {
                    scan.nextAt = Math.min(scan.nextAt, due.at());
                    return;
                }
                scan.cursor = ByteStore.after(entry.key());
                if (scan == all || due instanceof Due.Wake) {
                    store.delete(entry.key());
                    if (due instanceof Due.Command command) {
                        deleteNote(new Note(command.source(), entry.key()));
                    }
                    action.accept(due);
                }
                if (scan.nextAt <= now || isLast(entry, entries)) {
                    // What was added is due as well, perhaps before the next that was read, and the cursor must not
                    // pass it; or more
                    // may stand behind what was read. Either way: read again.
                    scan.nextAt = Math.min(scan.nextAt, due.at());
                    break;
                }
            }
        }
    }

    private static boolean isLast(ByteStore.Entry entry, List<ByteStore.Entry> entries) {
        return entries.size() == CHUNK && entry == entries.get(CHUNK - 1);
    }

    private static boolean isBefore(Bytes left, Bytes right) {
        return Arrays.compareUnsigned(left.array(), right.array()) < 0;
    }
}
