package io.tailrace.testkit;

/** Chooses how many rows, rounds or seeds a test uses. */
public final class TestSize {

    private TestSize() {}

    /** Returns the full size in the Maven profile {@code long}, and otherwise the short size. */
    public static int of(int shortSize, int fullSize) {
        return Boolean.getBoolean("tailrace.test.long") ? fullSize : shortSize;
    }
}
