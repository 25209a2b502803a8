package io.tailrace.executor.run;

import io.tailrace.contract.Health;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.RetryTime;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks handlers that fail for lack of a database privilege. Their rows wait without using an attempt, and the
 * executor reports that it is not ready. Thread-safe.
 */
final class MissingGrants {

    private static final Logger LOG = LoggerFactory.getLogger(MissingGrants.class);

    private static final String ERROR_CLASS = "MissingPrivilege";

    private static final Duration RETRY_AFTER = Duration.ofSeconds(10);

    /** A refusal that does not recur within this time is over: its row was cancelled, or has moved to another executor. */
    private static final Duration EXPIRY = Duration.ofMinutes(1);

    /** The last refusal of each name. */
    private final Map<String, Refusal> refusals = new ConcurrentHashMap<>();

    private record Refusal(UUID row, String detail, long atNanos) {}

    static RowDecision waitFor(SQLException refusal, SecretMask mask) {
        String message =
                mask.apply(String.valueOf(refusal.getMessage())) + "; GRANT that privilege to the handler's role";
        return new RowDecision.Wait(
                0, RetryTime.after(RETRY_AFTER), ErrorDetails.of(ERROR_CLASS, message), Outcome.UNAVAILABLE);
    }

    /** A row was stamped as waiting, for any reason. */
    void onWaiting(UUID row, String name, @Nullable ErrorDetails errorDetails) {
        if (errorDetails == null || !errorDetails.errorClass().equals(ERROR_CLASS)) {
            return;
        }
        expire();
        String detail = "the handler of " + SafeText.of(name) + " lacks a privilege: "
                + SafeText.singleLine(errorDetails.message());
        if (refusals.put(name, new Refusal(row, detail, System.nanoTime())) == null) {
            LOG.warn(
                    "Rows wait, without using an attempt, until a database privilege is granted; {}: rowId={}",
                    detail,
                    row);
        }
    }

    void onCompleted(UUID row, String name) {
        Refusal last = refusals.get(name);
        if (last != null && last.row().equals(row) && refusals.remove(name, last)) {
            LOG.info(
                    "A handler that lacked a database privilege has succeeded; its rows run again: name={}",
                    SafeText.of(name));
        }
    }

    /** Ready, or one of the refusals. */
    Health health() {
        expire();
        return refusals.values().stream()
                .findFirst()
                .map(refusal -> new Health(Health.State.WAITING, refusal.detail()))
                .orElseGet(Health::ready);
    }

    private void expire() {
        refusals.values().removeIf(refusal -> System.nanoTime() - refusal.atNanos() > EXPIRY.toNanos());
    }
}
