package io.tailrace.router.state;

import io.tailrace.broker.store.ByteWriter;
import io.tailrace.router.lane.ByteStore;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers the final revisions of the last few thousand finished rows, so that late executor replies can be ignored. A
 * lane's fence is deleted with the row, so a late reply could otherwise block the key or write a dead letter for a
 * completed row. An evicted entry costs one extra dispatch, which the row's table fences.
 *
 * <p>Also remembers events that were resumed while on no lane, so that a reply overtaken by the resume does not pause
 * them again.
 *
 * <p>Stored as a fixed-size ring and cached on the heap. For use by one stream thread at a time.
 */
public final class Finished {

    /** Marks the entries of resumed rows. No subscription name starts with it. */
    private static final String LET_GO = "*";

    /**
     * Exceeds the rows that finish while a reply is delayed: executors drop replies older than a fraction of their
     * session timeout.
     */
    static final int SLOTS = 4_096;

    /** @param number the sequence number of the write; modulo {@link #SLOTS} it gives the slot */
    private record Entry(long number, String row, int turn) {}

    private final Notes notes;
    private final Map<String, Entry> byRow = new HashMap<>();
    private final Entry[] slots = new Entry[SLOTS];
    private long next;

    /** Loads the ring from the store. */
    public Finished(ByteStore store) {
        this.notes = new Notes(store, Notes.Section.FINISHED_ROWS);
        notes.each(in -> remember(new Entry(in.varint(), in.text(), in.int4())));
    }

    /** Records that all revisions of a row up to this one are finished. */
    public void add(String subscription, String source, String rowId, int turn) {
        add(row(subscription, source, rowId), turn);
    }

    /** Records a resume: replies up to this revision no longer delay the row, whenever they arrive. */
    public void letGo(String subscription, String source, String rowId, int turn) {
        add(LET_GO + row(subscription, source, rowId), turn);
    }

    private void add(String row, int turn) {
        Entry before = byRow.get(row);
        if (before == null || before.turn() < turn) {
            write(row, turn);
        }
    }

    /**
     * Lowers the finished revision to the one in the row's table. A failover has lost the later revisions, and they
     * will be reused.
     */
    public void reopen(String subscription, String source, String rowId, int turn) {
        if (isOver(subscription, source, rowId, turn + 1)) {
            write(row(subscription, source, rowId), turn);
        }
    }

    private void write(String row, int turn) {
        Entry entry = new Entry(next, row, turn);
        remember(entry);
        notes.put(
                slot(entry.number()),
                notes.value().varint(entry.number()).text(row).varint(turn));
    }

    /** Deletes the entries of a subscription. */
    public void forget(String subscription) {
        for (Entry entry : slots) {
            if (entry != null
                    && (entry.row().startsWith(subscription + ' ')
                            || entry.row().startsWith(LET_GO + subscription + ' '))) {
                byRow.remove(entry.row());
                notes.delete(slot(entry.number()));
            }
        }
    }

    /** Whether the row finished at this revision or a later one. */
    public boolean isOver(String subscription, String source, String rowId, int turn) {
        return isUpTo(row(subscription, source, rowId), turn);
    }

    /** Whether a resume has superseded the reply with this revision. */
    public boolean wasLetGo(String subscription, String source, String rowId, int turn) {
        return isUpTo(LET_GO + row(subscription, source, rowId), turn);
    }

    private boolean isUpTo(String row, int turn) {
        Entry entry = byRow.get(row);
        return entry != null && turn <= entry.turn();
    }

    /** Entries may be loaded in any order; each row keeps the one with the highest number. */
    private void remember(Entry entry) {
        int slot = (int) (entry.number() % SLOTS);
        Entry overwritten = slots[slot];
        if (overwritten != null) {
            byRow.remove(overwritten.row(), overwritten);
        }
        slots[slot] = entry;
        byRow.merge(entry.row(), entry, (one, other) -> one.number() > other.number() ? one : other);
        next = Math.max(next, entry.number() + 1);
    }

    private static String row(String subscription, String source, String rowId) {
        return subscription + ' ' + source + ' ' + rowId;
    }

    private ByteWriter slot(long number) {
        return notes.key().varint(number % SLOTS);
    }
}
