package io.tailrace.executor.run;

import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.executor.claim.Until;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.metric.ExecutorMetrics.Outcome;
import io.tailrace.executor.metric.ExecutorMetrics.StepBack;
import io.tailrace.executor.settle.Answers;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The next action for a claimed row. */
sealed interface Decision {

    /** The error to record, if any. */
    default @Nullable ErrorTrail trail() {
        return null;
    }

    /** The label of a stamp in the metrics. */
    default Outcome outcome() {
        throw new IllegalStateException("nothing is stamped for " + this);
    }

    /** The error as the column {@code last_error} stores it. */
    default @Nullable String lastError() {
        ErrorTrail trail = trail();
        return trail == null ? null : Answers.lastError(trail);
    }

    /**
     * Run the handler.
     *
     * @param probe whether the run tests an open circuit breaker
     */
    record Run(CommandHandler handler, boolean probe) implements Decision {}

    /** Run nothing, and report the state that the claim found. */
    record Report() implements Decision {}

    /** Send the command to an executor that may have its handler. */
    record Forward(TopicPartition partition, String forwardedBy) implements Decision {}

    /**
     * Stamp the row as waiting.
     *
     * @param used 0 or 1
     * @param outcome the metric label
     */
    record Wait(int used, Until until, @Nullable ErrorTrail trail, Outcome outcome) implements Decision {}

    /** Stamp the row as waiting for its paused name. Uses no attempt. */
    record Hold(String name, @Nullable ErrorTrail trail) implements Decision {
        @Override
        public Outcome outcome() {
            return Outcome.HELD;
        }
    }

    /** Stamp the row as dead. */
    record Die(int used, Reason reason, ErrorTrail trail) implements Decision {
        @Override
        public Outcome outcome() {
            return Outcome.DEAD;
        }
    }

    /** Stamp nothing, and claim the row again after a backoff. Uses no attempt. */
    record Repeat(StepBack why) implements Decision {}
}
