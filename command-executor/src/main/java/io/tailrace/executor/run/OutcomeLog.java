package io.tailrace.executor.run;

import io.tailrace.contract.Health;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimedRow;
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
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.queue.RowTask;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/** Reports the committed outcome of each row to the log, the metrics and the health check. Thread-safe. */
public final class OutcomeLog {

    private static final Logger LOG = LoggerFactory.getLogger(OutcomeLog.class);

    /** Outside {@code io.tailrace}, whose loggers show no payload at any level. A handler's message may quote one. */
    private static final Logger FAILURES = LoggerFactory.getLogger("tailrace.failures");

    /** A refusal that does not recur within this time is over: its row was cancelled, or has moved to another executor. */
    private static final Duration REFUSAL_EXPIRY = Duration.ofMinutes(1);

    private static final Set<Outcome> FAILED_OUTCOMES = Set.of(Outcome.FAILED, Outcome.UNAVAILABLE, Outcome.DEAD);

    /** The start of a webhook's failure, or of its receiver's outage. The answer's excerpt comes later. */
    private static final Pattern HTTP_STATUS = Pattern.compile("\\S+ (?:returned |\\()(HTTP [0-9]{3})\\b");

    private static final Pattern NO_ANSWER = Pattern.compile("the request to \\S+ was sent but got no valid response");

    private final ChannelHandlers handlers;
    private final ExecutorMetrics metrics;
    private final UnavailabilityTracker unavailableRows;

    /** For each name, the last run that lacked a database privilege. */
    private final Map<String, Refusal> refusals = new ConcurrentHashMap<>();

    private record Refusal(UUID row, String detail, long atNanos) {}

    public OutcomeLog(ChannelHandlers handlers, ExecutorMetrics metrics) {
        this.handlers = handlers;
        this.metrics = metrics;
        this.unavailableRows = new UnavailabilityTracker(metrics, System::nanoTime);
    }

    /** Ready unless a handler lacks a database privilege. */
    public Health health() {
        expireRefusals();
        return refusals.values().stream()
                .findFirst()
                .map(refusal -> new Health(Health.State.WAITING, refusal.detail()))
                .orElseGet(Health::ready);
    }

    void completed(Claim claim) {
        unavailableRows.clear(claim.id());
        Refusal last = refusals.get(claim.name());
        if (last != null && last.row().equals(claim.id()) && refusals.remove(claim.name(), last)) {
            LOG.info(
                    "A handler that lacked a database privilege has succeeded; its rows run again: name={}",
                    SafeText.of(claim.name()));
        }
        count(claim.name(), Outcome.COMPLETED);
    }

    void cancelled(Claim claim, RowDecision failure) {
        unavailableRows.clear(claim.id());
        ErrorDetails errorDetails = failure.errorDetails();
        if (errorDetails != null) {
            metrics.recordFailure(label(claim.name()), errorDetails.rootClass());
        }
        LOG.info(
                "Command failed after its cancellation was requested, and is cancelled: rowId={} name={};"
                        + " see last_error of its row",
                claim.id(),
                SafeText.of(claim.name()));
    }

    void rowGone(RowTask task, Claim claim) {
        count(task.record().name(), Outcome.ROW_GONE);
        LOG.error(
                "A due command is not in its table and becomes a dead letter; the inserting transaction is {}: {}",
                claim.detail(),
                task.record());
    }

    /** Its lines have the row in their MDC, as the handler's own have. */
    void stamped(ClaimedRow row, Stamp stamp, RowDecision decision, boolean stopsKey) {
        Map<String, String> earlier = MDC.getCopyOfContextMap();
        try {
            HandlerInvoker.putMdc(stamp.id(), row);
            report(row, stamp, decision, stopsKey);
        } finally {
            HandlerInvoker.restoreMdc(earlier);
        }
    }

