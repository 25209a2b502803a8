package io.tailrace.formats.json;

import java.util.function.Supplier;

/**
 * The work that the check of one payload may do, because alternatives and patterns can take exponential time. It counts
 * steps, not time, so that a payload gets the same verdict everywhere. Belongs to the thread that checks.
 */
final class Budget {

    /** About twenty for each value of the largest payload. */
    private static final long STEPS = 10_000_000;

    /** Reading this many characters counts as one step. */
    private static final int CHARACTERS_PER_STEP = 16;

    /** Of characters times instructions, which is the most that the linear matcher can need. */
    private static final long LINEAR_MATCHING = 20_000_000;

    /** Spares each test of a text a parameter. */
    private static final ScopedValue<Budget> CURRENT = ScopedValue.newInstance();

    private long characters = STEPS * CHARACTERS_PER_STEP;
    private long linearMatching = LINEAR_MATCHING;

    private Budget() {}

    /** Ends a check. */
    static final class ExhaustedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        ExhaustedException() {
            super(null, null, false, false);
        }
    }

    /** Runs a check with a new budget, which is {@link #current} meanwhile. */
    static <T> T within(Supplier<T> check) {
        return ScopedValue.where(CURRENT, new Budget()).call(check::get);
    }

    static Budget current() {
        return CURRENT.get();
    }

    long remainingSteps() {
        return characters / CHARACTERS_PER_STEP;
    }

    void spend(long steps) {
        read(steps * CHARACTERS_PER_STEP);
    }

    void read(long count) {
        characters -= count;
        if (characters < 0) {
            throw new ExhaustedException();
        }
    }

    boolean affordsLinearMatch(long cost) {
        boolean affords = cost <= linearMatching;
        linearMatching -= affords ? cost : 0;
        return affords;
    }
}
