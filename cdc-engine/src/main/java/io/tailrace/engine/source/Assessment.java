package io.tailrace.engine.source;

import io.tailrace.engine.source.Position.Ties;
import io.tailrace.engine.source.Preflight.Gap;
import io.tailrace.engine.source.Preflight.Problem;
import io.tailrace.engine.source.SourceFacts.Owner;
import io.tailrace.engine.source.SourceFacts.Slot;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The result of the engine's preflight check: the problems found and the position at which to resume. Used by a start,
 * {@code engine check} and a recovery.
 *
 * @param last the position in Kafka
 * @param ties the current ids of the publication and the topics
 * @param ofSource problems of the database alone
 * @param ofPosition problems caused by a mismatched or missing position
 * @param next where to resume; present if WAL, slot and topics match, even if the publication skipped rows
 */
public record Assessment(
        SourceFacts facts,
        Optional<Position> last,
        Ties ties,
        List<Problem> ofSource,
        List<Problem> ofPosition,
        Optional<Position> next) {

    /** Empty if an engine can start. */
    public List<Problem> problems() {
        return Stream.concat(ofSource.stream(), ofPosition.stream()).toList();
    }

    public List<String> refusals() {
        return problems().stream().map(Problem::text).toList();
    }

    /** The message of the first problem that leaves this kind of gap. */
    public Optional<String> gap(Gap kind) {
        return problems().stream()
                .filter(problem -> problem.gap() == kind)
                .map(Problem::text)
                .findFirst();
    }

    /** Whether streaming can resume at the last position, disregarding past changes of the publication. */
    public boolean isResumable() {
        return last.isPresent() && next.isPresent() && ofSource.isEmpty();
    }

    /** Whether a raw topic may have been deleted and created again. Only a position can show that it was not. */
    public boolean topicsWereRemade() {
        return last.map(Position::ties)
                .map(then ->
                        differ(then.rawEvents(), ties.rawEvents()) || differ(then.rawCommands(), ties.rawCommands()))
                .orElse(facts.owner().map(Owner::started).orElse(false));
    }

    /** The LSN up to which rows were certainly captured. */
    public String gapFrom() {
        return last.map(Position::commitLsn)
                .or(() -> facts.slot().map(Slot::confirmedLsn))
                .or(() -> facts.owner().flatMap(Owner::slotCreatedLsn))
                .map(Lsn::text)
                .orElse("unknown");
    }

    private static boolean differ(String then, String now) {
        return !then.isEmpty() && !then.equals(now);
    }
}
