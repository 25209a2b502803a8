package io.tailrace.operations.deadletter;

import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.TimeWindow;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A filter for dead letters. All given criteria must match.
 *
 * @param rowIds row ids or {@linkplain DeadLetter#letterId() letter ids}; empty for all
 * @param name an exact event or command name, or a prefix such as {@code sales.*}
 * @param sources {@code ce_source} values; empty for all
 * @param limit the maximum number of results, applied after sorting; at least 1
 * @param failed matches the time of the last failure, or the record timestamp if that is unknown
 */
public record Selection(
        Set<String> rowIds,
        Optional<String> reason,
        Optional<String> name,
        Optional<String> orderingKey,
        Set<String> sources,
        int limit,
        TimeWindow failed) {

    public static final Selection ALL =
            new Selection(Set.of(), Optional.empty(), Optional.empty(), Optional.empty(), Integer.MAX_VALUE);

    public Selection {
        rowIds = Set.copyOf(rowIds);
        sources = Set.copyOf(sources);
        Objects.requireNonNull(reason, "reason");
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(orderingKey, "orderingKey");
        if (limit < 1) {
            throw new IllegalArgumentException("a limit must be 1 or more, is " + limit);
        }
    }

    /** Matches all sources and failure times. */
    public Selection(
            Set<String> rowIds,
            Optional<String> reason,
            Optional<String> name,
            Optional<String> orderingKey,
            int limit) {
        this(rowIds, reason, name, orderingKey, Set.of(), limit, TimeWindow.ALWAYS);
    }

    public Selection ofSources(Set<String> these) {
        return new Selection(rowIds, reason, name, orderingKey, these, limit, failed);
    }

    public Selection limitedTo(int most) {
        return new Selection(rowIds, reason, name, orderingKey, sources, most, failed);
    }

    public Selection failedIn(TimeWindow window) {
        return new Selection(rowIds, reason, name, orderingKey, sources, limit, window);
    }

    public static Selection ofRows(Set<String> rowIds) {
        return new Selection(rowIds, Optional.empty(), Optional.empty(), Optional.empty(), Integer.MAX_VALUE);
    }

    /** @throws OperationFailed if a row id of this filter matches several dead letters */
    void requireUnambiguous(List<DeadLetter> found) {
        found.stream().collect(Collectors.groupingBy(DeadLetter::rowId)).forEach((rowId, letters) -> {
            if (letters.size() > 1 && rowIds.contains(rowId)) {
                throw new OperationFailed(
                        "%s dead letters of %s have the row id %s: name each by its letter id, which 'tailrace dlq list --id %s' prints"
                                .formatted(letters.size(), letters.get(0).x(), rowId, rowId));
            }
        });
    }

    /** Matches exactly these dead letters, and no later one with the same row id. The list must not be empty. */
    static Selection of(List<DeadLetter> letters) {
        return ofRows(letters.stream().map(DeadLetter::letterId).collect(Collectors.toSet()));
    }

    boolean takes(DeadLetter letter) {
        return (rowIds.isEmpty() || rowIds.contains(letter.rowId()) || rowIds.contains(letter.letterId()))
                && (sources.isEmpty() || sources.contains(letter.source()))
                && failed.contains(letter.failedAt().orElseGet(() -> Instant.ofEpochMilli(letter.writtenAtMs())))
                && reason.map(letter.reason()::equals).orElse(true)
                && name.map(wanted -> takesName(wanted, letter.name())).orElse(true)
                && orderingKey
                        .map(wanted ->
                                letter.orderingKey().filter(wanted::equals).isPresent())
                        .orElse(true);
    }

    private static boolean takesName(String wanted, String name) {
        return wanted.endsWith(".*") ? name.startsWith(wanted.substring(0, wanted.length() - 1)) : name.equals(wanted);
    }
}
