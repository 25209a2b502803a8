package io.tailrace.contract.record;

import java.util.Optional;

/**
 * A row's sequence number within its ordering key, made of an epoch and a partition offset. It never changes once
 * assigned.
 *
 * <p>In {@code tailrace-seq} the offset is that in the raw topic. {@code tailrace-place} orders rows for the executor:
 * events use their seq, and commands use their offset in {@code <ns>.commands}, the order in which they became due. A
 * command's offset gains 2^40 each time that topic is recreated. Executors count the recreations by topic id in the
 * operations topic, so the count is lost with the operations topic.
 *
 * <p>Headers use the readable form {@code <epoch>:<offset>}. Tables store {@link #packed()}, which sorts the same way;
 * a single {@code bigint} keeps indexes and comparisons simple.
 *
 * @param epoch incremented when a raw topic is recreated or grows, 0 to {@value #MAX_EPOCH}
 * @param offset 0 to {@value #MAX_OFFSET}
 */
public record Place(int epoch, long offset) implements Comparable<Place> {

    /** 15 bits. */
    public static final int MAX_EPOCH = (1 << 15) - 1;

    /** 48 bits, enough for nine years at a million rows per second in one partition. */
    public static final long MAX_OFFSET = (1L << 48) - 1;

    public Place {
        if (epoch < 0 || epoch > MAX_EPOCH || offset < 0 || offset > MAX_OFFSET) {
            throw new IllegalArgumentException(("place %d:%d is out of range: a row's sequence number needs"
                            + " an epoch of 0 to 32767 and an offset of 0 to 2^48-1")
                    .formatted(epoch, offset));
        }
    }

    /** Epoch in the upper 15 bits, offset in the lower 48; never negative. */
    public long packed() {
        return ((long) epoch << 48) | offset;
    }

    /** The inverse of {@link #packed()}. */
    public static Place unpacked(long packed) {
        return new Place((int) (packed >>> 48), packed & MAX_OFFSET);
    }

    /** {@code <epoch>:<offset>}. */
    public String text() {
        return epoch + ":" + offset;
    }

    /** Parses the format of {@link #text()}; returns empty for invalid input. */
    public static Optional<Place> parse(String text) {
        int colon = text.indexOf(':');
        if (colon <= 0) {
            return Optional.empty();
        }
        try {
            int epoch = Integer.parseInt(text, 0, colon, 10);
            long offset = Long.parseLong(text, colon + 1, text.length(), 10);
            return ifInRange(epoch, offset);
        } catch (NumberFormatException _) {
            return Optional.empty();
        }
    }

    /** Returns the place, or empty where the constructor would throw. */
    public static Optional<Place> ifInRange(int epoch, long offset) {
        return epoch < 0 || epoch > MAX_EPOCH || offset < 0 || offset > MAX_OFFSET
                ? Optional.empty()
                : Optional.of(new Place(epoch, offset));
    }

    @Override
    public int compareTo(Place other) {
        return Long.compare(packed(), other.packed());
    }

    @Override
    public String toString() {
        return text();
    }
}
