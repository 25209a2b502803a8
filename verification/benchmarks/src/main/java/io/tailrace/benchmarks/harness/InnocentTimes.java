package io.tailrace.benchmarks.harness;

import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;

/**
 * When the innocent commands of a {@link NoisyTrial} were committed and started, in microseconds since the epoch.
 *
 * @param endMicros the end of the trial, which stands in for the start of a command that has not run
 */
record InnocentTimes(int rows, IntToLongFunction commitMicros, ArrivalTimes starts, long endMicros) {

    /** Summarizes the commands that were committed in a span of time, which excludes its end. Empty if there are none. */
    Optional<NoisyTrial.Window> window(long fromMicros, long toMicros, long backlogLeft) {
        int[] inside = IntStream.range(0, rows)
                .filter(row -> commitMicros.applyAsLong(row) >= fromMicros && commitMicros.applyAsLong(row) < toMicros)
                .toArray();
        if (inside.length == 0) {
            return Optional.empty();
        }
        ArrivalTimes earliest = new ArrivalTimes(inside.length);
        int notRun = 0;
        for (int i = 0; i < inside.length; i++) {
            long start = starts.micros(inside[i]);
            if (start == 0) {
                notRun++;
                start = endMicros;
            }
            earliest.add(i, start);
        }
        LatencySummary latency =
                LatencySummary.of(i -> commitMicros.applyAsLong(inside[i]), earliest, 0, inside.length);
        return Optional.of(new NoisyTrial.Window((toMicros - fromMicros) / 1e6, latency, notRun, backlogLeft));
    }
}
