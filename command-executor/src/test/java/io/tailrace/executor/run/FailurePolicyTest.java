package io.tailrace.executor.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderRules;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.RetryTime;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.handler.CommandRejected;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.run.HandlerWatchdog.AbortReason;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FailurePolicyTest {

    private static final Instant NOW = Instant.parse("2026-03-29T01:59:59Z");

    @SuppressWarnings("StaticAssignmentOfThrowable") // Only passed as a value.
    private static final SQLException CONNECTION_CLOSED = new SQLException("closed", "08003");

    @Test
    void failureBacksOffUntilAttemptsAreExhausted() {
        assertThat(decide(Result.failure("no"), null, policy(0, 0)))
                .isInstanceOfSatisfying(RowDecision.Wait.class, wait -> {
                    assertThat(wait.attemptsUsed()).isEqualTo(1);
                    assertThat(wait.retryTime()).isEqualTo(RetryTime.after(Duration.ofSeconds(10)));
                    assertThat(wait.outcome()).isEqualTo(Outcome.FAILED);
                });
        assertThat(decide(Result.failure("no"), null, policy(3, 0)))
                .isInstanceOfSatisfying(
                        RowDecision.Wait.class,
                        wait -> assertThat(wait.retryTime()).isEqualTo(RetryTime.after(Duration.ofSeconds(80))));
        assertThat(decide(Result.failure("no"), null, policy(4, 0)))
                .isInstanceOfSatisfying(
                        RowDecision.MarkDead.class,
                        dead -> assertThat(dead.reason()).isEqualTo(Reason.RETRIES_EXHAUSTED));
    }

    @Test
    void headersTooLongForTheEngineAreMalformedAtTheClaimToo() {
        String padded = "{" + " ".repeat(8 * HeaderRules.MAX_BYTES) + "}";
        ClaimedRow.Progress progress = row(0, OptionalInt.empty()).progress();
        assertThat(FailurePolicy.ifMalformed(new ClaimedRow("ship", null, null, "", padded, Origin.NONE, progress, 0)))
                .contains(new RowDecision.MarkDead(
                        0, Reason.MALFORMED, ErrorDetails.of("Malformed", HeaderRules.TOO_LARGE)));
    }

    @Test
    void provisionalFailureNeverMarksRowDead() {
        assertThat(policy(0, 0).provisionalFailure().retryTime()).isEqualTo(RetryTime.after(Duration.ofSeconds(10)));
        RowDecision.Wait last = policy(4, 0).provisionalFailure();
        assertThat(last.attemptsUsed()).isEqualTo(1);
        assertThat(last.retryTime()).isEqualTo(RetryTime.after(Duration.ZERO));
    }

    @Test
    void rowMaxAttemptsOverridesPolicy() {
        FailurePolicy policy = new FailurePolicy(
                row(1, OptionalInt.of(2)),
                RetryPolicy.COMMANDS,
                Duration.ofSeconds(60),
                SecretMask.NONE,
                0,
                NOW,
                0.5,
                Duration.ZERO);
        assertThat(decide(Result.failure("no"), null, policy)).isInstanceOf(RowDecision.MarkDead.class);
    }

    @Test
    void masksSecretsInHandlerErrors() {
        SecretMask mask = SecretPaths.of(List.of("card"))
                .mask(Bytes.utf8("{\"card\":\"4711\"}"), "application/json", Headers.empty());
        FailurePolicy policy = new FailurePolicy(
                row(0, OptionalInt.of(5)),
                RetryPolicy.COMMANDS,
                Duration.ofSeconds(60),
                mask,
                0,
                NOW,
                0.5,
                Duration.ZERO);
        SQLException duplicate = new SQLException("Key (card)=(4711) already exists", "23505");

        assertThat(List.of(
                        decide(Result.failure("no card 4711"), null, policy),
                        decide(Result.rejected("no card 4711"), null, policy),
                        decide(Result.unavailable("bank of 4711", Duration.ofSeconds(1)), null, policy),
                        decide(null, new IllegalStateException("4711", duplicate), policy),
                        decide(null, new PayloadUnreadable("4711"), policy),
                        policy.afterCommitFailure(duplicate)))
                .allSatisfy(decision ->
                        assertThat(decision.toString()).doesNotContain("4711").contains(SecretMask.REDACTED));
    }

    @Test
    void masksASecretHeaderAmongHeadersAboveTheLimit() {
        String headers = "{\"added\": \"" + "x".repeat(HeaderRules.MAX_BYTES) + "\", \"token\": \"s3cret\"}";
        ClaimedRow.Progress progress = row(0, OptionalInt.empty()).progress();
        ClaimedRow event = new ClaimedRow("sales.paid", null, null, "", headers, Origin.NONE, progress, 0);

        assertThat(Channel.mask(event, SecretPaths.of(List.of("headers.token"))).apply("refused s3cret"))
                .isEqualTo("refused " + SecretMask.REDACTED);
    }

    @Test
    void permanentFailureIsNotRetried() {
        assertThat(decide(Result.rejected("no"), null, policy(0, 0)))
                .isInstanceOfSatisfying(
                        RowDecision.MarkDead.class,
                        dead -> assertThat(dead.reason()).isEqualTo(Reason.REJECTED));
        assertThat(decide(null, new CommandRejected("no"), policy(0, 0)))
                .isInstanceOfSatisfying(
                        RowDecision.MarkDead.class,
                        dead -> assertThat(dead.reason()).isEqualTo(Reason.REJECTED));
        assertThat(decide(null, new PayloadUnreadable("no"), policy(0, 0)))
                .isInstanceOfSatisfying(
                        RowDecision.MarkDead.class,
                        dead -> assertThat(dead.reason()).isEqualTo(Reason.PAYLOAD_UNREADABLE));
    }

    @Test
    void missingHandlerPausesOnlyValidNamesWithWaitPolicy() {
        assertThat(policyFor(named("send-invoice")).handlerMissing(true, "nobody"))
                .isInstanceOfSatisfying(
                        RowDecision.Pause.class,
                        pause -> assertThat(pause.name()).isEqualTo("send-invoice"));
        assertThat(policyFor(named("send-invoice")).handlerMissing(false, "nobody"))
                .isInstanceOfSatisfying(
                        RowDecision.MarkDead.class,
                        dead -> assertThat(dead.reason()).isEqualTo(Reason.HANDLER_MISSING));
        assertThat(policyFor(named("no name")).handlerMissing(true, "nobody"))
                .isInstanceOfSatisfying(
                        RowDecision.MarkDead.class,
                        dead -> assertThat(dead.reason()).isEqualTo(Reason.NAME_INVALID));
    }

    @Test
    void resourceErrorMayBeOutageAtMostThreeTimes() {
        SQLException full = new SQLException("no space left on device", "53100");
        RuntimeException locks = new RuntimeException(new SQLException("out of shared memory", "53200"));
        assertThat(policy(0, 2).mayBeOutage(full)).isTrue();
        assertThat(policy(0, 0).mayBeOutage(locks)).isTrue();
        assertThat(policy(0, 3).mayBeOutage(full)).isFalse();
        assertThat(policy(0, 0).mayBeOutage(new SQLException("temp_file_limit", "53400")))
                .isFalse();
        assertThat(policy(0, 0).mayBeOutage(null)).isFalse();
        // If the database check finds no outage, only a full disk still uses no attempt.
        assertThat(decide(null, locks, policy(0, 0)))
                .isInstanceOfSatisfying(
                        RowDecision.Wait.class,
                        wait -> assertThat(wait.attemptsUsed()).isEqualTo(1));
        assertThat(policy(0, 0).afterCommitFailure(full))
                .isInstanceOfSatisfying(
                        RowDecision.Wait.class,
                        wait -> assertThat(wait.attemptsUsed()).isZero());
    }

    @Test
    void retriesConflictThreeTimes() {
        RuntimeException deadlock = new RuntimeException(new SQLException("deadlock", "40P01"));
        for (int before = 0; before < 3; before++) {
            assertThat(decide(null, deadlock, policy(0, before)))
                    .isEqualTo(new RowDecision.ClaimAgain(BackoffReason.CONFLICT));
        }
        assertThat(decide(null, deadlock, policy(0, 3))).isInstanceOf(RowDecision.Wait.class);
        assertThat(policy(0, 2).afterCommitFailure(new SQLException("late", "40001")))
                .isEqualTo(new RowDecision.ClaimAgain(BackoffReason.CONFLICT));
        assertThat(policy(0, 3).afterCommitFailure(new SQLException("late", "40001")))
                .isInstanceOf(RowDecision.Wait.class);
    }

    @Test
    void onlyLossOfClaimConnectionUsesNoAttempt() {
        SQLException elsewhere = new SQLException("another database is down", "08006");
        assertThat(decide(null, elsewhere, policy(0, 0))).isInstanceOf(RowDecision.Wait.class);
        HandlerOutcome outcome = new HandlerOutcome(null, elsewhere, AbortReason.NONE, false, false, List.of());
        assertThat(policy(0, 0).afterRun(outcome, CONNECTION_CLOSED))
                .isEqualTo(new RowDecision.ClaimAgain(BackoffReason.LOST));
        HandlerOutcome swallowed =
                new HandlerOutcome(Result.failure("could not"), null, AbortReason.NONE, false, false, List.of());
        assertThat(policy(0, 0).afterRun(swallowed, CONNECTION_CLOSED))
                .isEqualTo(new RowDecision.ClaimAgain(BackoffReason.LOST));
        assertThat(policy(0, 0).afterCommitFailure(CONNECTION_CLOSED))
                .isEqualTo(new RowDecision.ClaimAgain(BackoffReason.LOST));
    }

    @Test
    void timeoutUsesAttemptEvenIfConnectionIsLost() {
        HandlerOutcome idle = new HandlerOutcome(
                null, new SQLException("idle in transaction", "25P03"), AbortReason.NONE, false, false, List.of());
        assertThat(policy(0, 0).afterRun(idle, CONNECTION_CLOSED)).isInstanceOf(RowDecision.Wait.class);
        HandlerOutcome interrupted =
                new HandlerOutcome(null, new InterruptedException(), AbortReason.TIMEOUT, false, false, List.of());
        assertThat(policy(0, 0).afterRun(interrupted, null)).isInstanceOfSatisfying(RowDecision.Wait.class, wait -> {
            assertThat(wait.attemptsUsed()).isEqualTo(1);
            assertThat(wait.errorDetails())
                    .satisfies(errorDetails ->
                            assertThat(errorDetails.errorClass()).isEqualTo("Timeout"));
        });
        assertThat(policy(0, 0).afterCommitFailure(new SQLException("", "25P04")))
                .isInstanceOf(RowDecision.Wait.class);
    }

    @Test
    void shutdownUsesNoAttempt() {
        HandlerOutcome cancelled = new HandlerOutcome(
                null, new SQLException("cancelled", "57014"), AbortReason.STOP, false, false, List.of());
        assertThat(policy(4, 0).afterRun(cancelled, null)).isEqualTo(new RowDecision.ClaimAgain(BackoffReason.LOST));
    }

    @Test
    void commitErrorUsesAttempt() {
        assertThat(policy(0, 0).afterCommitFailure(new SQLException("deferred constraint", "23503")))
                .isInstanceOfSatisfying(
                        RowDecision.Wait.class,
                        wait -> assertThat(wait.attemptsUsed()).isEqualTo(1));
    }

    @Test
    void snoozeAndUnavailableUseNoAttempt() {
        assertThat(decide(Result.snooze(NOW.plusSeconds(5)), null, policy(4, 0)))
                .isEqualTo(new RowDecision.Wait(
                        0, RetryTime.at(NOW.plusSeconds(5).toEpochMilli()), null, Outcome.SNOOZED));
        assertThat(decide(Result.snooze(Instant.MIN), null, policy(4, 0)))
                .isEqualTo(new RowDecision.Wait(0, RetryTime.at(NOW.toEpochMilli()), null, Outcome.SNOOZED));
        assertThat(decide(Result.unavailable("mail", Duration.ofMinutes(1)), null, policy(4, 0)))
                .isInstanceOfSatisfying(
                        RowDecision.Wait.class,
                        wait -> assertThat(wait.attemptsUsed()).isZero());
    }

    @Test
    void distantSnoozeIsCutToTheLongest() {
        RetryTime longest = RetryTime.at(NOW.plus(Result.LONGEST_SNOOZE).toEpochMilli());

        assertThat(decide(Result.snooze(Instant.MAX), null, policy(4, 0)))
                .isEqualTo(new RowDecision.Wait(0, longest, null, Outcome.SNOOZED));
    }

    @Test
    void waitForOutageIsCutToItsRange() {
        assertThat(Result.unavailable("mail", Duration.ofDays(30)))
                .isEqualTo(new Result.Unavailable("mail", Result.LONGEST_SNOOZE));
        assertThat(Result.unavailable("mail", Duration.ofSeconds(-1)))
                .isEqualTo(new Result.Unavailable("mail", Duration.ZERO));
    }

    private static RowDecision decide(@Nullable Result result, @Nullable Throwable thrown, FailurePolicy policy) {
        return policy.afterRun(new HandlerOutcome(result, thrown, AbortReason.NONE, false, false, List.of()), null);
    }

    private static FailurePolicy policy(int attempts, int conflicts) {
        return new FailurePolicy(
                row(attempts, OptionalInt.empty()),
                RetryPolicy.COMMANDS,
                Duration.ofSeconds(60),
                SecretMask.NONE,
                conflicts,
                NOW,
                0.5,
                Duration.ZERO);
    }

    private static ClaimedRow named(String name) {
        return row(name, 0, OptionalInt.empty());
    }

    private static ClaimedRow row(int attempts, OptionalInt maxAttempts) {
        return row("ship", attempts, maxAttempts);
    }

    private static ClaimedRow row(String name, int attempts, OptionalInt maxAttempts) {
        return new ClaimedRow(
                name,
                "k",
                null,
                "application/json",
                null,
                Origin.NONE,
                new ClaimedRow.Progress("PENDING", 0, attempts, maxAttempts, null, null, null, null, null, null),
                0);
    }

    private static FailurePolicy policyFor(ClaimedRow row) {
        return new FailurePolicy(
                row, RetryPolicy.COMMANDS, Duration.ofSeconds(60), SecretMask.NONE, 0, NOW, 0.5, Duration.ZERO);
    }
}
