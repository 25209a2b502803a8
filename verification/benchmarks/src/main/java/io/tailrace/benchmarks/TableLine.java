package io.tailrace.benchmarks;

import java.util.Locale;

/**
 * The lines of {@code run table} that can be measured alone, in their order, with their times. A line prints one or more
 * {@link TableRow}s.
 */
enum TableLine {
    INSERT(10, 40),
    /** Before the latency, because its many rows get the same code compiled much sooner. */
    BACKLOG(170, 190),
    LATENCY(30, 90),
    HEADROOM(0, 130),
    /** Two contenders have a minute each, and some time passes between the turns. */
    COLD(0, 140),
    COMMANDS(130, 160),
    SLOW_COMMITS(10, 70),
    VACUUM(0, 340),
    IMPORT(0, 130),
    SPRING(300, 200),
    CLUSTER(170, 130),
    WEBHOOKS(170, 200),
    RECEIVING(130, 130),
    RECEIVING_LATENCY(15, 55),
    /** The last, because its registry runs until the benchmark ends. */
    CONTRACTS(100, 170);

    /** The cap of the warm-up, if the lines before it that share its JVMs have run. */
    final int warmUpSeconds;

    final int measuredSeconds;

    TableLine(int warmUpSeconds, int measuredSeconds) {
        this.warmUpSeconds = warmUpSeconds;
        this.measuredSeconds = measuredSeconds;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
