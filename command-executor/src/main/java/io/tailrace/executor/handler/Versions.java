package io.tailrace.executor.handler;

/**
 * An inclusive range of payload versions that a handler accepts.
 *
 * @param from the lowest version, at least 1
 * @param to the version of the handler's payload type, at which {@link Upcaster}s stop
 */
public record Versions(int from, int to) {

    public Versions {
        if (from < 1 || to < from) {
            throw new IllegalArgumentException(
                    "a version range needs 1 <= from <= to, but is from " + from + " to " + to);
        }
    }

    /** Returns the range from 1 to {@code to}. */
    public static Versions upTo(int to) {
        return new Versions(1, to);
    }

    public static Versions between(int from, int to) {
        return new Versions(from, to);
    }

    public boolean contains(int version) {
        return version >= from && version <= to;
    }

    boolean overlaps(Versions other) {
        return from <= other.to && other.from <= to;
    }

    @Override
    public String toString() {
        return from == to ? "v" + from : "v" + from + " to v" + to;
    }
}
