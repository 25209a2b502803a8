package io.tailrace.proof.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.Verdict;
import io.tailrace.proof.history.Findings;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.router.RouterResult.Evidence;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that the router's crash test passes only without violations and coverage gaps. */
class RouterVerdictTest {

    private static final Latency FLAT = new Latency(20, 30, true);

    private final Set<Strikes.Point> hit = EnumSet.allOf(Strikes.Point.class);
    private final Map<String, Integer> burned = new HashMap<>();
    private Findings rows = new Findings(9, 9, 1, 1, 0, 0, 0, List.of());
    private Findings copies = new Findings(9, 9, 0, 0, 0, 0, 0, List.of());
    private Latency latency = FLAT;
    private Evidence evidence = new Evidence(1, 1, 1, 1, List.of());

    @Test
    void resultHasReleasedKeys() {
        assertThat(verdict().json()).hasToString("""
                {seed=1, kills=5, killsByPoint={openTransaction=1, pastDelay=1, midDelay=1, starting=1, random=1}, \
                rowsCommitted=9, rowsRead=9, missing=0, duplicated=0, orderViolations=0, deadLettered=1, replayed=1, \
                late=1, commandsOverLanes=1, waitedForDestination=1, inTwoTopics=1, attemptsBurnedByOutage=0, \
                otherKeysP99Ms={before=20.0, during=30.0}}""");
    }

    @Test
    void cleanRunWithFullCoveragePasses() {
        assertThat(verdict().isProved()).isTrue();
        assertThat(verdict().findings()).isEmpty();
    }

    @Test
    void failsOnViolationInRowsOrCopies() {
        for (Findings wrong : List.of(
                new Findings(9, 9, 1, 1, 1, 0, 0, List.of("wrong")),
                new Findings(9, 9, 1, 1, 0, 1, 0, List.of("wrong")),
                new Findings(9, 9, 1, 1, 0, 0, 1, List.of("wrong")))) {
            Findings clean = rows;
            rows = wrong;
            assertNotProved("wrong");
            rows = clean;
            clean = copies;
            copies = wrong;
            assertNotProved("wrong");
            copies = clean;
        }
    }

    @Test
    void failsOnUnexpectedAttempts() {
        burned.put("a", 2);
        assertNotProved("2 unexpected attempts used by row a");
    }

    @Test
    void failsWithoutDeadLettersOrReplays() {
        rows = new Findings(9, 9, 0, 1, 0, 0, 0, List.of());
        assertNotProved("No row became a dead letter");
        rows = new Findings(9, 9, 1, 0, 0, 0, 0, List.of());
        assertNotProved("No dead letter was replayed");
    }

    @Test
    void failsIfKillPointWasMissed() {
        hit.remove(Strikes.Point.MID_DELAY);
        assertNotProved("No router was killed at midDelay");
    }

    @Test
    void failsIfHotKeyWasNotBlockedOrDelayedOtherKeys() {
        latency = new Latency(20, 30, false);
        assertNotProved("was not blocked");
        latency = new Latency(20, 1_021, true);
        assertNotProved("The blocked key delayed other keys");
    }

    @Test
    void failsOnCoverageGap() {
        evidence = new Evidence(0, 1, 1, 1, List.of());
        assertNotProved("No row was delivered late");
        evidence = new Evidence(1, 0, 1, 1, List.of());
        assertNotProved("No command succeeded on a retry");
        evidence = new Evidence(1, 1, 0, 1, List.of());
        assertNotProved("No row waited for the destination");
        evidence = new Evidence(1, 1, 1, 0, List.of());
        assertNotProved("No row went to two topics");
        evidence = new Evidence(1, 1, 1, 1, List.of("fenced"));
        assertNotProved("fenced");
    }

    @Test
    void latencyLimitIsRelativeOrAbsolute() {
        assertThat(new Latency(20, 1_020, true).isFlat()).isTrue();
        assertThat(new Latency(20, 1_021, true).isFlat()).isFalse();
        assertThat(new Latency(400, 2_000, true).isFlat()).as("a slow machine").isTrue();
        assertThat(new Latency(400, 2_001, true).isFlat()).isFalse();
    }

    private void assertNotProved(String because) {
        assertThat(verdict().isProved()).as(because).isFalse();
        assertThat(verdict().findings()).hasSize(1).allMatch(finding -> finding.contains(because));
    }

    private Verdict verdict() {
        EnumCounts<Strikes.Point> kills = new EnumCounts<>(Strikes.Point.class);
        hit.forEach(kills::add);
        return new RouterResult(rows, copies, burned, latency, evidence).verdict(1, kills);
    }
}
