package io.tailrace.executor.inbound;

import io.tailrace.contract.record.InboundOutcome;
import io.tailrace.executor.inbound.InboundRecords.OutboxRow;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Tells a stream processor's answers from the service's own events, in a topic that both write. An answer has the copied
 * source and id of an own event, and a name of its own. This is decided before a record is decoded, so that an own event
 * never waits for a registry.
 */
final class Answers {

    /** A record that the service's own router may have written, with the id and name in its headers. */
    record Candidate(UUID position, UUID id, String name) {}

    private Answers() {}

    /** Returns the positions of the answers. A record keeps its first verdict, because the outbox forgets its rows. */
    static Set<UUID> among(List<Candidate> candidates, InboundRecords table) throws SQLException {
        if (candidates.isEmpty()) {
            return Set.of();
        }
        Map<UUID, Boolean> verdicts = new HashMap<>();
        table.at(candidates.stream().map(Candidate::position).toList())
                .forEach(known -> verdicts.put(known.position(), known.outcome() != InboundOutcome.OWN));
        Map<UUID, Set<String>> ownNames = table
                .outboxRows(candidates.stream().map(Candidate::id).toList())
                .stream()
                .filter(row -> row.mark().isEmpty())
                .collect(Collectors.groupingBy(OutboxRow::id, Collectors.mapping(OutboxRow::name, Collectors.toSet())));
        for (Candidate candidate : candidates) {
            // An event of emit has no row to compare.
            Set<String> names = ownNames.get(candidate.id());
            verdicts.putIfAbsent(candidate.position(), names != null && !names.contains(candidate.name()));
        }
        verdicts.values().removeIf(isAnswer -> !isAnswer);
        return verdicts.keySet();
    }
}
