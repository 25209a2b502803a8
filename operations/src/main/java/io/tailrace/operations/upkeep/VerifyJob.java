package io.tailrace.operations.upkeep;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.RecordedRules;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.WorkThrottle;
import io.tailrace.operations.verify.Finding;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.verify.VerifyRecords.Alarm;
import io.tailrace.operations.verify.VerifyRecords.Cursor;
import io.tailrace.operations.verify.VerifyRecords.Pass;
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
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the rows of one source since the previous pass, while this instance runs upkeep. The cursor and the wrong
 * rows are stored in the operations topic, so that a restart neither skips rows nor ends the alert.
 *
 * <p>Under load a pass takes only the newest rows. But rows are likeliest to be lost in an outage, so its time is kept
 * as a backlog until one pass has covered all of it.
 *
 * <p>A pass is {@linkplain WorkThrottle spread} over most of the interval, and its pauses shorten the wait for the next.
 *
 * <p>It has a thread of its own, because a pass pauses, may wait for the engine, and must not delay the search for overdue rows.
 * Other threads may only use the schedule.
 */
final class VerifyJob {

    private static final Logger LOG = LoggerFactory.getLogger(VerifyJob.class);

    /** A row whose transaction was open during a pass is seen by the next, if it commits within this time. */
    private static final Duration OVERLAP = Duration.ofMinutes(1);

    /** A row that stays unread keeps the window open for no longer than this. */
    private static final Duration MAX_WINDOW = Duration.ofHours(1);

    /** Soon after a start, so that a stored alarm is reported again. */
    private static final Duration FIRST_DELAY = Duration.ofMinutes(1);

    /** A pass that comes this much later than planned follows a time in which no executor ran upkeep. */
    private static final Duration MAX_LATENESS = Duration.ofMinutes(10);

    /** A restart discards a pass, and a loss should be reported soon. */
    private static final Duration MAX_PAUSES = Duration.ofMinutes(4);

    private static final long SCAN_BYTES = 32L << 20;

    /** So many rows and records of an outage fill about 180 MB of temporary files. */
    private static final long SLICE_SIZE = 2_000_000;

    /** Passes that fail to settle an outage take about a tenth of the time at most. */
    private static final int REST_FACTOR = 10;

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
    private Deadline nextOutagePass = Deadline.after(Duration.ZERO);

    /** A backlog that was verified as far as its rows were not purged, so that another pass would add nothing. */
    private Optional<TimeWindow> partlyPurged = Optional.empty();

    /** Without its pauses. */
    private Duration lastPassTime = Duration.ZERO;

    VerifyJob(TailraceConfig config, UpkeepMetrics metrics, InstantSource clock) {
        this.config = config;
        this.source = config.source().name();
        this.metrics = metrics;
        this.clock = clock;
        this.records = new VerifyRecords(config);
    }

    boolean isEnabled() {
        return !config.verify().every().isZero();
    }

    /** The delay before the first pass, and between two checks whether this instance runs upkeep. */
    Duration idleDelay() {
        return Collections.min(List.of(config.verify().every(), FIRST_DELAY));
    }

    /** Runs a pass if this instance runs upkeep, and returns the delay until the next call. Shutdown interrupts it. */
    Duration runStep(BooleanSupplier isActive, StopSignal stop) {
        if (!isActive.getAsBoolean()) {
            metrics.resetVerification();
            return idleDelay();
        }
        WorkThrottle pace = new WorkThrottle(
                pauseBudget(config.verify().every(), config.retention().done()));
        tryPass(pace, isActive, stop);
        return config.verify().every().minus(pace.paused());
    }

    /** A window begins a twentieth of the retention after the rows that are purged, and the pauses must not use that margin up. */
    static Duration pauseBudget(Duration every, Duration retention) {
        return Collections.min(List.of(
                MAX_PAUSES,
                every.multipliedBy(4).dividedBy(5),
                retention.isZero() ? MAX_PAUSES : retention.dividedBy(80)));
    }

    private void tryPass(WorkThrottle pace, BooleanSupplier isActive, StopSignal stop) {
        metrics.beginVerification();
        try {
            runPass(pace, isActive, stop);
        } catch (RuntimeException | Error e) {
            if (!stop.isStopped() && begins(Condition.FAILING, true)) {
                LOG.warn("Verification failed and will be retried: source={} {}", source, e + KafkaErrors.advice(e));
            }
        }
    }

