package io.tailrace.proof.router;

import io.tailrace.proof.Verdict;
import io.tailrace.proof.history.Findings;
import io.tailrace.proof.load.EnumCounts;
import java.util.List;
import java.util.Map;

/**
 * The findings of the router's crash test, before they are formatted for output.
 *
 * @param rows events at their destinations, and commands by their effects
 * @param copies records on the audit feed, the legacy topic and the command topic
 * @param burned unexpected attempts by row id
 */
record RouterResult(Findings rows, Findings copies, Map<String, Integer> burned, Latency latency, Evidence evidence) {

    /**
     * Situations that must have occurred for the run to prove anything.
     *
     * @param late replayed rows delivered after newer rows of their key
     * @param overLanes commands that succeeded on a retry
     * @param away rows that waited for the deleted destination
     * @param inTwoTopics records on the legacy topic
     * @param unfinished replays that did not complete
     */
    record Evidence(long late, long overLanes, long away, long inTwoTopics, List<String> unfinished) {

        void addTo(Verdict verdict) {
            unfinished.forEach(verdict::gap);
            verdict.expect("late", late, "No row was delivered late, so the order of replays is untested.");
            verdict.expect(
                    "commandsOverLanes",
                    overLanes,
                    "No command succeeded on a retry, so the order of retries is untested.");
            verdict.expect(
                    "waitedForDestination",
                    away,
                    "No row waited for the destination while it was deleted, so outages are untested.");
            verdict.expect(
                    "inTwoTopics", inTwoTopics, "No row went to two topics, so version transitions are untested.");
        }
    }

    Verdict verdict(long seed, EnumCounts<Strikes.Point> kills) {
        Verdict verdict = new Verdict(seed, kills);
        verdict.expectEveryPoint("No router was killed");
        verdict.put("rowsCommitted", rows.committed());
        verdict.put("rowsRead", rows.delivered());
        verdict.violations(rows.and(copies));
        verdict.expect(
                "deadLettered", rows.deadLettered(), "No row became a dead letter, so dead letters are untested.");
        verdict.expect("replayed", rows.replayed(), "No dead letter was replayed, so replays are untested.");
        evidence.addTo(verdict);
        verdict.attemptsBurned(burned);
        latency.addTo(verdict);
        return verdict;
    }
}
