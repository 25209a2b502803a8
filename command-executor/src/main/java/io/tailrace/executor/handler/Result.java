package io.tailrace.executor.handler;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.function.Function;

/** The outcome that a handler returns for a command or event: success, failure, unavailable or snooze. */
public sealed interface Result {

    /** The maximum time by which a handler may postpone a row. */
    Duration LONGEST_SNOOZE = Duration.ofDays(7);

    /** Completes the row and commits the handler's writes with it. */
    static Result success() {
        return Success.INSTANCE;
    }

    /** Uses an attempt. The row is retried until it reaches its retry limit. */
    static Result failure(String reason) {
        return new Failure(reason, true);
    }

    /** Makes the row a dead letter without retries, with reason {@code rejected}. */
    static Result rejected(String reason) {
        return new Failure(reason, false);
    }

    /**
     * Reports that a dependency is down. The row is retried later and uses no attempt.
     *
     * @param retryAfter is cut to the range from 0 to {@link #LONGEST_SNOOZE}, because the dependency may have chosen it
     */
    static Result unavailable(String dependency, Duration retryAfter) {
        if (retryAfter.compareTo(LONGEST_SNOOZE) > 0) {
            return new Unavailable(dependency, LONGEST_SNOOZE);
        }
        return new Unavailable(dependency, retryAfter.isNegative() ? Duration.ZERO : retryAfter);
    }

    /** Postpones the row without using an attempt. */
    static Result snooze(Instant until) {
        return new Snooze(until);
    }

    /** Applies the function that matches this result's type. */
    default <T> T match(
            Function<Success, T> success,
            Function<Failure, T> failure,
            Function<Unavailable, T> unavailable,
            Function<Snooze, T> snooze) {
        return switch (this) {
            case Success result -> success.apply(result);
            case Failure result -> failure.apply(result);
            case Unavailable result -> unavailable.apply(result);
            case Snooze result -> snooze.apply(result);
        };
    }

    /** The handler succeeded. */
    record Success() implements Result {

        private static final Success INSTANCE = new Success();
    }

    /**
     * The handler failed.
     *
     * @param reason a message for operators; it is stored and must not contain secrets
     * @param retryable whether another attempt may succeed
     */
    record Failure(String reason, boolean retryable) implements Result {

        public Failure {
            Objects.requireNonNull(reason, "reason");
        }
    }

    /**
     * A dependency of the handler is down.
     *
     * @param dependency the dependency's name
     * @param retryAfter 0 to {@link #LONGEST_SNOOZE}
     */
    record Unavailable(String dependency, Duration retryAfter) implements Result {

        public Unavailable {
            Objects.requireNonNull(dependency, "dependency");
            if (retryAfter.isNegative() || retryAfter.compareTo(LONGEST_SNOOZE) > 0) {
                throw new IllegalArgumentException(
                        "retryAfter must be 0 to " + LONGEST_SNOOZE + ", is " + retryAfter + " for " + dependency);
            }
        }
    }

    /**
     * The handler postponed the row.
     *
     * @param until the next run time; a past time means now, and the row runs again after {@link #LONGEST_SNOOZE} at
     *     the latest
     */
    record Snooze(Instant until) implements Result {

        public Snooze {
            Objects.requireNonNull(until, "until");
        }
    }
}
