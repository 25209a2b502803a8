package io.tailrace.router.lane;

import io.tailrace.contract.record.Bytes;
import java.util.zip.CRC32C;

/**
 * Keeps the hashes of a store's keys in memory, so that the store is not read for a key that it lacks. It may report a
 * key that is absent, and never misses one that is present. For use by one stream thread.
 *
 * <p>The owner fills it from the store when the task opens, and reports each key that it adds or deletes. Kafka Streams
 * opens a task again after a restore, a standby's promotion or an aborted transaction, so a filter never outlives a
 * change that its owner did not make.
 *
 * <p>A key takes 11 to 22 bytes of a table of at most 8 MiB, however often it is added. Once a key did not fit, every key
 * counts as present, until all that did not fit are removed or the task opens again.
 */
public final class KeyFilter {

    public static final int MAX_SLOTS = 1 << 20;

    private static final int MIN_SLOTS = 4;
    private static final long FREE = 0;

    private final CRC32C checksum = new CRC32C();
    private final int maxSlots;

    /** A hash table with linear probing. A slot has a hash in its upper half, and the count of its additions in the lower. */
    private long[] slots = new long[MIN_SLOTS];

    private int used;

    /** The additions that found the table full. No count exceeds the truth, and this is what they lack together. */
    private long overflow;

    public KeyFilter() {
        this(MAX_SLOTS);
    }

    /** @param maxSlots a power of two */
    public KeyFilter(int maxSlots) {
        this.maxSlots = maxSlots;
    }

    /** Lets the caller skip encoding a key. */
    public boolean isEmpty() {
        return used == 0 && overflow == 0;
    }

    public boolean mayContain(Bytes key) {
        return overflow > 0 || slots[find(hash(key))] != FREE;
    }

    /** Records an entry that the store did not have. Several entries can have the same key. */
    public void add(Bytes key) {
        if (isFull() && slots.length < maxSlots) {
            grow();
        }
        int hash = hash(key);
        int index = find(hash);
        if (slots[index] != FREE) {
            slots[index]++;
        } else if (isFull()) {
            overflow++;
        } else {
            slots[index] = (long) hash << Integer.SIZE | 1;
            used++;
        }
    }

    /** Records that an entry is deleted. Call it once for each {@link #add}, or another entry could be missed. */
    public void remove(Bytes key) {
        int index = find(hash(key));
        if (slots[index] == FREE) {
            overflow = Math.max(0, overflow - 1);
        } else if ((int) --slots[index] == 0) {
            free(index);
            if (--used == 0 && slots.length > MIN_SLOTS) {
                slots = new long[MIN_SLOTS];
            }
        }
    }

    private boolean isFull() {
        return used >= slots.length / 4 * 3;
    }

    private void grow() {
        long[] previous = slots;
        slots = new long[2 * previous.length];
        for (long slot : previous) {
            if (slot != FREE) {
                slots[find(hashIn(slot))] = slot;
            }
        }
    }

    /** Returns the slot that holds the hash, or the free slot at which the search ends. */
    private int find(int hash) {
        int index = wrap(hash);
        while (slots[index] != FREE && hashIn(slots[index]) != hash) {
            index = wrap(index + 1);
        }
        return index;
    }

    private static int hashIn(long slot) {
        return (int) (slot >> Integer.SIZE);
    }

    /** Moves later hashes into the gap, where it would otherwise end the search for them. */
    private void free(int index) {
        int gap = index;
        for (int next = wrap(gap + 1); slots[next] != FREE; next = wrap(next + 1)) {
            if (wrap(next - hashIn(slots[next])) >= wrap(next - gap)) {
                slots[gap] = slots[next];
                gap = next;
            }
        }
        slots[gap] = FREE;
    }

    private int wrap(int index) {
        return index & (slots.length - 1);
    }

    private int hash(Bytes key) {
        checksum.reset();
        checksum.update(key.array(), 0, key.length());
        // A CRC is linear, so similar keys could fill neighboring slots. The reversed product depends on all its bits.
        return Integer.reverseBytes((int) checksum.getValue() * 0x9E3779B9);
    }
}
