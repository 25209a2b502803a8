package io.tailrace.operations.deadletter;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Counts dead letters by cause, and keeps only the latest one of each cause. Not thread-safe. */
public final class DeadLetterGroups {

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

    private final Map<Cause, Tally> tallies = new LinkedHashMap<>();

    DeadLetterGroups() {}

    /** @param fields those of the letter, which the caller may have parsed in advance */
    void add(DeadLetter letter, LetterFields fields) {
        Instant failure = fields.lastFailure();
        Tally tally = tallies.computeIfAbsent(
                new Cause(fields.name(), fields.reason(), fields.errorId()), _ -> new Tally(letter, failure));
        tally.count++;
        if (failure.isBefore(tally.first)) {
            tally.first = failure;
        }
        if (!failure.isBefore(tally.last)) {
            tally.last = failure;
            tally.latest = letter;
        }
        fields.tenant().ifPresent(tenant -> tally.tenants.merge(tenant, 1, Integer::sum));
    }

    List<Group> largestFirst() {
        return tallies.values().stream()
                .map(Tally::toGroup)
                .sorted(Comparator.comparingInt(Group::count).reversed())
                .toList();
    }

    private static final class Tally {
        final Map<String, Integer> tenants = new HashMap<>();
        DeadLetter latest;
        Instant first;
        Instant last;
        int count;

        Tally(DeadLetter letter, Instant failure) {
            latest = letter;
            first = failure;
            last = failure;
        }

        Group toGroup() {
            List<TenantCount> largestFirst = tenants.entrySet().stream()
                    .map(each -> new TenantCount(each.getKey(), each.getValue()))
                    .sorted(Comparator.comparingInt(TenantCount::count)
                            .reversed()
                            .thenComparing(TenantCount::tenant))
                    .toList();
            return new Group(latest, count, first, last, largestFirst);
        }
    }
}
