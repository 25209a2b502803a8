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
 * Which dead letters are meant: those that fit everything that is said.
 *
 * @param rowIds any of these row ids or {@linkplain DeadLetter#letterId() letter ids}; empty for all
 * @param reason parked for this reason
 * @param name of this event or command; {@code sales.*} takes every name that begins with {@code sales.}
 * @param orderingKey of this key
 * @param sources of these sources, as {@code ce_source} names them; empty for all
 * @param limit at most so many, the first in order; more than zero
 * @param failed when the row failed last, or its letter was written if that is not known
 */
public record Selection(
        Set<String> rowIds,
        Optional<String> reason,
        Optional<String> name,
        Optional<String> orderingKey,
        Set<String> sources,
        int limit,
        TimeWindow failed) {

    /** All there are. */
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

    /** Of all sources. */
    public Selection(
            Set<String> rowIds,
            Optional<String> reason,
            Optional<String> name,
            Optional<String> orderingKey,
            int limit) {
        this(rowIds, reason, name, orderingKey, Set.of(), limit, TimeWindow.ALWAYS);
    }

    /** The same of these sources alone, as {@code ce_source} names them; none for all. */
    public Selection ofSources(Set<String> these) {
        return new Selection(rowIds, reason, name, orderingKey, these, limit, failed);
    }

    /** The same, at most so many. */
    public Selection limitedTo(int most) {
        return new Selection(rowIds, reason, name, orderingKey, sources, most, failed);
    }

    /** The same, of rows whose last failure lies in a window. */
    public Selection failedIn(TimeWindow window) {
        return new Selection(rowIds, reason, name, orderingKey, sources, limit, window);
    }

    /** These rows. */
    public static Selection ofRows(Set<String> rowIds) {
        return new Selection(rowIds, Optional.empty(), Optional.empty(), Optional.empty(), Integer.MAX_VALUE);
    }

    /** @throws OperationFailed when a row id of this selection names several of the letters */
    void requireUnambiguous(List<DeadLetter> found) {
        found.stream().collect(Collectors.groupingBy(DeadLetter::rowId)).forEach((rowId, letters) -> {
            if (letters.size() > 1 && rowIds.contains(rowId)) {
                throw new OperationFailed(
                        "%s dead letters of %s have the row id %s: name each by its letter id, which 'tailrace dlq list --id %s' prints"
                                .formatted(letters.size(), letters.get(0).x(), rowId, rowId));
            }
        });
    }

    /** Exactly these letters, at least one, and none that gets one of their row ids later. */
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
