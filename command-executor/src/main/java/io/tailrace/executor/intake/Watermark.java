package io.tailrace.executor.intake;

import io.tailrace.broker.CommitNote;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * Tracks the unfinished records of one partition to decide which to queue, where to read next and which offset to
 * commit.
 *
 * <p>A record is settled once it never needs to be read again. The committed offset is that of the first unsettled
 * record. Thread-safe.
 *
 * <table>
 * <caption>Crash points</caption>
 * <tr><th>crash</th><th>the next owner</th></tr>
 * <tr><td>before the claim</td><td>runs the row</td></tr>
 * <tr><td>between claim and database commit</td><td>runs the row, which was rolled back</td></tr>
 * <tr><td>after a direct row completed</td><td>finds it completed and skips it</td></tr>
 * <tr><td>after a row from a lane completed</td><td>finds it completed and replies {@code done}</td></tr>
 * <tr><td>between a waiting or dead stamp and its reply</td><td>finds a higher revision and rebuilds the reply from the
 * row</td></tr>
 * <tr><td>between reply and offset commit</td><td>replies again; the lane drops the duplicate revision</td></tr>
 * <tr><td>after the offset, or metadata that omits the record, was committed</td><td>skips the record</td></tr>
 * </table>
 *
 * <p>A slow key must not stall its partition, so it may queue only {@link #KEY_FULL} rows and a share of the bytes. Its
 * further rows are deferred: they stay in the topic while reading continues. When the key has room, the consumer seeks
 * back to the first deferred row; a second consumer would add a second position to track. Until then all newer rows of
 * the key are deferred too, which keeps their order. A new owner starts with such a reread for the keys listed in the
 * offset metadata.
 */
public final class Watermark {

    static final int KEY_FULL = 200;

    /** Deferred rows are reread when their key's queue has shrunk to this size. */
    static final int KEY_ROOM = 100;

    /** Queued rows at which the partition is paused; several times the limit of one key. */
    private static final int FULL = 1000;

    private static final int ROOM = 500;

    /** A key may use the partition's byte budget divided by this. */
    private static final int KEY_PART = FULL / KEY_FULL;

    private final TreeMap<Long, Row> unsettled = new TreeMap<>();
    private final Map<Object, Queued> queued = new HashMap<>();
    private final LongSupplier mostBytes;
    private long bytes;
    private final Map<Object, Left> left = new HashMap<>();

    /**
     * Each key's first unfinished offset, from the previous owner's metadata. The key is unknown until that record is
     * read.
     */
    private final TreeSet<Long> listed;

    /** All records below this offset have been read, and are settled unless tracked above. */
    private long end;

    /** The consumer's position. */
    private long next;

    private boolean rereading;

    private record Row(Object key, long bytes) {}

    private record Queued(int rows, long bytes) {

        private static final Queued NOTHING = new Queued(0, 0);

        Queued plus(int more, long moreBytes) {
            return new Queued(rows + more, bytes + moreBytes);
        }
    }

    /** The rows of one key that were left in the topic for a later reread. */
    private static final class Left {
        /**
         * The key's rows before this offset are queued or settled. The offset metadata lists it to identify the key to
         * the next owner.
         */
        private long row;

        /** The lowest offset to queue: {@link #row}, or the next offset once that row is queued. */
        private long from;

        /** Set when a row did not fit in this pass, so the key's later rows must be deferred too. */
        private boolean stopped;

        private Left(long row, boolean stopped) {
            this.row = row;
            this.from = row;
            this.stopped = stopped;
        }

        private void queued(long offset) {
            row = offset;
            from = offset + 1;
        }
    }

    /**
     * Resumes from a committed offset and its metadata.
     *
     * @param mostBytes the current heap budget for queued rows
     */
    Watermark(CommitNote stood, LongSupplier mostBytes) {
        this.mostBytes = mostBytes;
        this.next = stood.offset();
        this.end = Math.max(stood.offset(), stood.read());
        this.listed = new TreeSet<>(stood.unfinished());
        this.rereading = end > stood.offset();
    }

    /**
     * Registers a polled row.
     *
     * @param key see {@link DueRecord#queueKey}
     * @param size estimated heap size in bytes
     * @return true to queue the row now; false if it is deferred, already queued or settled
     */
    synchronized boolean offer(long offset, Object key, long size) {
        boolean fresh = advance(offset);
        boolean begins = listed.remove(offset);
        Left behind = left.get(key);
        if (behind == null && begins) {
            behind = new Left(offset, false);
            left.put(key, behind);
        }
        boolean expected = behind == null ? fresh : rereading && !behind.stopped && offset >= behind.from;
        if (!expected) {
            return false;
        }
        Queued before = queued.getOrDefault(key, Queued.NOTHING);
        if (before.rows() >= KEY_FULL || before.bytes() >= mostBytes.getAsLong() / KEY_PART) {
            left.put(key, new Left(offset, true));
            return false;
        }
        if (behind != null) {
            behind.queued(offset);
        }
        unsettled.put(offset, new Row(key, size));
        queued.put(key, before.plus(1, size));
        bytes += size;
        return true;
    }

    /** Registers a record that needs no processing. Returns false if it was read before. */
    synchronized boolean passOver(long offset) {
        listed.remove(offset);
        return advance(offset);
    }

    /**
     * Advances past offsets that poll does not return, such as transaction markers. All earlier records must have been
     * offered.
     */
    synchronized void readTo(long position) {
        next = Math.max(next, position);
        end = Math.max(end, next);
    }

    private boolean advance(long offset) {
        if (offset < next) {
            throw new IllegalStateException(
                    "offset " + offset + " was read, but offset " + next + " or higher was expected");
        }
        next = offset + 1;
        boolean fresh = offset >= end;
        end = Math.max(end, next);
        return fresh;
    }

    /** Allows the committed offset to advance past a record. Idempotent. */
    synchronized void settled(long offset) {
        Row row = unsettled.remove(offset);
        if (row != null) {
            bytes -= row.bytes();
            queued.computeIfPresent(row.key(), (key, all) -> all.rows() == 1 ? null : all.plus(-1, -row.bytes()));
        }
    }

    /**
     * Starts or ends a reread, and returns the offset to which the consumer must seek, if any. Call after offering all
     * polled records.
     */
    synchronized OptionalLong turn() {
        if (rereading) {
            boolean over = next >= end;
            if (!over && !(listed.isEmpty() && left.values().stream().allMatch(key -> key.stopped))) {
                return OptionalLong.empty();
            }
            rereading = false;
            if (!over) {
                next = end;
                return OptionalLong.of(end);
            }
            listed.clear();
            left.values().removeIf(key -> !key.stopped);
        }
        // Only keys with room: a full key may be far behind, and rereading from there would delay all keys needlessly.
        List<Left> ready = left.entrySet().stream()
                .filter(key -> hasRoom(key.getKey()))
                .map(Map.Entry::getValue)
                .toList();
        if (ready.isEmpty()) {
            return OptionalLong.empty();
        }
        rereading = true;
        ready.forEach(key -> key.stopped = false);
        next = ready.stream().mapToLong(key -> key.from).min().orElseThrow();
        return OptionalLong.of(next);
    }

    private boolean hasRoom(Object key) {
        Queued now = queued.getOrDefault(key, Queued.NOTHING);
        return now.rows() <= KEY_ROOM && now.bytes() <= mostBytes.getAsLong() / KEY_PART / 2;
    }

    /** Returns the offset and metadata to commit. The offset never decreases. */
    synchronized CommitNote note() {
        TreeMap<Long, Object> rows = new TreeMap<>();
        unsettled.forEach((offset, row) -> rows.put(offset, row.key()));
        left.forEach((key, behind) -> rows.put(behind.row, key));
        listed.forEach(offset -> rows.put(offset, offset));
        Set<Object> keys = new HashSet<>();
        List<Long> firsts = new ArrayList<>();
        rows.forEach((offset, key) -> {
            if (keys.add(key)) {
                firsts.add(offset);
            }
        });
        return new CommitNote(true, position(), end, firsts);
    }

    /** Returns the offset of the first unsettled record, or the next unread offset if all are settled. */
    synchronized long position() {
        long first = end;
        if (!unsettled.isEmpty()) {
            first = Math.min(first, unsettled.firstKey());
        }
        if (!listed.isEmpty()) {
            first = Math.min(first, listed.first());
        }
        for (Left behind : left.values()) {
            first = Math.min(first, behind.row);
        }
        return first;
    }

    synchronized boolean isFull() {
        return unsettled.size() >= FULL || bytes >= mostBytes.getAsLong();
    }

    synchronized boolean hasRoom() {
        return unsettled.size() <= ROOM && bytes <= mostBytes.getAsLong() / 2;
    }

    synchronized int open() {
        return unsettled.size();
    }
}
