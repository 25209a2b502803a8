package io.tailrace.operations.history;

import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.history.Subject;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.history.Report;
import io.tailrace.kafka.history.Resolution;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.history.History.Interval;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Adds up reports to a {@link History}, without keeping them. Each part's reports must come in order. Not thread-safe. */
final class HistoryFold {

    private static final int MAX_NAMES = 1_000;

    private static final Comparator<History.Name> WORST_FIRST = Comparator.comparing(
                    History.Name::tally,
                    Comparator.comparingLong(OutcomeCounts::dead)
                            .thenComparingLong(OutcomeCounts::failed)
                            .thenComparingLong(OutcomeCounts::rows)
                            .reversed())
            .thenComparing(each -> each.subject().name())
            .thenComparing(each -> each.subject().channel());

    /** @param states the incidents that held at the report's end */
    private record LastReport(long sequence, Instant to, boolean isFinal, List<Incident> states) {

        static LastReport of(Report report) {
            return new LastReport(
                    report.sequence(),
                    report.to(),
                    report.isFinal(),
                    report.incidents().stream()
                            .filter(each -> each.cause().kind().isState()
                                    && each.until().equals(report.to()))
                            .toList());
        }
    }

    private final TimeWindow window;
    private final Duration step;
    private final Optional<String> name;
    private final Instant now;
    private final Map<Instant, Interval> intervals = new TreeMap<>();
    private final Map<Subject, OutcomeCounts> names = new HashMap<>();
    private final Map<Reporter, LastReport> lastReports = new LinkedHashMap<>();
    private final IncidentList incidents;
    private final Rates rates;
    private long unreadable;

    /** @param name if present, other names are left out */
    HistoryFold(TimeWindow asked, Optional<String> name, Instant now) {
        this.step = stepFor(Duration.between(asked.since(), asked.until()));
        this.window = new TimeWindow(
                Resolution.floor(asked.since(), step),
                Resolution.floor(asked.until().minusNanos(1), step).plus(step));
        this.name = name;
        this.now = now;
        this.incidents = new IncidentList(window);
        this.rates = new Rates(now);
        for (Instant start = window.since(); start.isBefore(window.until()); start = start.plus(step)) {
            intervals.put(start, new Interval(start, Set.of(), 0, OutcomeCounts.ZERO, OutcomeCounts.ZERO));
        }
    }

    private static Duration stepFor(Duration length) {
        if (length.toMinutes() <= 180) {
            return Resolution.DETAIL.period();
        }
        return length.toHours() <= 48 ? Resolution.SUMMARY.period() : Duration.ofHours(1);
    }

    boolean needsDetails() {
        return step.equals(Resolution.DETAIL.period());
    }

    Instant since() {
        return window.since();
    }

    /** The end of the reports to read. Those just after the window show that a part did not go silent at its end. */
    Instant horizon() {
        return window.until().plus(Resolution.SUMMARY.period());
    }

    /** Returns the times from which on the parts that did not stop may have more to tell. */
    List<Instant> looseEnds() {
        return lastReports.values().stream()
                .filter(last -> !last.isFinal() && last.to().isBefore(horizon()))
                .map(LastReport::to)
                .toList();
    }

    void addUnreadable() {
        unreadable++;
    }

    long unreadable() {
        return unreadable;
    }

    void add(Report report) {
        LastReport last = lastReports.get(report.reporter());
        if (!report.from().isBefore(horizon()) || (last != null && report.sequence() <= last.sequence())) {
            return;
        }
        lastReports.put(report.reporter(), LastReport.of(report));
        report.incidents().forEach(incident -> addIncident(report.reporter(), incident, false));
        intervals.computeIfPresent(Resolution.floor(report.from(), step), (_, interval) -> count(interval, report));
        if (needsDetails()) {
            rates.add(report);
        }
    }

    private Interval count(Interval interval, Report report) {
        String part = report.reporter().part();
        long captured = interval.captured();
        OutcomeCounts events = interval.events();
        OutcomeCounts handlers = interval.handlers();
        for (Map.Entry<Subject, OutcomeCounts> each : report.tallies().entrySet()) {
            Subject subject = each.getKey();
            if (subject.equals(Subject.NONE)) {
                captured += part.equals(Reporter.ENGINE) ? each.getValue().rows() : 0;
            } else if (isSelected(subject)) {
                names.merge(subject.keyIn(names, MAX_NAMES), each.getValue(), OutcomeCounts::plus);
                if (subject.channel().equals(Topics.EVENTS)) {
                    events = events.plus(each.getValue());
                } else {
                    handlers = handlers.plus(each.getValue());
                }
            }
        }
        Set<String> parts = new TreeSet<>(interval.parts());
        parts.add(part);
        return new Interval(interval.start(), parts, captured, events, handlers);
    }

    private void addIncident(Reporter reporter, Incident incident, boolean ongoing) {
        Subject subject = incident.cause().subject();
        if (subject.equals(Subject.NONE) || isSelected(subject)) {
            incidents.add(new IncidentEntry(reporter, incident, ongoing));
        }
    }

    private boolean isSelected(Subject subject) {
        return name.isEmpty() || name.get().equals(subject.name());
    }

    /** Returns the kinds of part of which no report falls into the window. */
    List<String> absentParts() {
        return Reporter.PARTS.stream()
                .filter(part -> intervals.values().stream().noneMatch(each -> each.has(part)))
                .toList();
    }

    History finish(Optional<String> problem) {
        Instant silentBefore = Collections.min(List.of(now, horizon())).minus(Report.SILENCE);
        lastReports.forEach((reporter, last) -> {
            if (last.isFinal()) {
                return;
            }
            if (last.to().isBefore(silentBefore)) {
                addIncident(
                        reporter,
                        Incident.Cause.ofPart(Incident.Kind.SILENT, "").at(last.to()),
                        false);
            } else {
                last.states().forEach(state -> addIncident(reporter, state, true));
            }
        });
        List<History.Name> sorted = names.entrySet().stream()
                .map(each -> new History.Name(each.getKey(), each.getValue()))
                .sorted(WORST_FIRST)
                .toList();
        return new History(
                window,
                now,
                step,
                List.copyOf(intervals.values()),
                sorted,
                incidents.newestFirst(),
                incidents.isCut(),
                rates,
                problem);
    }
}
