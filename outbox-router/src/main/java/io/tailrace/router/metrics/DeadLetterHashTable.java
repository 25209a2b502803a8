package io.tailrace.router.metrics;

import io.tailrace.contract.record.Bytes;

/**
 * A compact hash table from a hashed id to a small tag and a 32-bit value, such as a dead letter's reason and time. It
 * is used for metrics, with linear probing and 13 bytes per slot. A collision of the 64-bit hashes is very unlikely and
 * would only change a count by one. Not thread-safe.
 */
final class DeadLetterHashTable {

    private static final int MIN_SLOTS = 64;

    /** Returned by {@link #remove} and {@link #valueOf} if the id is absent. */
    static final long NONE = -1;

    /** Returned by {@link #oldest()} if the table is empty. */
    static final long NO_SECOND = Long.MAX_VALUE;

    private long[] ids = new long[MIN_SLOTS];
    private int[] seconds = new int[MIN_SLOTS];
    /** The reason plus one; 0 marks an empty slot. */
    private byte[] reasons = new byte[MIN_SLOTS];

    private int size;

    /** 64-bit FNV-1a with a final mix, because ids often differ in only a few characters. */
    static long hash(Bytes id) {
        long hash = 0xcbf29ce484222325L;
        for (byte each : id.array()) {
            hash = (hash ^ (each & 0xff)) * 0x100000001b3L;
        }
        hash = (hash ^ (hash >>> 33)) * 0xff51afd7ed558ccdL;
        return hash ^ (hash >>> 33);
    }

    int size() {
        return size;
    }

    /**
     * Adds an id, which must be absent.
     *
     * @param reason from 0 to 126
     * @param second epoch seconds, or any other unsigned 32-bit value
     */
    void put(long id, int reason, long second) {
        if (4L * (size + 1) > 3L * ids.length) {
            resize(ids.length * 2);
        }
        set(id, (byte) (reason + 1), (int) second);
        size++;
    }

    /** Removes an id and returns {@code second * 128 + reason}, or {@link #NONE} if it is absent. */
    long remove(long id) {
        int slot = find(id);
        if (reasons[slot] == 0) {
            return NONE;
        }
        long found = (Integer.toUnsignedLong(seconds[slot]) << 7) + reasons[slot] - 1;
        size--;
        closeGap(slot);
        if (ids.length > MIN_SLOTS && 8L * size < ids.length) {
            resize(ids.length / 2);
        }
        return found;
    }

    /** Returns the 32-bit value of an id, or {@link #NONE} if it is absent. */
    long valueOf(long id) {
        int slot = find(id);
        return reasons[slot] == 0 ? NONE : Integer.toUnsignedLong(seconds[slot]);
    }

    /** Returns the slot of the id, or an empty one. */
    private int find(long id) {
        int slot = slot(id);
        while (reasons[slot] != 0 && ids[slot] != id) {
            slot = next(slot);
        }
        return slot;
    }

    /** Scans the table for the earliest time, in epoch seconds. */
    long oldest() {
        long min = NO_SECOND;
        for (int i = 0; i < ids.length; i++) {
            if (reasons[i] != 0) {
                min = Math.min(min, Integer.toUnsignedLong(seconds[i]));
            }
        }
        return min;
    }

    /** Shifts later entries back into the gap, so that probing still finds them. */
    private void closeGap(int emptied) {
        int gap = emptied;
        for (int slot = next(gap); reasons[slot] != 0; slot = next(slot)) {
            int homeSlot = slot(ids[slot]);
            boolean isBetween = gap <= slot ? gap < homeSlot && homeSlot <= slot : gap < homeSlot || homeSlot <= slot;
            if (!isBetween) {
                ids[gap] = ids[slot];
                seconds[gap] = seconds[slot];
                reasons[gap] = reasons[slot];
                gap = slot;
            }
        }
        reasons[gap] = 0;
    }

    private void resize(int slots) {
        long[] oldIds = ids;
        int[] oldSeconds = seconds;
        byte[] oldReasons = reasons;
        ids = new long[slots];
        seconds = new int[slots];
        reasons = new byte[slots];
        for (int i = 0; i < oldIds.length; i++) {
            if (oldReasons[i] != 0) {
                set(oldIds[i], oldReasons[i], oldSeconds[i]);
            }
        }
    }

    private void set(long id, byte reason, int second) {
        int slot = slot(id);
        while (reasons[slot] != 0) {
            slot = next(slot);
        }
        ids[slot] = id;
        seconds[slot] = second;
        reasons[slot] = reason;
    }

    private int slot(long id) {
        return (int) (id ^ (id >>> 32)) & (ids.length - 1);
    }

    private int next(int slot) {
        return (slot + 1) & (ids.length - 1);
    }
}