    private void runPass(WorkThrottle pace, BooleanSupplier isActive, StopSignal stop) {
        long startNanos = System.nanoTime();
        State state = records.read();
        metrics.recordAlarm(state.alarm());
        Verifier verifier = new Verifier(
                Discovery.RUNNING.complete(config),
                clock,
                line -> LOG.debug("Verifying {}: {}", source, line),
                pace,
                stop);
        Instant start = clock.instant();
        Cursor cursor =
                state.cursor().orElse(new Cursor(start.minus(config.verify().every()), false));
        // Another host's clock may have put the cursor ahead.
        Instant wanted =
                Collections.min(List.of(cursor.time(), start.minus(OVERLAP))).truncatedTo(ChronoUnit.SECONDS);
        Instant bounded = verifier.shorten(
                Collections.max(List.of(wanted, start.minus(MAX_WINDOW))),
                config.verify().maxRecords());
        long epochs = LeaderEpochs.sum(config);
        boolean hasNewLeaders =
                epochs != state.lastPass().map(Pass::leaderEpochs).orElse(0L);
        Optional<TimeWindow> backlog = state.backlog();
        if (hasNewLeaders) {
            backlog = extend(backlog, wanted.minus(OVERLAP), start);
        } else if (followsOutage(cursor) && bounded.isAfter(cursor.time())) {
            backlog = extend(backlog, cursor.time(), bounded);
        }
        boolean isOver = epochs != LeaderEpochs.LEADERLESS && (hasNewLeaders || !cursor.isHeld());
        boolean takesOutage =
                isOver && backlog.isPresent() && !backlog.equals(partlyPurged) && nextOutagePass.isExpired();
        VerifyReport report = verifier.run(
                takesOutage
                        ? requestForOutage(backlog.orElseThrow(), wanted, start)
                        : request(windowUntil(bounded, clock.instant()), 0));
        if (!isActive.getAsBoolean()) {
            // Another instance may have stored a newer state. If not, the cursor stays, and the next pass takes these
            // rows.
            return;
        }
        Duration passTime = Duration.ofNanos(System.nanoTime() - startNanos);
        lastPassTime = passTime.minus(pace.paused());
        if (takesOutage) {
            backlog = backlog.filter(outage -> report.hasPassingGap() || !report.hasSettled(outage));
            partlyPurged = backlog.filter(
                    outage -> !report.hasPassingGap() && !report.settledUntil().isBefore(outage.until()));
            nextOutagePass = Deadline.after(lastPassTime.multipliedBy(backlog.isPresent() ? REST_FACTOR : 0));
        }
        Instant since = report.window().since();
        Optional<Alarm> alarm = raise(state.alarm(), report);
        Pass pass = new Pass(recordShare(wanted, since, start), epochs);
        records.write(new State(Optional.of(nextCursor(since, start, report)), alarm, backlog, Optional.of(pass)));
        metrics.recordVerification(report, passTime, backlog.isPresent());
        logGaps(report, backlog);
    }

    /** Later rows are left to the next pass. They would mostly be on their way, and cost a second look. */
    private static TimeWindow windowUntil(Instant since, Instant last) {
        return new TimeWindow(
                since,
                Collections.max(List.of(since, last))
                        .truncatedTo(ChronoUnit.MILLIS)
                        .plusMillis(1));
    }

    private VerifyRequest request(TimeWindow window, long sliceSize) {
        return new VerifyRequest(
                window,
                new RecordedRules(config).routesOrOwn(),
                Set.of(),
                VerifyRequest.DEFAULT_PATIENCE,
                SCAN_BYTES,
                Verifier.shortMargin(Duration.between(window.since(), clock.instant())),
                sliceSize);
    }

    /** One window, because a double can have one copy before the outage and the other after it. */
    private VerifyRequest requestForOutage(TimeWindow outage, Instant wanted, Instant start) {
        TimeWindow window = windowUntil(Collections.min(List.of(outage.since(), wanted)), start);
        LOG.info(
                "Verifying all rows since {}, after an outage or a change of Kafka's leaders: source={}",
                window.since(),
                source);
        return request(window, SLICE_SIZE);
    }

    private Optional<Alarm> raise(Optional<Alarm> stored, VerifyReport report) {
        Optional<Alarm> alarm = stored;
        if (!report.findings().isEmpty()) {
            Alarm found = new Alarm(
                    report.window().since(),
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
        return alarm;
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

    /** The sampling of a busy, healthy system is no outage. */
    private boolean followsOutage(Cursor cursor) {
        Instant planned = cursor.time()
                .plus(OVERLAP)
                .plus(lastPassTime)
                .plus(config.verify().every());
        return cursor.isHeld() || clock.instant().isAfter(planned.plus(MAX_LATENESS));
    }

    private static Optional<TimeWindow> extend(Optional<TimeWindow> stored, Instant since, Instant until) {
        TimeWindow earlier = stored.orElse(new TimeWindow(since, until));
        return Optional.of(new TimeWindow(
                Collections.min(List.of(earlier.since(), since)), Collections.max(List.of(earlier.until(), until))));
    }

    /** Returns the percentage of the wanted time that the pass has covered. */
    private int recordShare(Instant wanted, Instant since, Instant start) {
        long all = Duration.between(wanted, start).toMillis();
        long leftOut = Math.min(all, Math.max(0, Duration.between(wanted, since).toMillis()));
        int percent = (int) (100 * (all - leftOut) / all);
        metrics.recordUnverified(Duration.ofMillis(leftOut));
        if (begins(Condition.SAMPLING, leftOut > 0)) {
            LOG.info(
                    "Verification covers {} % of its time, because the rows exceed verify.max-records or are over an"
                            + " hour old; tailrace verify --since {} covers all: source={}",
                    percent, wanted, source);
        }
        return percent;
    }

    private void logGaps(VerifyReport report, Optional<TimeWindow> backlog) {
        if (begins(Condition.BACKLOG, backlog.isPresent())) {
            LOG.warn(
                    "Verification has yet to cover an outage, and does so once all parts have caught up. If this lasts,"
                            + " run tailrace verify --since {}: source={}",
                    backlog.orElseThrow().since(),
                    source);
        }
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
