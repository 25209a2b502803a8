package io.tailrace.executor.pause;

import static io.tailrace.executor.pause.FailureKind.ORDINARY;
import static io.tailrace.executor.pause.FailureKind.TIMEOUT;
import static io.tailrace.executor.pause.FailureKind.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.executor.pause.CircuitBreakers.Row;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the breakers' rules in simulated time. A set stands for the pause table. */
class CircuitBreakersTest {

    private long nanos;
    private final CircuitBreakers breakers = new CircuitBreakers(() -> nanos);
    private final Set<String> open = new HashSet<>();

    @Test
    void opensAfterTenFailuresInARowOfThreeMembers() {
        fail(50, ORDINARY, n -> row(null, n));
        fail(9, UNAVAILABLE, n -> row(null, n));
        assertSucceeds(row(null, 0));
        fail(50, UNAVAILABLE, n -> row(null, n % 2));
        assertThat(open).isEmpty();

        fail(1, UNAVAILABLE, _ -> row(null, 2));
        assertThat(open).containsExactly("ship");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 5_000})
    void outageGetsFewCallsAndOnePause(int tenants) {
        assertThat(fail(5_000, UNAVAILABLE, n -> row("t" + n % tenants, n))).isBetween(10, 110);
        pass(5);
        assertThat(fail(5_000, UNAVAILABLE, n -> row("t" + n % tenants, -n))).isEqualTo(5);
        assertThat(open).hasSize(1);
    }

    @Test
    void failingTenantsLeaveTrialsForOthersAndThenGetPausesOfTheirOwn() {
        fail(5_000, UNAVAILABLE, n -> row("t" + n % 20, n));
        assertSucceeds(row("south", 1));

        fail(5_000, UNAVAILABLE, n -> row("t" + n % 20, n));
        assertThat(open).hasSize(20).doesNotContain("ship");
    }

    @Test
    void learnsManyBadKeysInFewRoundsAndStillNoticesAnOutage() {
        for (int round = 0; round < 2; round++) {
            fail(5_000, UNAVAILABLE, n -> row(null, n));
            pass(1);
            assertSucceeds(row(null, -1));
        }
        assertThat(fail(5_000, UNAVAILABLE, n -> row(null, n))).isEqualTo(5_000);
        assertSucceeds(row(null, 77));
        fail(5_000, UNAVAILABLE, n -> row(null, n));
        assertThat(open).isEmpty();

        pass(60);
        fail(10, UNAVAILABLE, n -> row(null, n));
        assertThat(open).containsExactly("ship");
    }

    @Test
    void trialsThatRanTogetherDelayTheNextOnlyByASecond() {
        fail(110, UNAVAILABLE, n -> row(null, n));
        for (int worker = 0; worker < 50; worker++) {
            breakers.recordFailure(row(null, 110 + worker), UNAVAILABLE, List.of("ship"));
        }

        nanos += 1;
        pass(1);
        assertSucceeds(row(null, -1));
    }

    @Test
    void refusedRowIsProbedSoonUnlessThatUsesAttempts() {
        fail(110, UNAVAILABLE, n -> row(null, n));
        assertThat(breakers.needsProbe("ship")).isFalse();
        assertThat(admits(row(null, -1))).isFalse();
        assertThat(breakers.needsProbe("ship")).isTrue();

        breakers.recordFailedProbe(row(null, -1), ORDINARY, "ship");
        assertThat(breakers.needsProbe("ship")).isFalse();
    }

    @Test
    void closingByAnotherExecutorShowsThatKeysFailAlone() {
        fail(20, UNAVAILABLE, n -> row(null, n));
        open.clear();
        breakers.recordClosed("ship");

        fail(20, UNAVAILABLE, n -> row(null, n));
        assertThat(open).isEmpty();
    }

    @Test
    void outageThatReturnsOpensAsQuicklyAsBefore() {
        fail(100, UNAVAILABLE, n -> row(null, n));
        assertSucceeds(row(null, -1));
        for (int key = 90; key < 100; key++) {
            assertSucceeds(row(null, key));
        }

        fail(10, UNAVAILABLE, n -> row(null, n));
        assertThat(open).containsExactly("ship");
    }

    @Test
    void trialsThatUseAttemptsAreFew() {
        fail(10, UNAVAILABLE, n -> row(null, n));

        assertThat(fail(1_000, ORDINARY, n -> row(null, 10 + n))).isEqualTo(10);
    }

    @Test
    void afterTimeoutsOneTrialRunsAtATime() {
        fail(10, TIMEOUT, n -> row(null, n));
        Row trial = row(null, 10);
        assertThat(List.of(row(null, 0), trial, trial, row(null, 11)))
                .map(this::admits)
                .containsExactly(false, true, true, false);

        fail(1, TIMEOUT, _ -> trial);
        assertSucceeds(row(null, 12));

        fail(10, TIMEOUT, n -> row(null, n));
        assertThat(open).as("timeouts count despite that success").containsExactly("ship");
    }

    /** Returns how many of the rows ran. */
    private int fail(int count, FailureKind kind, IntFunction<Row> rows) {
        int runs = 0;
        for (int n = 0; n < count; n++) {
            Row row = rows.apply(n);
            if (admits(row)) {
                open.addAll(breakers.recordFailure(row, kind, openFor(row)));
                runs++;
            }
        }
        return runs;
    }

    private void assertSucceeds(Row row) {
        assertThat(admits(row)).as("%s may run", row).isTrue();
        breakers.recordSuccess(row);
        row.scopes().forEach(open::remove);
    }

    private boolean admits(Row row) {
        return breakers.admits(row, openFor(row));
    }

    private List<String> openFor(Row row) {
        return row.scopes().stream().filter(open::contains).toList();
    }

    private void pass(int seconds) {
        nanos += Duration.ofSeconds(seconds).toNanos();
        breakers.expire();
    }

    private static Row row(@Nullable String tenant, int key) {
        return new Row(new UUID(0, key), "ship", tenant, "k" + key, false);
    }
}
