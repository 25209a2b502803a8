package io.tailrace.console.pages;

import io.tailrace.console.pages.ChartAxes.Tick;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Places the times of a story on its axis. A time between two steps that would shrink all else to dots is shortened
 * to a fixed width. Everywhere else, equal widths are equal times. Immutable.
 */
final class StoryAxis {

    /** The share of the axis that a shortened wait gets. */
    private static final double CUT_WIDTH = 0.08;

    private static final int MAX_CUTS = 6;

    /** A wait is shortened if it takes this many times as long as all shorter steps together. */
    private static final int CUT_FACTOR = 4;

    private static final long MIN_CUT_MILLIS = 5_000;

    /** The share of the axis that a label needs. */
    private static final double LABEL_ROOM = 0.06;

    /** A shortened wait, between two shares of the axis. */
    record Cut(double from, double to, Duration length) {}

    private record Gap(long fromMillis, long toMillis) {

        long millis() {
            return toMillis - fromMillis;
        }
    }

    private final long startMillis;
    private final List<Gap> shortened;
    private final long plainMillis;

    /**
     * @param times all that are drawn; at least one
     * @param leastPlain nothing is shortened for the sake of steps that together take less than this
     */
    StoryAxis(Collection<Instant> times, Duration leastPlain) {
        long[] sorted = times.stream()
                .mapToLong(Instant::toEpochMilli)
                .sorted()
                .distinct()
                .toArray();
        this.startMillis = sorted[0];
        this.shortened = longWaits(
                IntStream.range(1, sorted.length)
                        .mapToObj(i -> new Gap(sorted[i - 1], sorted[i]))
                        .sorted(Comparator.comparingLong(Gap::millis))
                        .toList(),
                leastPlain.toMillis());
        this.plainMillis = Math.max(
                1,
                sorted[sorted.length - 1]
                        - startMillis
                        - shortened.stream().mapToLong(Gap::millis).sum());
    }

    /** @param gaps the shortest first */
    private static List<Gap> longWaits(List<Gap> gaps, long leastPlainMillis) {
        long shorter = 0;
        for (int i = 0; i < gaps.size(); i++) {
            long millis = gaps.get(i).millis();
            if (shorter >= leastPlainMillis
                    && gaps.size() - i <= MAX_CUTS
                    && millis >= MIN_CUT_MILLIS
                    && millis > shorter * CUT_FACTOR) {
                return gaps.stream()
                        .skip(i)
                        .sorted(Comparator.comparingLong(Gap::fromMillis))
                        .toList();
            }
            shorter += millis;
        }
        return List.of();
    }

    /** Returns where a time lies, from 0 to 1. */
    double share(Instant time) {
        return share(time.toEpochMilli());
    }

    private double share(long millis) {
        long plain = millis - startMillis;
        double cuts = 0;
        for (Gap gap : shortened) {
            long within = Math.max(0, Math.min(millis, gap.toMillis()) - gap.fromMillis());
            plain -= within;
            cuts += CUT_WIDTH * within / gap.millis();
        }
        return cuts + (1 - CUT_WIDTH * shortened.size()) * plain / plainMillis;
    }

    List<Cut> cuts() {
        return shortened.stream()
                .map(gap -> new Cut(share(gap.fromMillis()), share(gap.toMillis()), Duration.ofMillis(gap.millis())))
                .toList();
    }

    /** Returns round times since the start, up to the first shortened wait. After it, they would all read alike. */
    List<Tick> ticks() {
        ChartAxes.Scale scale = ChartAxes.scale(plainMillis * 1_000, ChartAxes.Unit.MICROSECONDS);
        double width = (1 - CUT_WIDTH * shortened.size()) * scale.top() / (plainMillis * 1_000.0);
        double end = cuts().stream().mapToDouble(Cut::from).min().orElse(1) - LABEL_ROOM / 2;
        return scale.ticks().stream()
                .map(tick -> new Tick(tick.share() * width, tick.label()))
                .filter(tick -> tick.share() < end)
                // The times have no finer unit than milliseconds.
                .limit(plainMillis > 2 ? Long.MAX_VALUE : 1)
                .toList();
    }
}
