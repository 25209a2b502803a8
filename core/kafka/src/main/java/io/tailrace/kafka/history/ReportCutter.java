package io.tailrace.kafka.history;

import io.tailrace.contract.Health;
import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.Incident.Cause;
import io.tailrace.contract.history.Incident.Kind;
import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.history.Subject;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects a part's samples into reports, and decides when each is due. Does no I/O. Thread-safe. */
public final class ReportCutter {

    /** News waits for the clock's next multiple of this, so that all parts report the same spans. */
    private static final Duration NEWS_INTERVAL = Duration.ofSeconds(10);

    private final Reporter reporter;
    private final Activity activity;
    private final BiConsumer<Resolution, Report> output;
    private final IncidentTracker incidents;

    private Report detail;
    private Report summary;
    private Set<Cause> lastCauses = Set.of();
    private boolean hasNews;
    private boolean isStopped;

    /** Reports the start at once, also as a summary, by which a reader of summaries learns of the part. */
    public ReportCutter(Reporter reporter, Activity activity, Instant start, BiConsumer<Resolution, Report> output) {
        this.reporter = reporter;
        this.activity = activity;
        this.output = output;
        this.incidents = new IncidentTracker(start);
        this.detail = Report.empty(reporter, 0, start);
        this.summary = detail;
        cutWith(Kind.STARTED);
    }

    public synchronized void sample(Health health, Instant time) {
        if (isStopped) {
            return;
        }
        // A clock that is set back must not make a report end before it begins.
        Instant now = time.isBefore(detail.to()) ? detail.to() : time;
        Activity.Counts counts = activity.take();
        List<Incident> seen = incidents.sample(
                health,
                Stream.concat(counts.failures().stream(), activity.states().stream())
                        .toList(),
                now);
        Set<Cause> causes = seen.stream().map(Incident::cause).collect(Collectors.toSet());
        hasNews |= !counts.tallies().isEmpty() || !causes.equals(lastCauses);
        lastCauses = causes;
        append(now, counts.tallies(), seen);
        if (passes(detail, hasNews ? NEWS_INTERVAL : Resolution.DETAIL.period())) {
            cutDetail();
            if (passes(summary, Resolution.SUMMARY.period())) {
                cutSummary();
            }
        }
    }

    /** Reports the rest, and the stop. Later calls do nothing. */
    public synchronized void stop(Instant now) {
        if (!isStopped) {
            sample(new Health(Health.State.STOPPED, ""), now);
            cutWith(Kind.STOPPED);
            isStopped = true;
        }
    }

    private void cutWith(Kind moment) {
        append(detail.to(), Map.of(), List.of(Cause.ofPart(moment, "").at(detail.to())));
        cutDetail();
        cutSummary();
    }

    private void append(Instant now, Map<Subject, OutcomeCounts> tallies, List<Incident> seen) {
        detail = detail.plus(new Report(reporter, detail.sequence(), detail.to(), now, tallies, seen));
    }

    private void cutDetail() {
        output.accept(Resolution.DETAIL, detail);
        summary = summary.plus(detail);
        detail = Report.empty(reporter, detail.sequence() + 1, detail.to());
        hasNews = false;
    }

    private void cutSummary() {
        output.accept(Resolution.SUMMARY, summary);
        summary = detail;
    }

    private static boolean passes(Report report, Duration step) {
        return Resolution.floor(report.to(), step).isAfter(report.from());
    }
}
