package io.tailrace.operations.deadletter;

import io.tailrace.contract.name.NamePattern;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.TypedText;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A filter for dead letters. All given criteria must match.
 *
 * @param rowIds row ids or {@linkplain DeadLetter#letterId() letter ids}; empty for all
 * @param name an event or command name, in which {@code *} matches any text
 * @param sources {@code ce_source} values; empty for all
 * @param limit the maximum number of results, applied after sorting; at least 1
 * @param failed matches the time of the last failure, or the record timestamp if that is unknown
 * @param error an {@link ErrorPattern#id}
 * @param text a part of the row id, name, key, reason, error class or error summary, in any case
 * @param tenant an exact {@code tenant_id}, which a dead letter without a tenant never matches
 * @param isSearch whether the key and the tenant also match without their outer blanks; never for an action
 */
public record DeadLetterFilter(
        Set<String> rowIds,
        Optional<String> reason,
        Optional<String> name,
        Optional<String> orderingKey,
        Set<String> sources,
        int limit,
        TimeWindow failed,
        Optional<String> error,
        Optional<String> text,
        Optional<String> tenant,
        boolean isSearch) {

    public static final DeadLetterFilter ALL =
            new DeadLetterFilter(Set.of(), Optional.empty(), Optional.empty(), Optional.empty(), Integer.MAX_VALUE);

    public DeadLetterFilter {
        rowIds = Set.copyOf(rowIds);
        sources = Set.copyOf(sources);
        Objects.requireNonNull(reason, "reason");
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(orderingKey, "orderingKey");
        if (limit < 1) {
            throw new IllegalArgumentException("a dead letter filter's limit must be 1 or more, is " + limit);
        }
    }

    /** Matches all sources, tenants and failure times. */
    public DeadLetterFilter(
            Set<String> rowIds,
            Optional<String> reason,
            Optional<String> name,
            Optional<String> orderingKey,
            int limit) {
        this(
                rowIds,
                reason,
                name,
                orderingKey,
                Set.of(),
                limit,
                TimeWindow.UNBOUNDED,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false);
    }

    public DeadLetterFilter withSources(Set<String> newSources) {
        return new DeadLetterFilter(
                rowIds, reason, name, orderingKey, newSources, limit, failed, error, text, tenant, isSearch);
    }

    public DeadLetterFilter withRows(Set<String> newRowIds) {
        return new DeadLetterFilter(
                newRowIds, reason, name, orderingKey, sources, limit, failed, error, text, tenant, isSearch);
    }

    public DeadLetterFilter withLimit(int newLimit) {
        return new DeadLetterFilter(
                rowIds, reason, name, orderingKey, sources, newLimit, failed, error, text, tenant, isSearch);
    }

    public DeadLetterFilter failedIn(TimeWindow window) {
        return new DeadLetterFilter(
                rowIds, reason, name, orderingKey, sources, limit, window, error, text, tenant, isSearch);
    }

    public DeadLetterFilter withError(Optional<String> errorId) {
        return new DeadLetterFilter(
                rowIds, reason, name, orderingKey, sources, limit, failed, errorId, text, tenant, isSearch);
    }

    public DeadLetterFilter withText(Optional<String> part) {
        return new DeadLetterFilter(
                rowIds, reason, name, orderingKey, sources, limit, failed, error, part, tenant, isSearch);
    }

    public DeadLetterFilter withTenant(Optional<String> id) {
        return new DeadLetterFilter(
                rowIds, reason, name, orderingKey, sources, limit, failed, error, text, id, isSearch);
    }

    public DeadLetterFilter asSearch() {
        // Any other filter stays equal to itself, for the caches that are keyed by it.
        return orderingKey.isEmpty() && tenant.isEmpty()
                ? this
                : new DeadLetterFilter(
                        rowIds, reason, name, orderingKey, sources, limit, failed, error, text, tenant, true);
    }

    /** Returns why an action is refused if this filter matches no dead letter. */
    public Optional<String> objection() {
        return TypedText.objection(name, orderingKey, tenant);
    }

    public static DeadLetterFilter ofRows(Set<String> rowIds) {
        return new DeadLetterFilter(rowIds, Optional.empty(), Optional.empty(), Optional.empty(), Integer.MAX_VALUE);
    }

    /** @throws OperationFailedException if a row id of this filter matches several dead letters */
    public void requireUnambiguous(List<DeadLetter> found) {
        found.stream().collect(Collectors.groupingBy(DeadLetter::rowId)).forEach((rowId, letters) -> {
            if (letters.size() > 1 && rowIds.contains(rowId)) {
                throw new OperationFailedException(
                        "%s dead letters of %s have the row id %s: name each by its letter id, which 'tailrace dlq list --id %s' prints"
                                .formatted(letters.size(), letters.getFirst().channel(), rowId, rowId));
            }
        });
    }

    /** Matches exactly these dead letters, and no later one with the same row id. The list must not be empty. */
    public static DeadLetterFilter of(List<DeadLetter> letters) {
        return ofRows(letters.stream().map(DeadLetter::letterId).collect(Collectors.toSet()));
    }

    /** Whether anything other than sources and limit narrows the selection. */
    public boolean hasCriteria() {
        return !rowIds.isEmpty()
                || !failed.equals(TimeWindow.UNBOUNDED)
                || Stream.of(reason, name, orderingKey, error, text, tenant).anyMatch(Optional::isPresent);
    }

    /** Tests all criteria but the limit. */
    Predicate<DeadLetter> matcher() {
        return fieldMatcher()::test;
    }

    Predicate<LetterFields> fieldMatcher() {
        String part = text.orElse("").toLowerCase(Locale.ROOT);
        // A letter id is a digest, so it is computed only for these rows.
        Set<String> candidates = rowIds.stream().map(DeadLetterIds::rowId).collect(Collectors.toSet());
        Optional<NamePattern> pattern = name.map(NamePattern::new);
        boolean isAnyTime = failed.equals(TimeWindow.UNBOUNDED);
        List<Optional<String>> keys = accepted(orderingKey);
        List<Optional<String>> tenants = accepted(tenant);
        return letter -> (rowIds.isEmpty()
                        || rowIds.contains(letter.rowId())
                        || (candidates.contains(letter.rowId()) && rowIds.contains(letter.letterId())))
                && (sources.isEmpty() || sources.contains(letter.source()))
                && (isAnyTime || failed.contains(letter.lastFailure()))
                && (reason.isEmpty() || reason.get().equals(letter.reason()))
                && (pattern.isEmpty() || pattern.get().matches(letter.name()))
                && (orderingKey.isEmpty() || keys.contains(letter.orderingKey()))
                && (tenant.isEmpty() || tenants.contains(letter.tenant()))
                && (part.isEmpty() || letter.searchText().contains(part))
                && (error.isEmpty()
                        || error.get().equals(letter.errorId())
                        || error.get().equals(letter.outermostErrorId())
                        || letter.errorIdsWithoutStatus().contains(error.get()));
    }

    private List<Optional<String>> accepted(Optional<String> typed) {
        return isSearch ? TypedText.spellings(typed) : List.of(typed);
    }
}
