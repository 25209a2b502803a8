package io.tailrace.localservers.harness;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalDouble;

/** Computes medians and quantiles of measurements. */
public final class Statistics {

    private Statistics() {}

    /** Returns the middle value, or the mean of the two middle values. Empty for an empty list. */
    public static OptionalDouble median(List<Double> values) {
        if (values.isEmpty()) {
            return OptionalDouble.empty();
        }
        double[] sorted =
                values.stream().mapToDouble(Double::doubleValue).sorted().toArray();
        int middle = sorted.length / 2;
        return OptionalDouble.of(sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2);
    }

    /**
     * Returns the nearest-rank quantile, which is always one of the values.
     *
     * @param fraction above 0 and at most 1
     */
    public static double quantile(long[] values, double fraction) {
        if (values.length == 0) {
            throw new IllegalArgumentException("a quantile needs at least one value");
        }
        long[] sorted = values.clone();
        Arrays.sort(sorted);
        int rank = (int) Math.ceil(fraction * sorted.length);
        return sorted[Math.max(0, rank - 1)];
    }
}
