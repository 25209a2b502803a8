package io.tailrace.engine.preflight;

import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.position.WalPosition.ResourceIds;
import io.tailrace.engine.preflight.PreflightCheck.GapKind;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.preflight.SourceState.Owner;
import io.tailrace.engine.preflight.SourceState.Slot;
import io.tailrace.postgres.format.Lsn;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of the engine's preflight check: the problems found and the position at which to resume. Used by a start,
 * {@code engine check} and a recovery.
 *
 * @param lastPosition the position in Kafka
 * @param resourceIds the current ids of the publication and the topics
 * @param sourceProblems problems of the database alone
 * @param positionProblems problems caused by a mismatched or missing position
 * @param resumePosition where to resume; present if WAL, slot and topics match, even if the publication skipped rows
 */
public record PreflightResult(
        SourceState facts,
        Optional<WalPosition> lastPosition,
        ResourceIds resourceIds,
        List<Problem> sourceProblems,
        List<Problem> positionProblems,
        Optional<WalPosition> resumePosition) {

    /** Empty if an engine can start. */
    public List<Problem> problems() {
        return Stream.concat(sourceProblems.stream(), positionProblems.stream()).toList();
    }

    public List<String> refusals() {
        return problems().stream().map(Problem::text).toList();
    }

    /** The message of the first problem that leaves this kind of gap. */
    public Optional<String> gap(GapKind kind) {
        return problems().stream()
                .filter(problem -> problem.gap() == kind)
                .map(Problem::text)
                .findFirst();
    }

    /** Whether streaming can resume at the last position, disregarding past changes of the publication. */
    public boolean isResumable() {
        return lastPosition.isPresent() && resumePosition.isPresent() && sourceProblems.isEmpty();
    }

    /** Whether a raw topic may have been deleted and created again. Only a position can show that it was not. */
    public boolean topicsMayBeRecreated() {
        return lastPosition
                .map(WalPosition::resourceIds)
                .map(stored -> differ(stored.rawEvents(), resourceIds.rawEvents())
                        || differ(stored.rawCommands(), resourceIds.rawCommands()))
                .orElse(facts.owner().map(Owner::started).orElse(false));
    }

    /** Present after a failover or restore. Handlers' commits are not captured, so the engine cannot tell whether any was lost. */
    public Optional<String> failoverWarning() {
        return lastPosition
                .filter(last -> last.timeline() != facts.timeline())
                .map(
                        _ ->
                                "the database was promoted or restored. Unless a synchronous standby took over, it may have lost"
                                        + " the last commits of handlers. Have those rows handled again: tailrace reconcile --since TIME");
    }

    /** The LSN up to which rows were certainly captured. */
    public String gapFrom() {
        return lastPosition
                .map(WalPosition::commitLsn)
                .or(() -> facts.slot().map(Slot::confirmedLsn))
                .or(() -> facts.owner().flatMap(Owner::slotCreatedLsn))
                .map(Lsn::format)
                .orElse("unknown");
    }

    private static boolean differ(String stored, String current) {
        return !stored.isEmpty() && !stored.equals(current);
    }
}
