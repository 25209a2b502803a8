package io.tailrace.proof.router;

import io.tailrace.proof.ProofResult;
import io.tailrace.proof.delivery.DeliveryFindings;
import io.tailrace.proof.load.EnumCounts;
import java.util.List;
import java.util.Map;

/**
 * The findings of the router's crash test, before they are formatted for output.
 *
 * @param rows events at their destinations, and commands by their effects
 * @param copies records on the audit feed, the legacy topic and the command topic
 * @param unexpectedAttempts unexpected attempts by row id
 */
record RouterFindings(
        DeliveryFindings rows,
        DeliveryFindings copies,
        Map<String, Integer> unexpectedAttempts,
        OtherKeysLatency latency,
        Coverage coverage) {

    /**
     * Situations that must have occurred for the run to prove anything.
     *
     * @param late replayed rows delivered after newer rows of their key
     * @param retriedCommands commands that succeeded on a retry
     * @param waitedForDestination rows that waited for the deleted destination
     * @param inTwoTopics records on the legacy topic
     * @param unfinished replays that did not complete
     */
    record Coverage(
            long late, long retriedCommands, long waitedForDestination, long inTwoTopics, List<String> unfinished) {

        void addTo(ProofResult verdict) {
            unfinished.forEach(verdict::addGap);
            verdict.expectNonZero("late", late, "No row was delivered late, so the order of replays is untested.");
            verdict.expectNonZero(
                    "commandsOverLanes",
                    retriedCommands,
                    "No command succeeded on a retry, so the order of retries is untested.");
            verdict.expectNonZero(
                    "waitedForDestination",
                    waitedForDestination,
                    "No row waited for the destination while it was deleted, so outages are untested.");
            verdict.expectNonZero(
                    "inTwoTopics", inTwoTopics, "No row went to two topics, so version transitions are untested.");
        }
    }

    ProofResult toResult(long seed, EnumCounts<RouterFaults.Point> kills) {
        ProofResult verdict = new ProofResult(seed, kills);
        verdict.expectEveryPoint("No router was killed");
        verdict.put("rowsCommitted", rows.committed());
        verdict.put("rowsRead", rows.delivered());
        verdict.addViolations(rows.plus(copies));
        verdict.expectNonZero(
                "deadLettered", rows.deadLettered(), "No row became a dead letter, so dead letters are untested.");
        verdict.expectNonZero("replayed", rows.replayed(), "No dead letter was replayed, so replays are untested.");
        coverage.addTo(verdict);
        verdict.addUnexpectedAttempts(unexpectedAttempts);
        latency.addTo(verdict);
        return verdict;
    }
}
