package io.tailrace.operations.upkeep;

import io.tailrace.broker.client.KafkaErrors;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.verify.Finding;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.verify.VerifyRecords.Alarm;
import io.tailrace.operations.verify.VerifyRecords.Cursor;
import io.tailrace.operations.verify.VerifyRecords.State;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the rows of one source since the previous pass, while this instance runs upkeep. The cursor and the wrong
 * rows are stored in the operations topic, so that a restart neither skips rows nor ends the alert.
 *
 * <p>It has a thread of its own, because a pass may wait for the engine and must not delay the search for overdue rows.
 * Other threads may only reload the routes and read the schedule.
 */
final class VerifyJob {

    private static final Logger LOG = LoggerFactory.getLogger(VerifyJob.class);

    /** A row whose transaction was open during a pass is seen by the next, if it commits within this time. */
    private static final Duration OVERLAP = Duration.ofMinutes(1);

    /** Bounds the table rows of a pass while the engine is down, when no raw records limit it. */
    private static final Duration MAX_WINDOW = Duration.ofHours(1);

    /** Soon after a start, so that a stored alarm is reported again. */
    private static final Duration FIRST_DELAY = Duration.ofMinutes(1);

    /** A pass that comes this much later than planned follows a time in which no executor ran upkeep. */
    private static final Duration MAX_LATENESS = Duration.ofMinutes(10);

    private static final long SCAN_BYTES = 32L << 20;

    /** Conditions that are logged when they begin. */
    private enum Condition {
        FAILING,
        SAMPLING,
        BACKLOG,
        PARTLY_BLIND
    }

    private final TailraceConfig config;
    private final String source;
    private final UpkeepMetrics metrics;
    private final InstantSource clock;
    private final VerifyRecords records;
    private final Set<Condition> conditions = EnumSet.noneOf(Condition.class);
    private volatile RoutesConfig routes;

    VerifyJob(TailraceConfig config, RoutesConfig routes, UpkeepMetrics metrics, InstantSource clock) {
        this.config = config;
        this.source = config.source().name();
        this.routes = routes;
        this.metrics = metrics;
        this.clock = clock;
        this.records = new VerifyRecords(config);
    }

    void reload(RoutesConfig changed) {
        routes = changed;
    }

    boolean isEnabled() {
        return !config.verify().every().isZero();
    }

    /** The delay before the first pass, and between two checks whether this instance runs upkeep. */
    Duration idleDelay() {
        return Collections.min(List.of(config.verify().every(), FIRST_DELAY));
    }

    /** Runs a pass if this instance runs upkeep, and returns the delay until the next call. Shutdown interrupts it. */
    Duration runStep(boolean isActive, StopSignal stop) {
        if (!isActive) {
            metrics.resetVerification();
            return idleDelay();
        }
        tryPass(stop);
        return config.verify().every();
    }

    private void tryPass(StopSignal stop) {
        metrics.beginVerification();
        try {
            runPass();
        } catch (RuntimeException | Error e) {
            if (!stop.isStopped() && begins(Condition.FAILING, true)) {
                LOG.warn("Verification failed and will be retried: source={} {}", source, e + KafkaErrors.advice(e));
            }
        }
    }

    void runPass() {
        long startNanos = System.nanoTime();
        State state = records.read();
        metrics.recordAlarm(state.alarm());
        Verifier verifier = new Verifier(
                Discovery.RUNNING.complete(config), clock, line -> LOG.debug("Verifying {}: {}", source, line));
        Instant start = clock.instant();
        Cursor cursor =
                state.cursor().orElse(new Cursor(start.minus(config.verify().every()), false));
        Instant since = chooseStart(verifier, cursor.time());
        Optional<TimeWindow> backlog = extend(state.backlog(), cursor, since);
        VerifyReport report = verifier.run(new VerifyRequest(
                new TimeWindow(since, Instant.MAX), routes, Set.of(), VerifyRequest.DEFAULT_PATIENCE, SCAN_BYTES));
        Optional<Alarm> alarm = state.alarm();
        if (!report.findings().isEmpty()) {
            Alarm found = new Alarm(
                    since,
                    clock.instant(),
                    report.count(Verdict.MISSING),
                    report.count(Verdict.DOUBLED),
                    report.findings().stream().map(Finding::channel).collect(Collectors.toSet()));
            alarm = Optional.of(alarm.map(earlier -> earlier.plus(found)).orElse(found));
            LOG.error(
                    "Rows are missing or doubled; for the list and the remedies run tailrace verify --since {}: source={} {}",
                    alarm.get().since(),
                    source,
                    report.summary());
        }
        metrics.recordAlarm(alarm);
        records.write(new State(Optional.of(nextCursor(since, start, report)), alarm, backlog));
        metrics.recordVerification(report, Duration.ofNanos(System.nanoTime() - startNanos), backlog.isPresent());
        logGaps(report);
    }

