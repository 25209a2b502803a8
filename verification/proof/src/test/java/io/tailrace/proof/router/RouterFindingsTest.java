package io.tailrace.proof.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.ProofResult;
import io.tailrace.proof.delivery.DeliveryFindings;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.router.RouterFindings.Coverage;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that the router's crash test passes only without violations and coverage gaps. */
class RouterFindingsTest {

    private static final OtherKeysLatency FLAT = new OtherKeysLatency(20, 30, true);

    private final Set<RouterFaults.Point> hit = EnumSet.allOf(RouterFaults.Point.class);
    private final Map<String, Integer> unexpectedAttempts = new HashMap<>();
    private DeliveryFindings rows = new DeliveryFindings(9, 9, 1, 1, 0, 0, 0, List.of());
    private DeliveryFindings copies = new DeliveryFindings(9, 9, 0, 0, 0, 0, 0, List.of());
    private OtherKeysLatency latency = FLAT;
    private Coverage coverage = new Coverage(1, 1, 1, 1, List.of());

    @Test
    void resultHasReleasedKeys() {
        assertThat(result().json()).hasToString("""
                {seed=1, kills=5, killsByPoint={openTransaction=1, pastDelay=1, midDelay=1, starting=1, random=1}, \
                rowsCommitted=9, rowsRead=9, missing=0, duplicated=0, orderViolations=0, deadLettered=1, replayed=1, \
                late=1, commandsOverLanes=1, waitedForDestination=1, inTwoTopics=1, attemptsBurnedByOutage=0, \
                otherKeysP99Ms={before=20.0, during=30.0}}""");
    }

    @Test
    void cleanRunWithFullCoveragePasses() {
        assertThat(result().isProved()).isTrue();
        assertThat(result().findings()).isEmpty();
    }

    @Test
    void failsOnViolationInRowsOrCopies() {
        for (DeliveryFindings wrong : List.of(
                new DeliveryFindings(9, 9, 1, 1, 1, 0, 0, List.of("wrong")),
                new DeliveryFindings(9, 9, 1, 1, 0, 1, 0, List.of("wrong")),
                new DeliveryFindings(9, 9, 1, 1, 0, 0, 1, List.of("wrong")))) {
            DeliveryFindings clean = rows;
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
        unexpectedAttempts.put("a", 2);
        assertNotProved("2 unexpected attempts used by row a");
    }

    @Test
    void failsWithoutDeadLettersOrReplays() {
        rows = new DeliveryFindings(9, 9, 0, 1, 0, 0, 0, List.of());
        assertNotProved("No row became a dead letter");
        rows = new DeliveryFindings(9, 9, 1, 0, 0, 0, 0, List.of());
        assertNotProved("No dead letter was replayed");
    }

    @Test
    void failsIfKillPointWasMissed() {
        hit.remove(RouterFaults.Point.MID_DELAY);
        assertNotProved("No router was killed at midDelay");
    }

    @Test
    void failsIfOtherKeysDidNotOvertakeHotKey() {
        latency = new OtherKeysLatency(20, 30, false);
        assertNotProved("The blocked key delayed other keys");
    }

    @Test
    void failsOnCoverageGap() {
        coverage = new Coverage(0, 1, 1, 1, List.of());
        assertNotProved("No row was delivered late");
        coverage = new Coverage(1, 0, 1, 1, List.of());
        assertNotProved("No command succeeded on a retry");
        coverage = new Coverage(1, 1, 0, 1, List.of());
        assertNotProved("No row waited for the destination");
        coverage = new Coverage(1, 1, 1, 0, List.of());
        assertNotProved("No row went to two topics");
        coverage = new Coverage(1, 1, 1, 1, List.of("fenced"));
        assertNotProved("fenced");
    }

    @Test
    void slowMachinePasses() {
        latency = new OtherKeysLatency(20, 30_000, true);
        assertThat(result().isProved()).isTrue();
    }

    private void assertNotProved(String reason) {
        assertThat(result().isProved()).as(reason).isFalse();
        assertThat(result().findings()).hasSize(1).allMatch(finding -> finding.contains(reason));
    }

    private ProofResult result() {
        EnumCounts<RouterFaults.Point> kills = new EnumCounts<>(RouterFaults.Point.class);
        hit.forEach(kills::add);
        return new RouterFindings(rows, copies, unexpectedAttempts, latency, coverage).toResult(1, kills);
    }
}
