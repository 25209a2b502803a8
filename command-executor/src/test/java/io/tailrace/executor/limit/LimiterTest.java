package io.tailrace.executor.limit;

import static io.tailrace.executor.limit.TestLimits.perTenant;
import static io.tailrace.executor.limit.TestLimits.rate;
import static io.tailrace.executor.limit.TestLimits.running;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.limit.PermitTable.Answer;
import io.tailrace.executor.limit.PermitTable.Ask;
import io.tailrace.executor.queue.Flow;
import io.tailrace.executor.queue.Scope;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests one executor's decisions in simulated time. Unless a test says otherwise, it is granted all that it wants. */
class LimiterTest {

    private static final Scope A = scope("a", null);
    private static final Scope B = scope("b", null);
    private static final Scope BOTH = scope("both", null);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Set<Scope> suspended = new HashSet<>();
    private long millis;
    private Limiter limiter = limiterOf(running("one", 1, "*"));

    @Test
    void flowsTakeTurnsAndNoneOvertakes() {
        Permit first = obtain(A);
        assertWaits(B);
        assertWaits(BOTH);
        first.release();

        assertThat(suspended).containsExactly(BOTH);
        assertWaits(A);
        permit(B).release();
        assertWaits(A);
        permit(BOTH).release();
        start(permit(A));
    }

    @Test
    void offerToRevokedRowPassesOn() {
        Permit first = obtain(A);
        assertWaits(B);
        assertWaits(A);
        first.release();
        pass(300);

        start(permit(A));
    }

    @Test
    void tenantAtItsLimitClaimsNothingOfTheCommonOne() {
        limiter = limiterOf(running("all", 2, "*"), perTenant(running("each", 1, "*")));
        obtain(scope("a", "hangs"));
        assertWaits(scope("b", "hangs"));

        start(obtain(scope("a", "other")));
    }

    /** The two buckets are never free at the same moment. */
    @Test
    void rowUnderTwoBusyLimitsGetsItsTurn() {
        limiter = limiterOf(running("x", 1, "a", "both"), running("y", 1, "b", "both"));
        Map<Scope, Permit> runs = new HashMap<>(Map.of(A, obtain(A), B, obtain(B)));
        for (int step = 0; step < 100 && !runs.containsKey(BOTH); step++) {
            if (step % 5 == 0) {
                Optional.ofNullable(runs.remove(step % 10 == 0 ? A : B)).ifPresent(Permit::release);
            }
            for (Scope scope : List.of(A, B, BOTH)) {
                if (limiter.admit(scope, false) instanceof Permit permit) {
                    runs.put(scope, permit);
                }
            }
            pass(20);
        }

        assertThat(runs).containsOnlyKeys(BOTH);
    }

    @Test
    void longWaitForOneLimitDoesNotIdleAnother() {
        limiter = limiterOf(running("x", 1, "a", "both"), running("y", 1, "b", "both"));
        obtain(B);
        Permit brief = obtain(A);
        assertWaits(BOTH);
        pass(100);
        brief.release();
        pass(120);

        start(permit(A));
    }

    @Test
    void startDuringSyncUsesPartOfItsGrantAndIsReportedUntilAnswered() {
        limiter = limiterOf(rate("two", 2, HOUR, "*"));
        Permit permit = obtain(A);
        Limiter.Sync sync = limiter.nextSync();
        start(permit);
        permit.release();
        limiter.onAnswer(sync, new Answer(Map.of("two/rate", 1), Set.of()));

        assertWaits(A);
        assertThat(limiter.nextSync().asks()).extracting(Ask::starts).containsExactly(1);
        assertThat(sync(_ -> 0)).extracting(Ask::starts).containsExactly(1);
        assertThat(sync(_ -> 0)).extracting(Ask::starts).containsExactly(0);
    }

    @Test
    void gapBetweenSyncsVoidsPermitsAndReportsRunsAgain() {
        limiter = limiterOf(running("two", 2, "*"));
        Permit unstarted = obtain(A);
        pass(200);
        millis += 1000;

        assertWaits(B);
        assertThat(sync(Ask::want)).extracting(Ask::held).containsExactly(1);
        assertThat(unstarted.isValid()).isFalse();
        start(permit(B));
    }

