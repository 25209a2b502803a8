package io.tailrace.operations.deadletter;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * How many dead letters a channel has, by cause.
 *
 * @param groups the largest comes first
 * @param recent how many of them were written in the last hour
 * @param isComplete if false, the channel may have older dead letters, and each count is a lower bound
 */
public record DeadLetterSummary(List<DeadLetterGroups.Group> groups, long recent, boolean isComplete) {

    public static final DeadLetterSummary NONE = new DeadLetterSummary(List.of(), 0, true);

    private static final Duration RECENT = Duration.ofHours(1);

    static DeadLetterSummary of(List<DeadLetter> letters, boolean isComplete, Instant now) {
        long sinceMs = now.minus(RECENT).toEpochMilli();
        return new DeadLetterSummary(
                DeadLetterCatalog.EMPTY.updatedTo(letters).groups(DeadLetterFilter.ALL),
                letters.stream()
                        .filter(letter -> letter.lastActivityMs() > sinceMs)
                        .count(),
                isComplete);
    }

    public long count() {
        return groups.stream().mapToLong(DeadLetterGroups.Group::count).sum();
    }

    public Map<String, Long> byReason() {
        Map<String, Long> counts = new TreeMap<>();
        groups.forEach(group -> counts.merge(group.latest().reason(), (long) group.count(), Long::sum));
        return counts;
    }
}
