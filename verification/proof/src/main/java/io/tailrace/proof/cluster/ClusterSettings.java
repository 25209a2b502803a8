package io.tailrace.proof.cluster;

import java.util.List;

/**
 * The settings of the cluster proof.
 *
 * @param faults injected in this order in each round
 * @param rate database transactions a second, each with one event and one command
 * @param seed selects keys and victims
 * @param commandLine the main class of the {@code tailrace} command
 */
public record ClusterSettings(List<ClusterFault> faults, int rounds, int rate, long seed, String commandLine) {

    private static final int MAX_RATE = 1_000;

    /** @throws IllegalArgumentException if a number is out of range */
    public ClusterSettings {
        faults = List.copyOf(faults);
        if (rounds < 1) {
            throw new IllegalArgumentException("--rounds must be at least 1, but was " + rounds);
        }
        if (rate < 1 || rate > MAX_RATE) {
            throw new IllegalArgumentException("--rate must be from 1 to " + MAX_RATE + ", but was " + rate);
        }
    }
}
