package io.tailrace.executor.claim;

import io.tailrace.contract.header.SetAside;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** What a worker does next with a command or event that it has locked, such as retry it later or give it up. */
public sealed interface RowDecision {

    /** The error to record, if any. */
    default @Nullable ErrorDetails errorDetails() {
        return null;
    }

    /** The label of a stamp in the metrics. */
    default Outcome outcome() {
        throw new IllegalStateException("bug in the executor: there is no outcome to store in the row for " + this);
    }

    /** Formats a failure for the {@code last_error} column. */
    static String formatLastError(ErrorDetails errorDetails) {
        String head = errorDetails.message().isEmpty()
                ? errorDetails.errorClass()
                : errorDetails.errorClass() + ": " + errorDetails.message();
        String text = errorDetails.stack().startsWith(errorDetails.errorClass())
                ? errorDetails.stack()
                : errorDetails.stack().isEmpty() ? head : head + "\n" + errorDetails.stack();
        return ErrorDetails.truncate(text, ErrorDetails.MAX_STACK_BYTES);
    }

    /**
     * Run the handler.
     *
     * @param probed the pause of the open circuit breaker whose probe this is, or null
     */
    record RunHandler(CommandHandler handler, @Nullable String probed) implements RowDecision {
        public boolean probe() {
            return probed != null;
        }
    }

    /** The handler has succeeded, and the row is completed with its writes. */
    record Complete() implements RowDecision {
        @Override
        public Outcome outcome() {
            return Outcome.COMPLETED;
        }
    }

    /** Run nothing, and report the state that the claim found. */
    record Report() implements RowDecision {}

    /** Send the row to an executor that may have its handler. */
    record Forward(TopicPartition partition, String forwardedBy) implements RowDecision {}

    /**
     * Stamp the row as waiting.
     *
     * @param attemptsUsed 0 or 1
     * @param errorDetails null keeps the previous {@code last_error}
     * @param outcome the metric label
     */
    record Wait(
            int attemptsUsed, RetryTime retryTime, @Nullable ErrorDetails errorDetails, Outcome outcome)
            implements RowDecision {}

    /** Stamp the row as waiting for its paused name, or for a limit. Uses no attempt. */
    record Pause(String name, @Nullable ErrorDetails errorDetails) implements RowDecision {
        @Override
        public Outcome outcome() {
            return Outcome.HELD;
        }
    }

    /** Stamp the row as dead. */
    record MarkDead(int attemptsUsed, Reason reason, ErrorDetails errorDetails) implements RowDecision {

        /** Gives an event up without using an attempt, and without stopping its key. */
        public static MarkDead setAside(String message) {
            return new MarkDead(0, Reason.HANDLER_MISSING, ErrorDetails.of(SetAside.ERROR_CLASS, message));
        }

        public boolean isSetAside() {
            return reason == Reason.HANDLER_MISSING && errorDetails.errorClass().equals(SetAside.ERROR_CLASS);
        }

        @Override
        public Outcome outcome() {
            return Outcome.DEAD;
        }
    }

    /** Stamp nothing, and ask the limits again in the next turn. */
    record Readmit() implements RowDecision {}

    /** Stamp nothing, and claim the row again after a backoff. Uses no attempt. */
    record ClaimAgain(BackoffReason reason) implements RowDecision {}
}
