package io.tailrace.proof.child;

/**
 * A command payload that scripts the behaviour of the crash test's handler.
 *
 * @param snooze how many runs snooze
 * @param unavailable how many runs report an unavailable dependency
 * @param fail how many attempts fail before {@code end} applies
 */
public record HandlerScript(int snooze, int unavailable, int fail, FinalOutcome end) {

    /** The final outcome of a command. */
    public enum FinalOutcome {
        /** Succeeds. */
        WELL,
        /** Is rejected until {@link ScriptedHandler#REPAIR_SQL} has run. */
        REJECTED,
        /** Fails every attempt until {@link ScriptedHandler#REPAIR_SQL} has run. */
        EXHAUSTED,
        /** Is always rejected. */
        NEVER
    }

    /** Succeeds on the first run. */
    public static final HandlerScript WELL = new HandlerScript(0, 0, 0, FinalOutcome.WELL);

    /** Succeeds after the given number of failed attempts. */
    public static HandlerScript failing(int times) {
        return new HandlerScript(0, 0, times, FinalOutcome.WELL);
    }

    public String toJson() {
        return "{\"snooze\": %d, \"unavailable\": %d, \"fail\": %d, \"end\": \"%s\"}"
                .formatted(snooze, unavailable, fail, end);
    }
}
