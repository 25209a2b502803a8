package io.tailrace.executor.run;

import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.RowDecision.ClaimAgain;
import io.tailrace.executor.claim.RowDecision.Complete;
import io.tailrace.executor.claim.RowDecision.Forward;
import io.tailrace.executor.claim.RowDecision.MarkDead;
import io.tailrace.executor.claim.RowDecision.Pause;
import io.tailrace.executor.claim.RowDecision.Readmit;
import io.tailrace.executor.claim.RowDecision.Report;
import io.tailrace.executor.claim.RowDecision.RunHandler;
import io.tailrace.executor.claim.RowDecision.Wait;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.RunInterceptor;
import io.tailrace.executor.handler.RunOutcome;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.queue.DueRecord;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/** Calls the application's {@link RunInterceptor}s around one attempt, and ensures that the attempt ends once. Immutable. */
final class RunChain {
    /** What an attempt returns if its row did not run. */
    static final RowDecision SKIPPED = new Report();

    private static final Logger LOG = LoggerFactory.getLogger(RunChain.class);

    private final Channel channel;
    private final List<RunInterceptor> interceptors;

    /** Runs a handler and ends its transaction. */
    @FunctionalInterface
    interface Attempt {
        /**
         * Returns what becomes of the row.
         *
         * @param refusal the failure of an interceptor, which takes the place of the handler's call; usually null
         */
        RowDecision run(@Nullable HandlerOutcome refusal);
    }

    RunChain(Channel channel) {
        this.channel = channel;
        this.interceptors = channel.handlers().handlers().runInterceptors();
    }

    boolean isEmpty() {
        return interceptors.isEmpty();
    }

    /** Describes the run of a locked row. */
    RunDetails describe(Claim claim, CommandHandler handler) {
        return isEmpty() ? RunDetails.UNOBSERVED : RunDetails.of(channel, claim, handler);
    }

    /** Describes a run before its row is locked. Empty if the record does not tell enough, or has no handler. */
    Optional<RunDetails> predict(DueRecord record) {
        return isEmpty()
                ? channel.handlers().find(record.name(), record::row).map(_ -> RunDetails.UNOBSERVED)
                : RunDetails.expectedFrom(channel, record);
    }

    RowDecision around(RunDetails run, Attempt attempt) {
        if (isEmpty()) {
            return attempt.run(null);
        }
        Call call = new Call(run, attempt);
        Map<String, String> callerMdc = MDC.getCopyOfContextMap();
        try {
            MDC.clear();
            call.enter(0);
        } finally {
            HandlerInvoker.restoreMdc(callerMdc);
        }
        if (call.bug != null) {
            throw new IllegalStateException("the executor failed during a run: " + run, call.bug);
        }
        return call.decision;
    }

    private static RunOutcome outcomeOf(RowDecision decision) {
        return switch (decision) {
            case Complete _ -> RunOutcome.COMPLETED;
            case Report _ -> RunOutcome.SKIPPED;
            case MarkDead _ -> withError(RunOutcome.Status.DEAD, decision);
            case Wait wait when wait.attemptsUsed() > 0 -> withError(RunOutcome.Status.FAILED, decision);
            case RunHandler _, Forward _, Wait _, Pause _, Readmit _, ClaimAgain _ ->
                withError(RunOutcome.Status.POSTPONED, decision);
        };
    }

    private static RunOutcome withError(RunOutcome.Status status, RowDecision decision) {
        return new RunOutcome(
                status,
                Optional.ofNullable(decision.errorDetails()).map(error -> error.errorClass() + ": " + error.message()));
    }

    /** One pass through the chain, on one thread. */
    private final class Call {
        private final RunDetails run;
        private final Attempt attempt;
        private final Thread thread = Thread.currentThread();

        private int entered = -1;
        private boolean ended;
        private RowDecision decision = SKIPPED;

        /** Kept from the interceptors, which might swallow it. */
        private @Nullable Throwable bug;

        Call(RunDetails run, Attempt attempt) {
            this.run = run;
            this.attempt = attempt;
        }

        RunOutcome enter(int index) {
            if (!Thread.currentThread().equals(thread) || ended || index <= entered) {
                throw new IllegalStateException("a RunInterceptor must call next.proceed() once, on its own thread");
            }
            entered = index;
            if (index == interceptors.size()) {
                end(null);
            } else {
                intercept(interceptors.get(index), index);
            }
            return outcomeOf(decision);
        }

        private void intercept(RunInterceptor interceptor, int index) {
            String name = interceptor.getClass().getName();
            try {
                interceptor.around(run, () -> enter(index + 1));
                if (!ended) {
                    throw new IllegalStateException(
                            name + " returned without calling next.proceed(); call it, or throw");
                }
            } catch (Throwable e) {
                if (ended) {
                    // The exception's message may contain secrets.
                    LOG.warn(
                            "{} threw {} after the run had ended; the run's outcome stands: {}",
                            name,
                            e.getClass().getName(),
                            run);
                } else {
                    end(HandlerOutcome.refused(e));
                }
            }
        }

        private void end(@Nullable HandlerOutcome refusal) {
            ended = true;
            try {
                decision = attempt.run(refusal);
            } catch (RuntimeException | Error e) {
                bug = e;
                decision = new ClaimAgain(BackoffReason.LOST);
            }
        }
    }
}
