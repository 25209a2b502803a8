package io.tailrace.router.state;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.ByteWriter;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.lane.LaneTimers;
import io.tailrace.router.lane.WorkBudget;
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
public final class DueIndex implements LaneTimers {

    /** Large enough to amortize the seek, small enough to discard when the budget runs out. */
    private static final int SCAN_BATCH_SIZE = 64;

    /** Returned by {@link #nextAt()} when the index is empty. */
    public static final long NOTHING_DUE = Long.MAX_VALUE;

    private final ByteStore store;
    private final HistorySection pointers;
    private final DueClock clock;
    private final LongConsumer countListener;
    private final Scan fullScan = new Scan();

    /** Used only while due commands are delayed; it skips them. */
    private final Scan timerScan = new Scan();

    private long commandCount;

    /**
     * Points from a row to its index entry, for rescheduling and cancellation. An older release adds and fires entries
     * without pointers, so either may exist without the other.
     */
    private record EntryPointer(String source, Bytes position) {
        static EntryPointer read(ByteReader in) {
            return new EntryPointer(in.readString(), in.readBytes());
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
     * @param history stores the pointers from rows to their index entries
     * @param countListener receives the number of scheduled commands whenever it changes
     */
    public DueIndex(ByteStore store, ByteStore history, LongConsumer countListener) {
        this.store = store;
        this.pointers = new HistorySection(history, HistorySection.Section.SCHEDULED_COMMANDS);
        pointers.forEachValue(value -> commandCount++);
        this.countListener = countListener;
        this.clock = new DueClock(this, history);
        countListener.accept(commandCount);
    }

    /**
     * Removes the leftovers of an older release: pointers to fired entries, and commands that are never due. The latter
     * run only after a change to their row, which adds a new entry. Call once, before firing.
     */
    public void initialize() {
        Bytes from = DueCodec.first(NOTHING_DUE);
        for (List<ByteStore.Entry> found = store.scanFrom(from, SCAN_BATCH_SIZE);
                !found.isEmpty();
                found = store.scanFrom(from, SCAN_BATCH_SIZE)) {
            found.forEach(entry -> store.delete(entry.key()));
            from = ByteStore.after(found.get(found.size() - 1).key());
        }
        List<ByteStore.Entry> first = store.scanFrom(fullScan.cursor, 1);
        long earliest =
                first.isEmpty() ? NOTHING_DUE : DueCodec.instant(first.get(0).key());
        findPointers(position -> position.at() < earliest).forEach(this::deletePointer);
        fullScan.nextAt = earliest;
    }

    /** Decides up to which instant commands are fired. */
    public DueClock clock() {
        return clock;
    }

    /** Schedules a command. It replaces an entry of the same row. */
    public void add(DueEntry.Command command) {
        String source = command.source();
        Bytes position = DueCodec.position(command);
        Bytes previous = positionOf(source, command.rowId());
        if (previous == null) {
            countListener.accept(++commandCount);
        } else if (!previous.equals(position)) {
            store.delete(previous);
        }
        pointers.put(pointerKey(source, command.rowId()), pointerValue(source, position));
        store.put(position, DueCodec.value(command.record()));
        fullScan.include(position, command.at());
    }

    /** Removes the scheduled command of a row, if any. */
    public void removeCommand(String source, String rowId) {
        Bytes position = positionOf(source, rowId);
        if (position != null) {
            store.delete(position);
            deletePointer(new EntryPointer(source, position));
        }
    }

    /**
     * Whether an existing entry of the same row makes this command redundant.
     *
     * @param isFromTable true if the due time comes from the row's table. An executor's {@code early} reply may predate the
     *     last change, so it never postpones a command.
     */
    public boolean isRedundant(DueEntry.Command command, boolean isFromTable) {
        DueCodec.Position stored = storedPosition(command);
        return stored != null && (stored.revision() > command.revision() || (!isFromTable && hasEarlierEntry(command)));
    }

    /** Whether the row has an entry of the same revision that fires no later than this command. */
    public boolean hasEarlierEntry(DueEntry.Command command) {
        DueCodec.Position stored = storedPosition(command);
        return stored != null && stored.revision() == command.revision() && stored.at() <= command.at();
    }

    private DueCodec.@Nullable Position storedPosition(DueEntry.Command command) {
        Bytes position = positionOf(command.source(), command.rowId());
        // An older release may have fired the entry and left its pointer.
        return position == null || store.get(position) == null ? null : DueCodec.Position.of(position);
    }

    /**
     * Makes commands with a relative delay due now, since they would otherwise wait too long. If that is too early, the
     * executor replies with the remaining delay.
     *
     * @param admit applies the current size limit, because the command is written again
     */
    public void onClockRollback(long now, UnaryOperator<DueEntry.Command> admit) {
        for (EntryPointer pointer :
                findPointers(each -> each.seq().equals(DueEntry.Command.DEFERRED_SEQ) && each.at() > now)) {
            Bytes value = store.get(pointer.position());
            if (value != null && DueCodec.decode(pointer.position(), value) instanceof DueEntry.Command late) {
                add(admit.apply(late).at(now));
            }
        }
    }

    private @Nullable Bytes positionOf(String source, String rowId) {
        ByteReader value = pointers.get(pointerKey(source, rowId));
        return value == null ? null : EntryPointer.read(value).position();
    }

    /** Deletes the pointer to a removed entry, unless it already points to a later entry of the same row. */
    private void deletePointer(EntryPointer pointer) {
        String rowId = DueCodec.Position.of(pointer.position()).rowId();
        if (Objects.equals(pointer.position(), positionOf(pointer.source(), rowId))) {
            pointers.delete(pointerKey(pointer.source(), rowId));
            countListener.accept(--commandCount);
        }
    }

    private List<EntryPointer> findPointers(Predicate<DueCodec.Position> filter) {
        List<EntryPointer> found = new ArrayList<>();
        pointers.forEachValue(value -> {
            EntryPointer pointer = EntryPointer.read(value);
            if (filter.test(DueCodec.Position.of(pointer.position()))) {
                found.add(pointer);
            }
        });
        return found;
    }

    /** Returns the entry of the history that {@link #add} writes for a command. */
    static ByteStore.Entry pointerTo(DueEntry.Command command) {
        return new ByteStore.Entry(
                pointerKey(command.source(), command.rowId()).toBytes(),
                pointerValue(command.source(), DueCodec.position(command)).toBytes());
    }

    private static ByteWriter pointerKey(String source, String rowId) {
        return HistorySection.key(HistorySection.Section.SCHEDULED_COMMANDS)
                .writeString(source)
                .writeString(rowId);
    }

    private static ByteWriter pointerValue(String source, Bytes position) {
        return HistorySection.newValue().writeString(source).writeBytes(position);
    }

    @Override
    public void add(LaneKey key, long at) {
        Bytes position = DueCodec.position(key, at);
        store.put(position, DueCodec.value(null));
        fullScan.include(position, at);
        timerScan.include(position, at);
    }

    @Override
    public void remove(LaneKey key, long at) {
        store.delete(DueCodec.position(key, at));
    }

    /** A lower bound of the next due time; {@link #NOTHING_DUE} if the index is empty. */
    public long nextAt() {
        return fullScan.nextAt;
    }

    /** No lane is due before this instant. */
    long nextWakeAt() {
        return timerScan.nextAt;
    }

    /** Whether an entry may be due. Does not read the store. */
    public boolean isDue(long now) {
        return fullScan.nextAt <= now;
    }

    /**
     * Fires due entries in order, within the budget. Each is removed before its action runs. Entries that an action
     * adds can fire in the same call.
     *
     * @param now epoch milliseconds
     */
    public void fire(long now, WorkBudget budget, Consumer<DueEntry> action) {
        fire(fullScan, now, budget, action);
    }

    /** Like {@link #fire}, but leaves commands in the index. */
    void fireLaneTimers(long now, WorkBudget budget, Consumer<DueEntry> action) {
        if (isBefore(timerScan.cursor, fullScan.cursor)) {
            timerScan.cursor = fullScan.cursor;
        }
        fire(timerScan, now, budget, action);
    }

    private void fire(Scan scan, long now, WorkBudget budget, Consumer<DueEntry> action) {
        // Usually one entry is due, and the second gives the next due time.
        for (int size = 2; scan.nextAt <= now; size = Math.min(4 * size, SCAN_BATCH_SIZE)) {
            List<ByteStore.Entry> entries = store.scanFrom(scan.cursor, size);
            // Recompute the bound from the entry at which the scan stops and from the entries that actions add.
            scan.nextAt = NOTHING_DUE;
            for (ByteStore.Entry entry : entries) {
                DueEntry due = DueCodec.decode(entry.key(), entry.value());
                if (due.at() > now || !budget.tryAcquire()) {
                    scan.nextAt = Math.min(scan.nextAt, due.at());
                    return;
                }
                scan.cursor = ByteStore.after(entry.key());
                if (scan == fullScan || due instanceof DueEntry.LaneTimer) {
                    store.delete(entry.key());
                    if (due instanceof DueEntry.Command command) {
                        deletePointer(new EntryPointer(command.source(), entry.key()));
                    }
                    action.accept(due);
                }
                if (scan.nextAt <= now || isLast(entry, entries, size)) {
                    // Read again: an added entry is due and may sort before the next one in this batch, or more entries
                    // may follow the batch.
                    scan.nextAt = Math.min(scan.nextAt, due.at());
                    break;
                }
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // Equal entries may stand in several places.
    private static boolean isLast(ByteStore.Entry entry, List<ByteStore.Entry> entries, int size) {
        return entries.size() == size && entry == entries.get(size - 1);
    }

    private static boolean isBefore(Bytes left, Bytes right) {
        return Arrays.compareUnsigned(left.array(), right.array()) < 0;
    }
}
