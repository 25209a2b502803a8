package io.tailrace.benchmarks.contender;

import com.github.kagkarlsson.scheduler.task.FailureHandler;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;

/** Makes one row in a hundred fail at its first attempt, in the same way for all contenders. */
public final class FlakyRows {

    /** Only the rows whose key begins with this can fail. */
    public static final String KEY = "flaky-";

    /** With the usual ten seconds, a burst's time would be that of the wait. */
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /** The subscription whose handler shares transactions. */
    public static final String SUBSCRIPTION = "invoicing";

    /** Tailrace's settings for that delay. */
    public static final Map<String, String> SETTINGS = Map.of(
            "executor.retry-by-name." + CommandWork.SHARED_NAME + ".base", RETRY_DELAY.toMillis() + "ms",
            "subscriptions." + SUBSCRIPTION + ".retry.base", RETRY_DELAY.toMillis() + "ms");

    private FlakyRows() {}

    /** @param attempt counted from 1 */
    public static void failIfDue(String key, long number, int attempt) {
        if (attempt == 1 && key.startsWith(KEY) && new SplittableRandom(number).nextInt(100) == 0) {
            throw new IllegalStateException("the row fails once");
        }
    }

    /** Gives db-scheduler the same delay, and its other tasks the usual one. */
    public static <T> FailureHandler<T> retries(Duration usual) {
        return (failed, operations) -> {
            boolean isFlaky = failed.getExecution().taskInstance.getId().startsWith(KEY);
            operations.reschedule(failed, failed.getTimeDone().plus(isFlaky ? RETRY_DELAY : usual));
        };
    }
}