    /** Rows that a part has yet to read, or that a gap hid, stay in the window. */
    private static Cursor nextCursor(Instant since, Instant start, VerifyReport report) {
        if (report.hasPassingGap()) {
            return new Cursor(since, true);
        }
        // Under load the newest rows are always unread, which is no lag.
        Duration fresh =
                Collections.min(List.of(OVERLAP, Duration.between(since, start).dividedBy(2)));
        return new Cursor(
                Collections.max(List.of(since, report.settledUntil().minus(OVERLAP))),
                report.settledUntil().isBefore(start.minus(fresh)));
    }

    /**
     * Adds the rows that this pass leaves out, if an outage is the cause. Parts are likeliest to lose rows while they
     * catch up, and no later pass would see that. The sampling of a busy, healthy system is no backlog.
     */
    private Optional<TimeWindow> extend(Optional<TimeWindow> stored, Cursor cursor, Instant since) {
        Instant planned = cursor.time().plus(OVERLAP).plus(config.verify().every());
        boolean followsOutage = cursor.isHeld() || clock.instant().isAfter(planned.plus(MAX_LATENESS));
        Optional<TimeWindow> backlog = stored;
        if (followsOutage && since.isAfter(cursor.time())) {
            TimeWindow earlier = stored.orElse(new TimeWindow(cursor.time(), since));
            backlog = Optional.of(new TimeWindow(earlier.since(), Collections.max(List.of(earlier.until(), since))));
        }
        if (begins(Condition.BACKLOG, backlog.isPresent())) {
            LOG.warn(
                    "Verification has left out rows, because a part was down or far behind. Once all have caught up,"
                            + " run tailrace verify --since {}: source={}",
                    backlog.orElseThrow().since(),
                    source);
        }
        return backlog;
    }

    /** Returns the cursor, or a later time if the rows since then are too many. */
    private Instant chooseStart(Verifier verifier, Instant cursor) {
        Instant now = clock.instant();
        // Another host's clock may have put the cursor ahead.
        Instant wanted = Collections.min(List.of(cursor, now.minus(OVERLAP))).truncatedTo(ChronoUnit.SECONDS);
        Instant since = verifier.shorten(
                Collections.max(List.of(wanted, now.minus(MAX_WINDOW))),
                config.verify().maxRecords());
        metrics.recordUnverified(Duration.between(wanted, since));
        if (begins(Condition.SAMPLING, since.isAfter(wanted))) {
            LOG.info(
                    "Verification leaves out rows, because they exceed verify.max-records or are over an hour old;"
                            + " tailrace verify --since {} covers them: source={}",
                    wanted,
                    source);
        }
        return since;
    }

    private void logGaps(VerifyReport report) {
        if (begins(Condition.FAILING, report.hasPassingGap())) {
            LOG.info(
                    "Verification could not judge all rows, and will look at them again: source={} {}",
                    source,
                    report.summary());
        }
        if (begins(Condition.PARTLY_BLIND, report.gaps().stream().anyMatch(VerifyReport.Gap::isLasting))) {
            LOG.info("Verification cannot judge some rows of this setup: source={} {}", source, report.summary());
        }
    }

    private boolean begins(Condition condition, boolean holds) {
        if (!holds) {
            conditions.remove(condition);
        }
        return holds && conditions.add(condition);
    }
}