    @Test
    void permitThatOthersNeedIsReportedUntilItsRunEnds() {
        Permit permit = obtain(A);
        pass(400);
        Limiter.Sync quiet = limiter.nextSync();
        assertThat(quiet.asks()).isEmpty();
        limiter.onAnswer(quiet, new Answer(Map.of(), Set.of("one/running")));
        sync(_ -> 0);
        assertWaits(B);

        assertThat(sync(_ -> 0)).extracting(Ask::held).containsExactly(1);
        permit.release();
        assertWaits(B);
        assertThat(sync(_ -> 0)).extracting(Ask::held).containsExactly(0);
    }

    @Test
    void parksOnlyForLastingLackOfStock() {
        assertWaits(A);
        millis += 500;
        assertThat(limiter.admit(A, true)).as("no answer yet").isInstanceOf(Admission.Wait.class);
        sync(Ask::want);
        permit(A);
        pass(200);
        assertThat(limiter.admit(B, true)).as("too brief").isInstanceOf(Admission.Wait.class);
        pass(300);

        assertWaits(B);
        assertThat(limiter.admit(B, true)).isInstanceOf(Admission.Park.class);
        assertThat(suspended).isEmpty();
    }

    @Test
    void limitThatDoesNotBindRefusesOnlyTheFirstRow() {
        limiter = limiterOf(running("wide", 100, "*"), rate("fast", 1000, Duration.ofSeconds(1), "*"));
        obtain(A).release();
        for (int row = 0; row < 200; row++) {
            pass(20);
            Permit permit = permit(A);
            start(permit);
            permit.release();
        }
    }

    @Test
    void manyTenantsAreAskedForInPartsAndForgotten() {
        limiter = limiterOf(perTenant(running("each", 1, "*")));
        List<Scope> tenants = IntStream.range(0, 500)
                .mapToObj(n -> scope("a", n + "\0" + "x".repeat(100)))
                .toList();
        tenants.forEach(this::assertWaits);
        millis++;

        assertThat(sync(Ask::want))
                .hasSize(SyncInterval.MAX_ASKS)
                .allSatisfy(ask -> assertThat(ask.bucket()).doesNotContain("\0").hasSizeLessThan(100));
        pass(40);
        tenants.forEach(tenant -> permit(tenant).release());
        pass(3000);
        assertThat(limiter.isIdle()).isTrue();
    }

    @Test
    void rowThatMissedItsOfferKeepsNoPermitButRunsAtItsNextTurn() {
        assertWaits(A);
        pass(4000);
        assertThat(limiter.isIdle()).isTrue();

        CompletableFuture<Admission> turn = startTurn(A);
        // Another busy executor has yet to return the permit.
        millis += 100;
        sync(_ -> 0);
        pass(40);
        assertThat(turn).succeedsWithin(TIMEOUT).isInstanceOf(Permit.class);
    }

    @Test
    void rowWithRareTurnsIsParkedIfThereIsStillNoStock() {
        assertWaits(A);
        for (; millis < 4000; millis += 20) {
            sync(_ -> 0);
        }
        assertThat(limiter.isIdle()).isTrue();

        CompletableFuture<Admission> turn = startTurn(A);
        sync(_ -> 0);
        assertThat(turn).succeedsWithin(TIMEOUT).isInstanceOf(Admission.Park.class);
    }

    @Test
    void newTenantIsAskedForBeforeThoseThatWait() {
        limiter = limiterOf(perTenant(running("each", 1, "*")));
        IntStream.range(0, SyncInterval.MAX_ASKS).forEach(n -> assertWaits(scope("a", "old" + n)));
        sync(_ -> 0);
        millis += 300;

        start(obtain(scope("a", "new")));
    }

