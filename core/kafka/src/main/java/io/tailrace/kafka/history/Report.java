package io.tailrace.kafka.history;

import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.history.Subject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What one part did in a span of time. All of it counts for the minute of {@code from}.
 *
 * @param sequence rises with each detailed report of the part. A summary has that of the last report that it includes,
 *     so a reader that skips what it has seen counts nothing twice.
 * @param incidents all that were seen in the span, each with its first time, which may be earlier
 */
public record Report(
        Reporter reporter,
        long sequence,
        Instant from,
        Instant to,
        Map<Subject, OutcomeCounts> tallies,
        List<Incident> incidents) {

    /** A part that is silent for this long has ended. An idle part reports once a minute, and clocks may differ. */
    public static final Duration SILENCE = Duration.ofSeconds(150);

    /** Bounds a report's size, because applications can make up any number of names. */
    static final int MAX_NAMES = 200;

    /** Applies to each kind, so that many failures cannot crowd out a stop. */
    static final int MAX_INCIDENTS = 50;

    static Report empty(Reporter reporter, long sequence, Instant at) {
        return new Report(reporter, sequence, at, at, Map.of(), List.of());
    }

    /** Whether the part has stopped, so that no report follows. */
    public boolean isFinal() {
        return incidents.stream().anyMatch(each -> each.cause().kind() == Incident.Kind.STOPPED);
    }

    /** Appends the report that follows this one. */
    Report plus(Report next) {
        Map<Subject, OutcomeCounts> sums = new HashMap<>(tallies);
        next.tallies.forEach(
                (subject, tally) -> sums.merge(subject.keyIn(sums, MAX_NAMES), tally, OutcomeCounts::plus));
        List<Incident> all = new ArrayList<>(incidents);
        for (Incident incident : next.incidents) {
            all.removeIf(incident::continues);
            if (all.stream()
                            .filter(each ->
                                    each.cause().kind() == incident.cause().kind())
                            .count()
                    < MAX_INCIDENTS) {
                all.add(incident);
            }
        }
        return new Report(reporter, next.sequence, from, next.to, sums, all);
    }
}
