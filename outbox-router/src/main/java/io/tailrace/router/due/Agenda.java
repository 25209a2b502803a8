package io.tailrace.router.due;

import io.tailrace.contract.record.Bytes;
import io.tailrace.router.lane.Budget;
import io.tailrace.router.lane.LaneKey;
import io.tailrace.router.lane.Wakes;
import io.tailrace.router.past.PastStore;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;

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

    private final DueStore store;
    private final WaitingCommands commands;
    private final DueClock clock;
    private final LongConsumer counted;
    private final Scan all = new Scan();

    /** Used only while due commands are delayed; it skips them. */
    private final Scan wakes = new Scan();

    private static final class Scan {
        Bytes cursor = Bytes.of(new byte[0]);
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
     * @param notes where commands stand in it
     * @param counted hears how many commands wait, each time that changes
     */
    public Agenda(DueStore store, PastStore notes, LongConsumer counted) {
        this.store = store;
        this.commands = new WaitingCommands(notes);
        this.counted = counted;
        this.clock = new DueClock(this, notes);
        counted.accept(commands.count());
    }

    /**
     * Removes what a release before this one has left: commands that wait for ever, which only a change of their row can bring on, and
     * that brings an entry of its own; and notes whose entries it has fired. To be called once, before anything is fired.
     */
    public void begin() {
        Bytes from = DueCodec.first(NOTHING_DUE);
        for (List<DueStore.Entry> found = store.from(from, CHUNK); !found.isEmpty(); found = store.from(from, CHUNK)) {
            found.forEach(entry -> store.delete(entry.position()));
            from = DueCodec.after(found.get(found.size() - 1).position());
        }
        List<DueStore.Entry> first = store.from(all.cursor, 1);
        long earliest =
                first.isEmpty() ? NOTHING_DUE : DueCodec.instant(first.get(0).position());
        commands.all(note -> DueCodec.instant(note.position()) < earliest).forEach(this::fired);
        all.nextAt = earliest;
    }

    /** Decides up to which instant commands are fired. */
    public DueClock clock() {
        return clock;
    }

    /** Remembers something. A command replaces what waits for the same row. */
    public void add(Due due) {
        Bytes position = DueCodec.position(due);
        due.handle(wake -> {}, command -> replace(command, position));
        store.put(position, DueCodec.value(due));
        all.include(position, due.at());
        if (due instanceof Due.Wake) {
            wakes.include(position, due.at());
        }
    }

    /** Forgets something; nothing happens if it is not there. */
    public void remove(Due due) {
        Bytes position = DueCodec.position(due);
        store.delete(position);
        due.handle(wake -> {}, command -> fired(new WaitingCommands.Note(command.source(), position)));
    }

    private void replace(Due.Command command, Bytes position) {
        Bytes former = commands.position(command.source(), command.rowId());
        if (former != null && !former.equals(position)) {
            store.delete(former);
        }
        commands.put(command.source(), command.rowId(), position);
        counted.accept(commands.count());
    }

    /** Forgets the command of a row, if one waits. */
    public void forget(String source, String rowId) {
        Bytes position = commands.position(source, rowId);
        if (position != null) {
            store.delete(position);
            fired(new WaitingCommands.Note(source, position));
        }
    }

    /**
     * Whether a command need not be added, because one of its row waits that is no worse.
     *
     * @param isNews whether the row's table says when it is due; an executor that found it too early may have looked before the last change,
     *     and its answer never makes a command later
     */
    public boolean covers(Due.Command command, boolean isNews) {
        Bytes position = commands.position(command.source(), command.rowId());
        // A release before this one may have fired it and left the note.
        if (position == null || entry(position).isEmpty()) {
            return false;
        }
        int turn = DueCodec.turn(position);
        return turn > command.turn()
                || (!isNews && turn == command.turn() && DueCodec.instant(position) <= command.at());
    }

    /**
     * The clock was set back. Commands that wait for the rest of a time would wait longer by as much: they go now, and whoever finds them
     * too early says what is left.
     *
     * @param admit cuts a command that was stored under a higher limit: it is written again
     */
    public void clockWasSetBack(long now, UnaryOperator<Due.Command> admit) {
        for (WaitingCommands.Note note : commands.all(each -> isAhead(each.position(), now))) {
            entry(note.position())
                    .ifPresent(found -> DueCodec.due(found.position(), found.value())
                            .handle(wake -> {}, late -> add(admit.apply(late).at(now))));
        }
    }

    private Optional<DueStore.Entry> entry(Bytes position) {
        return store.from(position, 1).stream()
                .filter(found -> found.position().equals(position))
                .findFirst();
    }

    private static boolean isAhead(Bytes position, long now) {
        return DueCodec.isPutBack(position) && DueCodec.instant(position) > now;
    }

    private void fired(WaitingCommands.Note note) {
        commands.remove(note.source(), DueCodec.rowId(note.position()), note.position());
        counted.accept(commands.count());
    }

    @Override
    public void add(LaneKey key, long at) {
        add(new Due.Wake(at, key));
    }

    @Override
    public void remove(LaneKey key, long at) {
        remove(new Due.Wake(at, key));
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
            List<DueStore.Entry> entries = store.from(scan.cursor, CHUNK);
            // From here on the bound is made anew: by the entry at which this ends, and by whatever the actions add.
            scan.nextAt = NOTHING_DUE;
            for (DueStore.Entry entry : entries) {
                Due due = DueCodec.due(entry.position(), entry.value());
                if (due.at() > now || !budget.take()) {
                    scan.nextAt = Math.min(scan.nextAt, due.at());
                    return;
                }
                scan.cursor = DueCodec.after(entry.position());
                if (scan == all || due instanceof Due.Wake) {
                    store.delete(entry.position());
                    due.handle(
                            wake -> {}, command -> fired(new WaitingCommands.Note(command.source(), entry.position())));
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

    private static boolean isLast(DueStore.Entry entry, List<DueStore.Entry> entries) {
        return entries.size() == CHUNK && entry == entries.get(CHUNK - 1);
    }

    private static boolean isBefore(Bytes left, Bytes right) {
        return Arrays.compareUnsigned(left.array(), right.array()) < 0;
    }
}
