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
 * A persistent index of scheduled commands and lane timers, ordered by due time. It keeps two lower bounds in memory
 * and rebuilds them when it is opened:
 *
 * <ul>
 * <li>{@code cursor}: no entry sorts before it. Scans start there to avoid thousands of tombstones.
 * <li>{@code nextAt}: nothing is due before it. After a removal it can be too early, which the next scan corrects.
 * </ul>
 *
 * <p>For use by one stream thread at a time.
 */
public final class Agenda implements Wakes {

    /** Large enough to amortize the seek, small enough to discard when the budget runs out. */
    private static final int CHUNK = 64;

    /** Returned by {@link #nextAt()} when the index is empty. */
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
     * Points from a row to its index entry, for rescheduling and cancellation. An older release adds and fires entries
     * without pointers, so either may exist without the other.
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
     * @param past stores the pointers from rows to their index entries
     * @param counted receives the number of scheduled commands whenever it changes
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
     * Removes the leftovers of an older release: pointers to fired entries, and commands that are never due. The latter
     * run only after a change to their row, which adds a new entry. Call once, before firing.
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

    /** Removes the scheduled command of a row, if any. */
    public void forget(String source, String rowId) {
        Bytes position = positionOf(source, rowId);
        if (position != null) {
            store.delete(position);
            deleteNote(new Note(source, position));
        }
    }

    /**
     * Whether an existing entry of the same row makes this command redundant.
     *
     * @param isNews true if the due time comes from the row's table. An executor's {@code early} reply may predate the
     *     last change, so it never postpones a command.
     */
    public boolean covers(Due.Command command, boolean isNews) {
        Bytes position = positionOf(command.source(), command.rowId());
        // An older release may have fired the entry and left its pointer.
        if (position == null || store.get(position) == null) {
            return false;
        }
        DueCodec.Position known = DueCodec.Position.of(position);
        return known.turn() > command.turn()
                || (!isNews && known.turn() == command.turn() && known.at() <= command.at());
    }

    /**
     * Makes commands with a relative delay due now, since they would otherwise wait too long. If that is too early, the
     * executor replies with the remaining delay.
     *
     * @param admit applies the current size limit, because the command is written again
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

    /** Deletes the pointer to a removed entry, unless it already points to a later entry of the same row. */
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

    /** A lower bound of the next due time; {@link #NOTHING_DUE} if the index is empty. */
    public long nextAt() {
        return all.nextAt;
    }

    /** No lane is due before this instant. */
    long nextWakeAt() {
        return wakes.nextAt;
    }

    /** Whether an entry may be due. Does not read the store. */
    public boolean isDue(long now) {
        return all.nextAt <= now;
    }

    /**
     * Fires due entries in order, within the budget. Each is removed before its action runs. Entries that an action
     * adds can fire in the same call.
     *
     * @param now epoch milliseconds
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
            // Recompute the bound from the entry at which the scan stops and from the entries that actions add.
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
                    // Read again: an added entry is due and may sort before the next one in this batch, or more entries
                    // may follow the batch.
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
