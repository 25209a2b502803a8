package io.tailrace.operations.history;

import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.history.Subject;
import io.tailrace.operations.TimeWindow;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What the parts recorded in a window of time.
 *
 * @param window the requested window, widened to whole steps
 * @param intervals one for each step, oldest first
 * @param names those with the most dead letters, failures and rows first
 * @param incidents newest first
 * @param omitsIncidents whether there were too many incidents to keep all
 * @param rates known only if the window is at most three hours long and includes the present
 * @param problem why the history is empty or incomplete, and how to mend that
 */
public record History(
        TimeWindow window,
        Instant readAt,
        Duration step,
        List<Interval> intervals,
        List<Name> names,
        List<IncidentEntry> incidents,
        boolean omitsIncidents,
        Rates rates,
        Optional<String> problem) {

    /** An idle part reports a minute when it is over. */
    private static final Duration REPORT_DUE = Duration.ofSeconds(65);

    /**
     * One step of the window.
     *
     * @param parts those that reported. The counts of any other are unknown, not zero.
     * @param captured the rows that engines read from the WAL
     * @param events the router's deliveries
     * @param handlers commands, and the events of subscriptions
     */
    public record Interval(
            Instant start, Set<String> parts, long captured, OutcomeCounts events, OutcomeCounts handlers) {

        public OutcomeCounts total() {
            return events.plus(handlers);
        }

        public boolean has(String part) {
            return parts.contains(part);
        }
    }

    /** The sum for one name over the whole window. */
    public record Name(Subject subject, OutcomeCounts tally) {}

    public OutcomeCounts total() {
        return sum(Interval::total);
    }

    public OutcomeCounts sum(Function<Interval, OutcomeCounts> selected) {
        return intervals.stream().map(selected).reduce(OutcomeCounts.ZERO, OutcomeCounts::plus);
    }

    /** Tests whether all these parts reported. An installation may lack one, so a part without any report is left out. */
    public Predicate<Interval> recordedBy(List<String> parts) {
        List<String> present = parts.stream().filter(this::hasReportsOf).toList();
        return interval -> !present.isEmpty() && interval.parts().containsAll(present);
    }

    /** Returns the spans that are not recorded. None begins where the reports may still be to come. */
    public List<TimeWindow> gaps(Predicate<Interval> isRecorded) {
        Deque<TimeWindow> gaps = new ArrayDeque<>();
        for (Interval missing : intervals.stream().filter(isRecorded.negate()).toList()) {
            Instant end = missing.start().plus(step);
            if (!gaps.isEmpty() && gaps.getLast().until().equals(missing.start())) {
                gaps.add(new TimeWindow(gaps.removeLast().since(), end));
            } else if (missing.start().plus(REPORT_DUE).isBefore(readAt)) {
                gaps.add(new TimeWindow(missing.start(), end));
            }
        }
        return List.copyOf(gaps);
    }

    public boolean isEmpty() {
        return Reporter.PARTS.stream().noneMatch(this::hasReportsOf);
    }

    public boolean hasReportsOf(String part) {
        return intervals.stream().anyMatch(interval -> interval.has(part));
    }
}
