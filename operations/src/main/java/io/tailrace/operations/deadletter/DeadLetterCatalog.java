package io.tailrace.operations.deadletter;

import io.tailrace.operations.deadletter.DeadLetterGroups.Cause;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import java.time.Instant;
import java.util.AbstractList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.RandomAccess;
import java.util.function.Supplier;

/**
 * The dead letters of one channel at one time, with their headers parsed for fast filtering and grouping. It remembers
 * the results of recent filters, because open pages repeat them. Immutable.
 */
public final class DeadLetterCatalog extends AbstractList<DeadLetter> implements RandomAccess {

    public static final DeadLetterCatalog EMPTY = new DeadLetterCatalog(List.of(), List.of());

    private static final int MAX_RESULTS = 16;

    private final List<DeadLetter> origin;
    private final List<Entry> entries;
    private final Map<DeadLetterFilter, List<DeadLetter>> lists = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<DeadLetterFilter, List<Group>> groups = new LinkedHashMap<>(16, 0.75f, true);

    private record Entry(
            DeadLetter letter,
            Cause cause,
            String outermostErrorId,
            String source,
            Optional<String> orderingKey,
            Optional<String> tenant,
            Instant lastFailure,
            String searchText)
            implements LetterFields {

        @Override
        public String rowId() {
            return letter.rowId();
        }

        @Override
        public String letterId() {
            return letter.letterId();
        }

        @Override
        public String name() {
            return cause.name();
        }

        @Override
        public String reason() {
            return cause.reason();
        }

        @Override
        public String errorId() {
            return cause.errorId();
        }

        @Override
        public List<String> errorIdsWithoutStatus() {
            return letter.errorIdsWithoutStatus();
        }
    }

    private DeadLetterCatalog(List<DeadLetter> origin, List<Entry> entries) {
        this.origin = origin;
        this.entries = entries;
    }

    @Override
    public DeadLetter get(int index) {
        return entries.get(index).letter();
    }

    @Override
    public int size() {
        return entries.size();
    }

    /** Returns a catalog of the given letters. Only those that this catalog lacks are parsed. */
    @SuppressWarnings("ReferenceEquality") // Comparing the contents would read every dead letter.
    public DeadLetterCatalog updatedTo(List<DeadLetter> letters) {
        if (letters == origin) {
            return this;
        }
        IdentityHashMap<DeadLetter, Entry> known = new IdentityHashMap<>(letters.size());
        entries.forEach(entry -> known.put(entry.letter(), entry));
        SharedFields shared = new SharedFields();
        return new DeadLetterCatalog(
                letters,
                letters.stream()
                        .map(each -> known.computeIfAbsent(
                                each,
                                letter -> new Entry(
                                        letter,
                                        shared.causeOf(letter),
                                        shared.idOf(ErrorPattern.ofOutermost(letter)),
                                        letter.source().intern(),
                                        letter.orderingKey(),
                                        shared.tenantOf(letter),
                                        letter.lastFailure(),
                                        letter.searchText())))
                        .toList());
    }

    /** Returns the selected dead letters in replay order, without payloads and stack traces. */
    public List<DeadLetter> list(DeadLetterFilter filter) {
        return remembered(
                lists, filter, () -> select(filter).stream().map(Entry::letter).toList());
    }

    /** Groups the selected dead letters, largest group first. */
    public List<Group> groups(DeadLetterFilter filter) {
        return remembered(groups, filter, () -> group(select(filter)));
    }

    /** Computes outside the lock, so that one search delays no other page. */
    private <T> T remembered(Map<DeadLetterFilter, T> results, DeadLetterFilter filter, Supplier<T> compute) {
        synchronized (this) {
            T known = results.get(filter);
            if (known != null) {
                return known;
            }
        }
        T result = compute.get();
        synchronized (this) {
            results.put(filter, result);
            if (results.size() > MAX_RESULTS) {
                results.remove(results.keySet().iterator().next());
            }
        }
        return result;
    }

    private static List<Group> group(List<Entry> selected) {
        DeadLetterGroups<DeadLetter> all = new DeadLetterGroups<>();
        selected.forEach(entry -> all.add(entry.letter(), entry.cause(), entry.tenant(), entry.lastFailure()));
        return all.largestFirst(letter -> letter);
    }

    private List<Entry> select(DeadLetterFilter filter) {
        return filter.equals(DeadLetterFilter.ALL)
                ? entries
                : entries.stream()
                        .filter(filter.fieldMatcher())
                        .limit(filter.limit())
                        .toList();
    }
}
