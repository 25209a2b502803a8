package io.tailrace.proof.commands;

import static io.tailrace.proof.child.LimitedHandlers.EXTERNAL;
import static io.tailrace.proof.child.LimitedHandlers.QUICK;
import static io.tailrace.proof.child.LimitedHandlers.RATE;
import static io.tailrace.proof.child.LimitedHandlers.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.ProofResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LimitsCheckerTest {

    private final List<String> reports = new ArrayList<>();
    private final Map<String, Long> leases = new HashMap<>();

    @BeforeEach
    void reachEveryLimit() {
        run(SLOW, "a", 20_000, 20_010, 20_200);
        run(SLOW, "b", 20_000, 20_020, 20_300);
        run(SLOW + EXTERNAL, "c", 20_000, 20_030, 20_300);
        for (int i = 0; i < RATE; i++) {
            run(QUICK, "a", 20_000, 20_500, 20_501);
        }
    }

    @Test
    void acceptsRunsThatMayHaveStartedJustInTime() {
        run(SLOW, "a", 20_100, 20_200, 20_400);
        run(QUICK, "a", 21_900, 22_000, 22_001);
        reports.add("cut/1 short");

        assertThat(check().findings()).isEmpty();
    }

    @Test
    void findsOneRunTooManyForEachLimit() {
        run(SLOW, "d", 20_100, 20_110, 20_120);
        run(SLOW, "c", 20_210, 20_220, 20_400);
        run(QUICK + EXTERNAL, "b", 21_900, 21_999, 22_001);

        assertThat(check().isClean()).isFalse();
        assertThat(check().json())
                .containsEntry("tooManyRunning", 1L)
                .containsEntry("tooManyRunningPerTenant", 1L)
                .containsEntry("tooManyStartsInPeriod", 1L);
    }

    @Test
    void excusesRunThatOutlastedItsLease() {
        run(SLOW, "a", 10_000, 10_010, 20_100);

        assertThat(check().isProved()).isTrue();
        assertThat(check().json()).containsEntry("limitedRunsExcused", 1);
    }

    @Test
    void excusesRunOnlyASecondAfterItsSessionEnded() {
        run(SLOW, "a", 18_000, 18_010, 20_100);

        assertThat(check(new LimitsChecker.Cut(18_500_000, 18_600_000)).isProved())
                .isTrue();
        assertThat(check(new LimitsChecker.Cut(19_500_000, 19_600_000)).isClean())
                .isFalse();
    }

    @Test
    void needsEachLimitReachedAndBothKindsOfHandler() {
        reports.clear();

        assertThat(check().isClean()).isTrue();
        assertThat(check().findings()).hasSize(4);
    }

    private ProofResult check(LimitsChecker.Cut... cuts) {
        ProofResult verdict = new ProofResult(1);
        new LimitsChecker(reports, leases, List.of(cuts)).addChecks(verdict);
        return verdict;
    }

    private void run(String name, String tenant, long claimedMs, long enteredMs, long leftMs) {
        String id = reports.size() + "/1";
        boolean isExternal = name.endsWith(EXTERNAL);
        if (isExternal) {
            leases.put(id, claimedMs * 1000);
        }
        for (long seenMs : List.of(enteredMs, leftMs)) {
            reports.add("%s %s %s %s %s %s ."
                    .formatted(id, name, tenant, isExternal ? 0 : claimedMs * 1000, enteredMs * 1000, seenMs * 1000));
        }
    }
}
