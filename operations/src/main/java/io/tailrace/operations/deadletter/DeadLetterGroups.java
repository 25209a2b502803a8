package io.tailrace.operations.deadletter;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Counts dead letters by cause, and keeps only the latest one of each cause. Not thread-safe.
 *
 * @param <T> what stands for a dead letter
 */
public final class DeadLetterGroups<T> {

    /**
     * The dead letters that share a name, reason and {@link ErrorPattern}, represented by the latest.
     *
     * @param first the earliest {@link DeadLetter#lastFailure}
     * @param last the latest one
     * @param tenants largest first; the letters without a tenant are only in {@code count}
     */
    public record Group(DeadLetter latest, int count, Instant first, Instant last, List<TenantCount> tenants) {

        private static final int LARGEST_TENANTS = 3;

        /** Returns as many tenants as a list of groups has room for. */
        public List<TenantCount> largestTenants() {
            return tenants.subList(0, Math.min(LARGEST_TENANTS, tenants.size()));
        }
    }

    /** How many dead letters of a group belong to one tenant. */
    public record TenantCount(String tenant, int count) {}

    record Cause(String name, String reason, String errorId) {}

    private final Map<Cause, Tally<T>> tallies = new LinkedHashMap<>();

    DeadLetterGroups() {}

    void add(T letter, Cause cause, Optional<String> tenant, Instant failure) {
        Tally<T> tally = tallies.computeIfAbsent(cause, _ -> new Tally<>(letter, failure));
        tally.count++;
        if (failure.isBefore(tally.first)) {
            tally.first = failure;
        }
        if (!failure.isBefore(tally.last)) {
            tally.last = failure;
            tally.latest = letter;
        }
        tenant.ifPresent(id -> tally.tenants.merge(id, 1, Integer::sum));
    }

    /** Returns the latest dead letter of each group. */
    List<T> latest() {
        return tallies.values().stream().map(tally -> tally.latest).toList();
    }

    List<Group> largestFirst(Function<T, DeadLetter> toLetter) {
        return tallies.values().stream()
                .map(tally -> tally.toGroup(toLetter.apply(tally.latest)))
                .sorted(Comparator.comparingInt(Group::count).reversed())
                .toList();
    }

    private static final class Tally<T> {
        final Map<String, Integer> tenants = new HashMap<>();
        T latest;
        Instant first;
        Instant last;
        int count;

        Tally(T letter, Instant failure) {
            latest = letter;
            first = failure;
            last = failure;
        }

        Group toGroup(DeadLetter letter) {
            List<TenantCount> largestFirst = tenants.entrySet().stream()
                    .map(each -> new TenantCount(each.getKey(), each.getValue()))
                    .sorted(Comparator.comparingInt(TenantCount::count)
                            .reversed()
                            .thenComparing(TenantCount::tenant))
                    .toList();
            return new Group(letter, count, first, last, largestFirst);
        }
    }
}
