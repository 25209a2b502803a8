package io.tailrace.router.state;

import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.router.lane.ByteStore;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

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
public final class FinishedRevisions {

    /** Marks the entries of resumed rows. No subscription name starts with it. */
    private static final String RESUMED_PREFIX = "*";

    /**
     * Exceeds the rows that finish while a reply is delayed: executors drop replies older than a fraction of their
     * session timeout.
     */
    static final int SLOTS = 4_096;

    /** @param number the sequence number of the write; modulo {@link #SLOTS} it gives the slot */
    private record Entry(long number, String rowKey, int revision) {}

    private final HistorySection section;
    private final Map<String, Entry> byRow = new HashMap<>();
    private final Entry[] slots = new Entry[SLOTS];
    private long next;

    /** Loads the ring from the store. */
    public FinishedRevisions(ByteStore store) {
        this.section = new HistorySection(store, HistorySection.Section.FINISHED_ROWS);
        section.forEachValue(in -> cache(new Entry(in.readVarlong(), in.readString(), in.readVarint())));
    }

    /** Records that all revisions of a row up to this one are finished. */
    public void add(String subscription, String source, String rowId, int revision) {
        add(rowKey(subscription, source, rowId), revision);
    }

    /** Records a resume: replies up to this revision no longer delay the row, whenever they arrive. */
    public void markResumed(String subscription, String source, String rowId, int revision) {
        add(RESUMED_PREFIX + rowKey(subscription, source, rowId), revision);
    }

    private void add(String row, int revision) {
        Entry before = byRow.get(row);
        if (before == null || before.revision() < revision) {
            write(row, revision);
        }
    }

    /**
     * Lowers the finished revision to the one in the row's table. A failover has lost the later revisions, and they
     * will be reused.
     */
    public void reopen(String subscription, String source, String rowId, int revision) {
        if (isFinished(subscription, source, rowId, revision + 1)) {
            write(rowKey(subscription, source, rowId), revision);
        }
    }

    /** Forgets a row whose id a new row has taken. */
    public void forget(String subscription, String source, String rowId) {
        String row = rowKey(subscription, source, rowId);
        if (byRow.containsKey(row)) {
            deleteIf(row::equals);
        }
    }

    private void write(String row, int revision) {
        Entry entry = new Entry(next, row, revision);
        cache(entry);
        section.put(
                slotKey(entry.number()),
                section.value().writeVarlong(entry.number()).writeString(row).writeVarlong(revision));
    }

    /** Deletes the entries of a subscription. */
    public void deleteSubscription(String subscription) {
        deleteIf(row -> row.startsWith(subscription + ' ') || row.startsWith(RESUMED_PREFIX + subscription + ' '));
    }

    private void deleteIf(Predicate<String> rows) {
        for (Entry entry : slots) {
            if (entry != null && rows.test(entry.rowKey())) {
                byRow.remove(entry.rowKey());
                section.delete(slotKey(entry.number()));
            }
        }
    }

    /** Whether the row finished at this revision or a later one. */
    public boolean isFinished(String subscription, String source, String rowId, int revision) {
        return isUpTo(rowKey(subscription, source, rowId), revision);
    }

    /** Whether a resume has superseded the reply with this revision. */
    public boolean wasResumed(String subscription, String source, String rowId, int revision) {
        return isUpTo(RESUMED_PREFIX + rowKey(subscription, source, rowId), revision);
    }

    private boolean isUpTo(String row, int revision) {
        Entry entry = byRow.get(row);
        return entry != null && revision <= entry.revision();
    }

    /** Entries may be loaded in any order; each row keeps the one with the highest number. */
    private void cache(Entry entry) {
        int slot = (int) (entry.number() % SLOTS);
        Entry overwritten = slots[slot];
        if (overwritten != null) {
            byRow.remove(overwritten.rowKey(), overwritten);
        }
        slots[slot] = entry;
        byRow.merge(entry.rowKey(), entry, (one, other) -> one.number() > other.number() ? one : other);
        next = Math.max(next, entry.number() + 1);
    }

    private static String rowKey(String subscription, String source, String rowId) {
        return subscription + ' ' + source + ' ' + rowId;
    }

    private ByteWriter slotKey(long number) {
        return section.key().writeVarlong(number % SLOTS);
    }
}