    @Test
    void stopReturnsThePermitsOfAllTenants() {
        limiter = limiterOf(perTenant(running("each", 1, "*")));
        IntStream.range(0, 500).forEach(n -> assertWaits(scope("a", "tenant" + n)));
        pass(60);

        assertThat(limiter.lastAsks()).hasSize(500).allMatch(ask -> ask.held() == 0 && ask.want() == 0);
    }

    @Test
    void slowAnswersLengthenTheTerm() {
        assertWaits(A);
        answerAfter(1500);
        assertWaits(A);
        answerAfter(1500);
        Permit permit = permit(A);
        answerAfter(1500);

        start(permit);
    }

    @Test
    void shorterTermAppliesEvenIfItsAnswerIsLost() {
        answerAfter(1500);
        Permit permit = obtain(A);
        Limiter.Sync sync = limiter.nextSync();
        for (; sync.term().toSeconds() > 1 && millis < 60_000; sync = limiter.nextSync()) {
            limiter.onAnswer(sync, new Answer(Map.of("one/running", 1), Set.of()));
            millis += 100;
        }
        assertThat(permit.isValid()).isTrue();
        millis += 1000;

        assertThat(permit.isValid()).isFalse();
    }

    @Test
    void syncShrinksAfterFailureAndGrowsAgain() {
        limiter = limiterOf(perTenant(running("each", 1, "*")));
        IntStream.range(0, 500).forEach(n -> assertWaits(scope("a", "tenant" + n)));
        limiter.onFailure(limiter.nextSync());

        assertThat(sync(Ask::want)).hasSize(SyncInterval.MAX_ASKS / 2);
        assertThat(sync(Ask::want)).hasSize(SyncInterval.MAX_ASKS);
    }

    private void answerAfter(int time) {
        Limiter.Sync sync = limiter.nextSync();
        millis += time;
        limiter.onAnswer(sync, new Answer(Map.of("one/running", 1), Set.of()));
    }

    /** Returns when the worker has a decision, or waits for one. */
    private CompletableFuture<Admission> startTurn(Scope scope) {
        CompletableFuture<Admission> turn = CompletableFuture.supplyAsync(() -> limiter.admit(scope, true));
        await().atMost(TIMEOUT).until(() -> !limiter.isIdle());
        return turn;
    }

    private Permit obtain(Scope scope) {
        assertWaits(scope);
        sync(Ask::want);
        return permit(scope);
    }

    private static void start(Permit permit) {
        assertThat(permit.isValid()).isTrue();
        permit.start();
    }

    private Permit permit(Scope scope) {
        Admission admission = limiter.admit(scope, false);
        assertThat(admission).as("%s at %s ms", scope, millis).isInstanceOf(Permit.class);
        return (Permit) admission;
    }

    private void assertWaits(Scope scope) {
        assertThat(limiter.admit(scope, false)).isInstanceOf(Admission.Wait.class);
        assertThat(suspended).contains(scope);
    }

    private List<Ask> sync(Function<Ask, Integer> grant) {
        Limiter.Sync sync = limiter.nextSync();
        limiter.onAnswer(
                sync, new Answer(sync.asks().stream().collect(Collectors.toMap(Ask::bucket, grant)), Set.of()));
        return sync.asks();
    }

    private void pass(int time) {
        for (int passed = 0; passed < time; passed += 20) {
            millis += 20;
            sync(Ask::want);
        }
    }

    private static Scope scope(String name, @Nullable String tenant) {
        return new Scope(new Flow(name, tenant), false);
    }

    private Limiter limiterOf(LimitConfig... limits) {
        return new Limiter(
                new LimitRules(List.of(limits), Topics.COMMANDS),
                new Suspensions(),
                () -> TimeUnit.MILLISECONDS.toNanos(millis));
    }

    private final class Suspensions implements Limiter.Effects {

        @Override
        public void suspend(Scope scope) {
            suspended.add(scope);
        }

        @Override
        public void allowOne(Scope scope) {
            suspended.remove(scope);
        }

        @Override
        public void resume(Scope scope) {
            suspended.remove(scope);
        }

        @Override
        public void syncSoon() {}

        @Override
        public void onWait(LimitConfig limit) {}
    }
}
