package io.tailrace.proof.child;

/**
 * A command payload that scripts the behaviour of the crash test's handler.
 *
 * @param snooze how many runs snooze
 * @param unavailable how many runs report an unavailable dependency
 * @param fail how many attempts fail before {@code end} applies
 */
public record Job(int snooze, int unavailable, int fail, End end) {

    /** The final outcome of a command. */
    public enum End {
        /** Succeeds. */
        WELL,
        /** Is rejected until {@link Worker#MEND} has run. */
        REJECTED,
        /** Fails every attempt until {@link Worker#MEND} has run. */
        EXHAUSTED,
        /** Is always rejected. */
        NEVER
    }

    /** Succeeds on the first run. */
    public static final Job WELL = new Job(0, 0, 0, End.WELL);

    /** Succeeds after the given number of failed attempts. */
    public static Job failing(int times) {
        return new Job(0, 0, times, End.WELL);
    }

    public String json() {
        return "{\"snooze\": %d, \"unavailable\": %d, \"fail\": %d, \"end\": \"%s\"}"
                .formatted(snooze, unavailable, fail, end);
    }
}
