package io.tailrace.operations.trace;

import io.tailrace.operations.RowState;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * An ordering key whose delivery is held up, with its first waiting row and the number of rows queued behind it.
 *
 * @param source as in {@code ce_source}
 * @param key empty for events without a key that wait for the same destination
 * @param behind the number of rows that are queued behind the head
 * @param hasMore whether counting ended early
 */
public record WaitingKey(String channel, String source, Optional<String> key, Head head, long behind, boolean hasMore) {

    static final Comparator<WaitingKey> URGENCY = Comparator.comparing(
                    (WaitingKey key) -> key.head.progress.state() != RowState.STOPPED)
            .thenComparing(key -> key.head.since);

    /**
     * @param tenant empty if the row has none, or if it was not looked up (see {@link RowTracer})
     * @param since the row's first failure, or else when it became due
     * @param cause the root cause of the last error, on one line; empty if there is none
     */
    public record Head(
            String id, String name, Optional<String> tenant, Instant since, RowProgress progress, String cause) {

        Head with(Optional<String> otherTenant) {
            return new Head(id, name, otherTenant, since, progress, cause);
        }
    }

    WaitingKey withTenant(Optional<String> tenant) {
        return new WaitingKey(channel, source, key, head.with(tenant), behind, hasMore);
    }

    /**
     * @param keys stopped keys first, then the oldest
     * @param gaps what could not be read, and why
     */
    public record Listing(List<WaitingKey> keys, List<String> gaps) {

        public static Listing merge(List<Listing> parts) {
            return new Listing(
                    parts.stream()
                            .flatMap(part -> part.keys.stream())
                            .sorted(URGENCY)
                            .toList(),
                    parts.stream()
                            .flatMap(part -> part.gaps.stream())
                            .distinct()
                            .toList());
        }
    }
}
