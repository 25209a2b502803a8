package io.tailrace.testkit;

/** The seed of the tests' random input. It is fixed, so that every build of a commit tests the same input. */
public final class TestSeed {

    private TestSeed() {}

    /** Returns 1, or the seed that {@code -Dtailrace.seed=N} chooses. */
    public static long get() {
        return Long.parseLong(System.getProperty("tailrace.seed", "1"));
    }
}
