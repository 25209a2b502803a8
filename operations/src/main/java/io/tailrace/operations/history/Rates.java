package io.tailrace.operations.history;

import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.history.Subject;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.history.Report;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Predicate;

/** The rows per second of the last minute. A rate is empty if its part has not reported lately. Immutable once read. */
public final class Rates {

    private static final Duration SPAN = Duration.ofMinutes(1);

    /** A part with rows reports within this time, so a longer silence means that it had none. */
    private static final Duration REPORT_DELAY = Duration.ofSeconds(12);

    /** Keeps the first rows after a start from looking like a flood. */
    private static final long MIN_SPAN_MILLIS = 5_000;

    private final Instant now;
    private final List<Report> recent = new ArrayList<>();

    Rates(Instant now) {
        this.now = now;
    }

    /** Returns how long a backlog takes at these rates; empty if it does not shrink. */
    public static Optional<Duration> timeToDrain(long backlog, double outPerSecond, double inPerSecond) {
        return outPerSecond > inPerSecond
                ? Optional.of(Duration.ofSeconds((long) Math.ceil(backlog / (outPerSecond - inPerSecond))))
                : Optional.empty();
    }

    void add(Report report) {
        if (report.to().isAfter(now.minus(SPAN).minus(REPORT_DELAY))) {
            recent.add(report);
        }
    }

    /** Events and commands that the engines read from the WAL. */
    public OptionalDouble captured() {
        return rate(Reporter.ENGINE, _ -> true);
    }

    /** Events that the routers delivered, and due commands that they dispatched. */
    public OptionalDouble routed() {
        return rate(Reporter.ROUTER, _ -> true);
    }

    /** Commands that fell due, and that the routers dispatched to the executors. */
    public OptionalDouble dispatched() {
        return rate(Reporter.ROUTER, Subject.NONE::equals);
    }

    /** Rows of one channel that were delivered or completed. */
    public OptionalDouble finished(String channel) {
        return rate(
                channel.equals(Topics.EVENTS) ? Reporter.ROUTER : Reporter.EXECUTOR,
                subject -> subject.channel().equals(channel));
    }

    private OptionalDouble rate(String part, Predicate<Subject> isCounted) {
        List<Report> reports = recent.stream()
                .filter(each -> each.reporter().part().equals(part))
                .toList();
        if (reports.isEmpty()) {
            return OptionalDouble.empty();
        }
        Instant first = Collections.min(reports.stream().map(Report::from).toList());
        Instant last = Collections.max(reports.stream().map(Report::to).toList());
        Instant end = last.isAfter(now.minus(REPORT_DELAY)) ? last : now;
        long rows = reports.stream()
                .flatMap(each -> each.tallies().entrySet().stream())
                .filter(each -> isCounted.test(each.getKey()))
                .mapToLong(each -> each.getValue().rows())
                .sum();
        // An idle report can begin a minute before the span, but one with rows only just before it.
        Instant start = Collections.max(List.of(first, now.minus(SPAN).minus(REPORT_DELAY.multipliedBy(2))));
        return OptionalDouble.of(rows
                * 1000.0
                / Math.max(MIN_SPAN_MILLIS, Duration.between(start, end).toMillis()));
    }
}