    private void report(ClaimedRow row, Stamp stamp, RowDecision decision, boolean stopsKey) {
        ErrorDetails errorDetails = decision.errorDetails();
        if (errorDetails != null && errorDetails.errorClass().equals(FailurePolicy.MISSING_PRIVILEGE_CLASS)) {
            privilegeRefused(stamp.id(), row.name(), errorDetails.message());
        }
        if (errorDetails != null && FAILED_OUTCOMES.contains(decision.outcome())) {
            metrics.recordFailure(label(row.name()), causeForHistory(errorDetails));
        }
        Optional<String> limit = switch (decision) {
            case Pause(String name, var _) -> LimitConfig.limitOfHold(name);
            case RunHandler _, Complete _, Report _, Forward _, Wait _, MarkDead _, Readmit _, ClaimAgain _ ->
                Optional.empty();
        };
        limit.ifPresentOrElse(metrics::recordParked, () -> count(row.name(), decision.outcome()));
        if (decision.outcome() == Outcome.UNAVAILABLE && errorDetails != null) {
            unavailableRows.record(
                    stamp.id(), row.name(), Duration.ofMillis(stamp.waitMillis()), errorDetails.message());
        } else {
            unavailableRows.clear(stamp.id());
        }
        String subject = handlers.isCommands() ? "Command" : "Event of " + handlers.channel();
        switch (decision) {
            case MarkDead dead -> {
                metrics.recordAttempts(label(row.name()), dead.attemptsUsed());
                LOG.error(
                        "{} is dead{}: {} reason={} attempts={} error={}",
                        subject,
                        stopsKey ? ", and blocks its ordering key until an operator acts" : "",
                        describe(row, stamp),
                        dead.reason(),
                        stamp.attempts(),
                        causeForLog(dead.errorDetails()),
                        HandlerFailure.of(dead.errorDetails()));
            }
            case Wait wait -> {
                metrics.recordAttempts(label(row.name()), wait.attemptsUsed());
                if (wait.attemptsUsed() > 0 && errorDetails != null) {
                    LOG.info(
                            "{} failed and will be retried: {} attempt={} waitMs={} error={}; see last_error of its row",
                            subject,
                            describe(row, stamp),
                            stamp.attempts(),
                            stamp.waitMillis(),
                            causeForLog(errorDetails));
                }
            }
            case RunHandler _, Complete _, Report _, Forward _, Pause _, Readmit _, ClaimAgain _ -> {}
        }
        if (errorDetails != null && FAILURES.isDebugEnabled() && FAILED_OUTCOMES.contains(decision.outcome())) {
            // Indented, so that no line of a message looks like a log entry.
            FAILURES.debug(
                    "The error of rowId={}: {}",
                    stamp.id(),
                    RowDecision.formatLastError(errorDetails)
                            .lines()
                            .map(SafeText::singleLine)
                            .collect(Collectors.joining("\n    ")));
        }
    }

    /** The history stores no messages. All failures of webhooks share their classes, so the status stands in. */
    static String causeForHistory(ErrorDetails error) {
        boolean hasNoAnswer = error.errorClass().equals(FailurePolicy.RETURNED_FAILURE_CLASS)
                && NO_ANSWER.matcher(error.message()).lookingAt();
        return httpStatus(error).orElse(hasNoAnswer ? "NoAnswer" : error.rootClass());
    }

    private static String causeForLog(ErrorDetails error) {
        return SafeText.of(error.errorClass())
                + httpStatus(error).map(" (%s)"::formatted).orElse("");
    }

    private static Optional<String> httpStatus(ErrorDetails error) {
        Matcher status = HTTP_STATUS.matcher(error.message());
        boolean isException = error.errorClass().contains(".");
        return !isException && status.lookingAt() ? Optional.of(status.group(1)) : Optional.empty();
    }

    void count(String name, Outcome outcome) {
        metrics.recordOutcome(label(name), outcome);
    }

    private void privilegeRefused(UUID row, String name, String message) {
        expireRefusals();
        String detail = "the handler of " + SafeText.of(name) + " lacks a privilege: " + SafeText.singleLine(message);
        if (refusals.put(name, new Refusal(row, detail, System.nanoTime())) == null) {
            LOG.warn(
                    "Rows wait, without using an attempt, until a database privilege is granted; {}: rowId={}",
                    detail,
                    row);
        }
    }

    private void expireRefusals() {
        refusals.values().removeIf(refusal -> System.nanoTime() - refusal.atNanos() > REFUSAL_EXPIRY.toNanos());
    }

    private String label(String name) {
        return handlers.hasHandler(name) ? name : ExecutorMetrics.NO_HANDLER;
    }

    private static String describe(ClaimedRow row, Stamp stamp) {
        return "rowId=" + stamp.id() + " key=" + SafeText.of(row.orderingKey()) + " name=" + SafeText.of(row.name());
    }
}
