package io.tailrace.operations.search;

import io.tailrace.operations.trace.RawEvents;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The rows that match a search, divided at a time if they are too many for one story. The rows of one millisecond stay
 * together, so that a search which ends at that time finds exactly the others.
 *
 * @param ids of the rows from the cut on, newest first
 * @param cut empty if no row is left out
 */
record Matches(List<String> ids, Optional<Instant> cut) {

    static final Matches NONE = new Matches(List.of(), Optional.empty());

    /** @param emitted the events that have no row in a table */
    static Matches newest(List<ListedRow> stored, Collection<RawEvents.Seen> emitted) {
        Map<String, Instant> times = new HashMap<>();
        emitted.forEach(event -> times.put(event.id(), event.capturedAt()));
        stored.forEach(row -> times.put(row.id(), row.writtenAt()));
        List<Map.Entry<String, Instant>> all = times.entrySet().stream()
                .sorted(Map.Entry.<String, Instant>comparingByValue()
                        .thenComparing(Map.Entry::getKey)
                        .reversed())
                .toList();
        Instant since = all.size() > StoryFinder.MAX_MATCHES
                ? all.get(StoryFinder.MAX_MATCHES - 1).getValue()
                : Instant.MIN;
        List<String> ids = all.stream()
                .filter(match -> !match.getValue().isBefore(since))
                .map(Map.Entry::getKey)
                .toList();
        // A millisecond that overflows a story may hide older rows.
        boolean isCut = ids.size() < all.size() || ids.size() > StoryFinder.MAX_ROWS;
        return new Matches(ids, isCut ? Optional.of(since) : Optional.empty());
    }
}
