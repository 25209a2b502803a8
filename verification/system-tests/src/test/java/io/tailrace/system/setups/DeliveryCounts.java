package io.tailrace.system.setups;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Counts missing, duplicate and out-of-order deliveries. A row is written as {@code <key>/<number>}, and the numbers of
 * a key ascend.
 */
public record DeliveryCounts(int rows, int missing, int duplicates, int outOfOrder) {

    /** An unexpected row counts as a duplicate. */
    public static DeliveryCounts of(Set<String> expected, List<String> arrived) {
        Set<String> missing = new HashSet<>(expected);
        Map<String, Integer> highest = new HashMap<>();
        int duplicates = 0;
        int outOfOrder = 0;
        for (String row : arrived) {
            int slash = row.lastIndexOf('/');
            int number = Integer.parseInt(row.substring(slash + 1));
            if (!missing.remove(row)) {
                duplicates++;
            } else if (highest.merge(row.substring(0, slash), number, Math::max) > number) {
                outOfOrder++;
            }
        }
        return new DeliveryCounts(expected.size(), missing.size(), duplicates, outOfOrder);
    }

    public boolean isClean() {
        return missing + duplicates + outOfOrder == 0;
    }
}
