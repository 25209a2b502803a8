package io.tailrace.system.houses;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Counts missing, duplicate and out-of-order deliveries. A row is written as {@code <key>/<number>}, and the numbers of
 * a key ascend.
 */
record Tally(int rows, int missing, int doubled, int outOfOrder) {

    /** An unexpected row counts as a duplicate. */
    static Tally of(Set<String> expected, List<String> arrived) {
        Set<String> missing = new HashSet<>(expected);
        Map<String, Integer> highest = new HashMap<>();
        int doubled = 0;
        int outOfOrder = 0;
        for (String row : arrived) {
            int slash = row.lastIndexOf('/');
            int number = Integer.parseInt(row.substring(slash + 1));
            if (!missing.remove(row)) {
                doubled++;
            } else if (highest.merge(row.substring(0, slash), number, Math::max) > number) {
                outOfOrder++;
            }
        }
        return new Tally(expected.size(), missing.size(), doubled, outOfOrder);
    }

    boolean isClean() {
        return missing + doubled + outOfOrder == 0;
    }
}
